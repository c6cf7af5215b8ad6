#include "adapters/config/vcluster/former.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "adapters/json/reader.hpp"

namespace quorate::vcluster {
namespace {

using nlohmann::json;

const Path embedded = "controlPlane.backingStore.etcd.embedded";

// `value`: what the new key gets when the old one is true; null: the old value.
struct Former {
    const char* path;
    const char* now;
    json value = nullptr;
};

// clang-format off
const std::vector<Former>& former_keys() {
    static const std::vector<Former> keys = {
        {"embeddedEtcd.enabled",            "controlPlane.backingStore.etcd.embedded.enabled"},
        {"embeddedEtcd.migrateFromEtcd",    "controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd"},
        {"syncer.replicas",                 "controlPlane.statefulSet.highAvailability.replicas"},
        {"syncer.storage.persistence",      "controlPlane.statefulSet.persistence.volumeClaim.enabled"},
        {"syncer.storage.size",             "controlPlane.statefulSet.persistence.volumeClaim.size"},
        {"syncer.storage.className",        "controlPlane.statefulSet.persistence.volumeClaim.storageClass"},
        {"storage.persistence",             "controlPlane.statefulSet.persistence.volumeClaim.enabled"},
        {"storage.size",                    "controlPlane.statefulSet.persistence.volumeClaim.size"},
        {"storage.className",               "controlPlane.statefulSet.persistence.volumeClaim.storageClass"},
        {"etcd.replicas",                   "controlPlane.backingStore.etcd.deploy.statefulSet.highAvailability.replicas"},
        {"etcd.storage.persistence",        "controlPlane.backingStore.etcd.deploy.statefulSet.persistence.volumeClaim.enabled"},
        {"etcd.storage.size",               "controlPlane.backingStore.etcd.deploy.statefulSet.persistence.volumeClaim.size"},
        {"etcd.storage.className",          "controlPlane.backingStore.etcd.deploy.statefulSet.persistence.volumeClaim.storageClass"},
        {"etcd.disabled",                   "controlPlane.backingStore.etcd.deploy.statefulSet.enabled", false},
        {"etcd.disabled",                   "controlPlane.backingStore.etcd.deploy.service.enabled", false},
        {"etcd.autoDeletePersistentVolumeClaims", "controlPlane.backingStore.etcd.deploy.statefulSet.persistence.volumeClaim.retentionPolicy", "Delete"},
    };
    return keys;
}
constexpr std::pair<const char*, const char*> former_flags[] = {
    {"etcd-embedded",                       "controlPlane.backingStore.etcd.embedded.enabled"},
    {"migrate-from",                        "controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd"},
    {"etcd-replicas",                       "controlPlane.statefulSet.highAvailability.replicas"},
};
constexpr std::pair<const char*, const char*> former_sections[] = {
    {"embeddedEtcd",                        "controlPlane.backingStore.etcd.embedded"},
    {"syncer",                              "controlPlane"},
    {"storage",                             "controlPlane.statefulSet.persistence.volumeClaim"},
    {"etcd",                                "controlPlane.backingStore.etcd.deploy"},
};
// The other sections of the four charts that today's syntax does not have.
constexpr const char* former_other_sections[] = {
    "affinity", "annotations", "api", "autoDeletePersistentVolumeClaims", "centralAdmission", "controller",
    "coredns", "defaultImageRegistry", "enableHA", "fallbackHostDns", "fsGroup", "globalAnnotations",
    "headless", "hostpathMapper", "ingress", "init", "isolation", "job", "labels", "mapServices",
    "monitoring", "multiNamespaceMode", "nodeSelector", "openshift", "podAnnotations",
    "podDisruptionBudget", "podLabels", "podSecurityContext", "priorityClassName", "proxy", "replicas",
    "scheduler", "securityContext", "serverToken", "k3sToken", "service", "serviceAccount", "tolerations",
    "vcluster", "volumeClaimTemplates", "volumes", "workloadServiceAccount",
};
// clang-format on

std::string flag_name(const std::string& argument) {
    const std::size_t begin = std::min(argument.find_first_not_of('-'), argument.size());
    return argument.substr(begin, argument.find('=', begin) - begin);
}

// Calls `see` with the place, the text and the new form of each former flag.
template <class See>
void each_flag(const Document& document, const See& see) {
    const json* arguments = document.find("syncer.extraArgs");
    if (arguments == nullptr || !arguments->is_array()) return;
    for (std::size_t i = 0; i < arguments->size(); ++i)
        for (const auto& [flag, now] : former_flags)
            if ((*arguments)[i].is_string() && flag_name((*arguments)[i]) == flag)
                see(below("syncer.extraArgs", i), (*arguments)[i].get<std::string>(), now);
}

std::string in_words(const Former& key) {
    if (key.value.is_null()) return key.now;
    return std::string(key.now) + ": " +
           (key.value.is_string() ? key.value.get<std::string>() : key.value.dump());
}

}  // namespace

std::optional<Problem> former_in(const Document& document) {
    const std::string advice =
        "; that is the syntax of vCluster 0.19 and older, which `quorate migrate values` rewrites";
    std::optional<Problem> found;
    each_flag(document, [&](const Path& path, const std::string& argument, const Path& now) {
        if (!found) found = Problem{path, "--" + flag_name(argument) + " is now " + now + advice};
    });
    if (found) return found;
    for (const Former& key : former_keys())
        if (document.find(key.path) != nullptr)
            return Problem{key.path, "is now " + in_words(key) + advice};
    for (const auto& [section, now] : former_sections)
        if (document.find(section) != nullptr)
            return Problem{section, "is now " + std::string(now) + advice};
    return std::nullopt;
}

namespace {

class Conversion {
  public:
    Conversion(const Document& document, std::string_view where)
        : document_(document), where_(where) {}

