#include "tools/quorate/remote/field_managers.hpp"

#include <algorithm>
#include <array>

#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli::kubectl {
namespace {

// The API server sorts the list by time, so a write of the controller can move the entry.
constexpr int give_up_attempts_max = 5;

bool is_own_manager(const Json& entry) {
    return "--field-manager=" + text_field(entry, "/manager") == as_own_manager;
}

bool is_same_manager(const Json& one, const Json& other) {
    return std::ranges::all_of(std::array{"/manager", "/operation", "/subresource"},
                               [&](auto key) { return field(one, key) == field(other, key); });
}

// Empty: the plugin has no field.
Json patch_to_give_up(const Json& managers, const Json& former) {
    Json patch = Json::array();
    const auto own = std::find_if(managers.begin(), managers.end(), is_own_manager);
    if (own == managers.end()) return patch;
    const std::string list = "/metadata/managedFields/";
    const std::string entry = list + std::to_string(std::distance(managers.begin(), own));
    patch.push_back({{"op", "test"}, {"path", entry + "/manager"}, {"value", (*own)["manager"]}});
    patch.push_back({{"op", "remove"}, {"path", entry}});
    for (const Json& one : former) {
        const bool has_written_since =
            std::any_of(managers.begin(), managers.end(),
                        [&](const Json& other) { return is_same_manager(one, other); });
        if (!has_written_since && text_field(one, "/subresource") != "status")
            patch.push_back({{"op", "add"}, {"path", list + "-"}, {"value", one}});
    }
    return patch;
}

}  // namespace

Result<Json> field_managers_of(const Cluster& cluster) {
    const std::string text =
        QUORATE_TRY(cluster.kubectl({"get", "statefulset", cluster.name(), "--ignore-not-found",
                                     "--show-managed-fields", "--output", "json"}));
    return Json(field(json_in(text), "/metadata/managedFields"));
}

Result<void> give_up_fields(const Cluster& cluster, const Json& former) {
    std::string why;
    for (int attempt = 0; attempt < give_up_attempts_max; ++attempt) {
        const Json managers = QUORATE_TRY(field_managers_of(cluster));
        const Json patch = patch_to_give_up(managers, former);
        if (patch.empty()) return {};
        const auto patched = cluster.kubectl({"patch", "statefulset", cluster.name(), "--type",
                                              "json", "--patch", json_line(patch)});
        if (patched) return {};
        why = patched.error().what;
        // A StatefulSet can be replaced without that right, and Helm 3 needs no patch.
        if (why.contains("cannot patch resource")) {
            warn("the next upgrade with Helm 4 needs --force-conflicts: " + why);
            return {};
        }
    }
    return failure_of(
        FailureCause::other,
        "was changed, but Helm 4 would refuse its next upgrade: " + why + "; repeat this command",
        cluster.name());
}

}  // namespace quorate::cli::kubectl