    Result<Converted> run() {
        for (const char* section : kept_sections)
            if (const json* kept = document_.find(section)) value_[section] = *kept;
        for (const Former& key : former_keys()) {
            const json* value = document_.find(key.path);
            if (value == nullptr) continue;
            taken_.insert(key.path);
            if (key.value.is_null())
                set(key.path, key.now, *value);
            else if (*value == true)
                set(key.path, key.now, key.value);
        }
        // Not among the former keys: in a new file it is a mistake with a hint of its own.
        if (const json* replicas = document_.find("replicas");
            replicas != nullptr && !taken_.contains("syncer.replicas")) {
            taken_.insert("replicas");
            set("replicas", "controlPlane.statefulSet.highAvailability.replicas", *replicas);
        }
        each_flag(document_, [&](const Path& path, const std::string& argument, const Path& now) {
            taken_.insert(path);
            const std::size_t equals = argument.find('=');
            const std::string text = equals == Path::npos ? "true" : argument.substr(equals + 1);
            const json value = parse_json(text);
            set(path, now, value.is_discarded() ? json(true) : value);
        });
        if (!conflict_.empty()) return refused(conflict_, where_);
        return Converted{to_yaml(value_), remarks()};
    }

  private:
    static constexpr const char* kept_sections[] = {"controlPlane", "policies", "quorate"};

    void set(const Path& from, const Path& to, const json& value) {
        std::string pointer = "/" + to;
        std::replace(pointer.begin(), pointer.end(), '.', '/');
        json& at = value_[json::json_pointer(pointer)];
        if (!at.is_null() && at != value)
            conflict_ = from + ": " + value.dump() + " conflicts with " + to + ", which is " +
                        at.dump() + "; remove one of them";
        at = value;
    }

    std::vector<std::string> remarks() const {
        std::vector<std::string> lines;
        std::string names;
        for (const auto& [section, value] : document_.value.items())
            if (!value_.contains(section)) name_rest(value, section, names);
        if (!names.empty())
            lines.push_back("omitted as unrelated to etcd and its volumes: " + names);
        Document made;
        made.value = value_;
        const json* on = made.find(embedded + ".enabled");
        if (on == nullptr || *on != true)
            lines.push_back("no store that Quorate supports is enabled; add " + embedded +
                            ".enabled: true. Quorate then migrates the kine database on the "
                            "volume, or a deployed etcd if you set migrateFromDeployedEtcd: true");
        return lines;
    }

    // What was not taken, each part by the shortest path that names it.
    void name_rest(const json& value, const Path& path, std::string& names) const {
        if (taken_.contains(path)) return;
        const bool is_split = std::any_of(taken_.begin(), taken_.end(), [&](const Path& one) {
            return one.starts_with(path + ".") || one.starts_with(path + "[");
        });
        if (!is_split) {
            names += (names.empty() ? "" : ", ") + path;
            return;
        }
        for (const auto& [key, inner] : value.items())
            name_rest(inner, value.is_array() ? path + "[" + key + "]" : below(path, key), names);
    }

    const Document& document_;
    const std::string where_;
    json value_ = json::object();
    std::string conflict_;
    std::set<Path> taken_;
};

// Today it has only the directions; then it had a section for each kind of object.
bool has_former_sync(const Document& document) {
    const json* sync = document.find("sync");
    return sync != nullptr && sync->is_object() &&
           sync->size() > sync->count("toHost") + sync->count("fromHost");
}

}  // namespace

Result<Converted> convert(std::string_view text, std::string_view where) {
    const auto document = QUORATE_TRY(parse_yaml(text, where));
    const auto has = [&](const char* section) { return document.find(section) != nullptr; };
    if (!former_in(document) && std::ranges::none_of(former_other_sections, has) &&
        !has_former_sync(document))
        return Converted{std::string(text),
                         {std::string(where) + ": already uses the current syntax"}};
    return Conversion(document, where).run();
}

}  // namespace quorate::vcluster
