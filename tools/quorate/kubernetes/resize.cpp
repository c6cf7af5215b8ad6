// kubectl quorate resize: enlarges the claims and puts the new size into the StatefulSet. That
// starts a rollout, because etcd reads its quota only when it starts. Steps that are already done
// are skipped, so the command can be repeated after any interruption.
#include <algorithm>
#include <iostream>

#include "adapters/base/replica_name.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/quantity.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/kubernetes/policy.hpp"
#include "tools/quorate/kubernetes/replace.hpp"
#include "tools/quorate/kubernetes/verbs.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr const char* requested_storage = "/spec/resources/requests/storage";

struct ResizeArguments : CommonArguments {
    std::string storage;
    std::string timeout = "10m";
};

Bytes size_at(const Json& claim, const char* path) {
    return kube::parse_quantity(text_field(claim, path)).value_or(Bytes{});
}

Json* data_template_in(Json& statefulset) {
    for (Json& claim : statefulset["spec"]["volumeClaimTemplates"])
        if (text_field(claim, "/metadata/name") == "data") return &claim;
    return nullptr;
}

// Includes the claims of replicas that were scaled away: they are used again after scaling up.
Result<std::vector<Json>> data_claims_of(const Cluster& cluster) {
    const auto listed = cluster.get({"persistentvolumeclaims"});
    if (!listed) return tl::unexpected(listed.error());
    std::vector<Json> claims;
    for (const Json& claim : field(*listed, "/items")) {
        const auto name = parse_replica_name(text_field(claim, "/metadata/name"));
        if (name && name->set == "data-" + cluster.name()) claims.push_back(claim);
    }
    return claims;
}

class Resize {
  public:
    Resize(const Cluster& cluster, const ResizeArguments& arguments, Bytes size, Span wait)
        : cluster_(cluster), arguments_(arguments), size_(size), wait_(wait) {}

    Exit carry_out() const {
        const auto replacement = prepare();
        if (!replacement) return replacement.error();
        if (const auto noted = note_change(cluster_, {command(), nullptr}); !noted)
            return print_failure(noted.error());
        if (const Exit done = enlarge_claims(); done != Exit::ok) return done;
        if (const Exit done = await_volumes(); done != Exit::ok) return done;
        if (*replacement)
            if (const Exit done = replace(**replacement); done != Exit::ok) return done;
        if (const Exit done = restart_pods(); done != Exit::ok) return done;
        const Bytes quota = std::min(agent::quota_of_claim(size_), agent::largest_quota(size_));
        std::cout << cluster_.name() << " now has volumes of " << arguments_.storage
                  << ". etcd's quota is now at most " << render_size(quota.value)
                  << ", unless extraArgs sets --quota-backend-bytes.\nUpdate your values file: "
                     "controlPlane.statefulSet.persistence.volumeClaim.size: "
                  << arguments_.storage << std::endl;
        return Exit::ok;
    }

  private:
    Words command() const { return {"resize", "--storage", arguments_.storage}; }

    // Claims cannot shrink again, so everything is checked first. nullopt: the StatefulSet has the
    // size already.
    tl::expected<std::optional<Json>, Exit> prepare() const {
        const auto refuse = [this](const std::string& why) {
            return tl::unexpected(
                fail(Exit::refused, cluster_.name() + " was not resized: " + why));
        };
        Json object = recreated(cluster_.statefulset());
        Json* claim = data_template_in(object);
        if (claim == nullptr) return refuse("it has no volume claim template named data");
        const Bytes before = size_at(*claim, requested_storage);
        if (size_ < before)
            return refuse("its volumes are already " + text_field(*claim, requested_storage) +
                          ", and Kubernetes cannot shrink a volume");
        if (const auto tried = patch_claims("--dry-run=server"); !tried) {
            const std::string& why = tried.error().what;
            return refuse(why.find("support resize") == std::string::npos
                              ? why
                              : why + "; the StorageClass needs allowVolumeExpansion: true");
        }
        if (size_ == before) return std::optional<Json>();
        if (const std::string why = policy_refusal(cluster_.statefulset()); !why.empty())
            return refuse(why);
        (*claim)[Json::json_pointer(requested_storage)] = arguments_.storage;
        if (const Exit checked = check_replacement(cluster_, object); checked != Exit::ok)
            return tl::unexpected(checked);
        return std::optional<Json>(std::in_place, std::move(object));
    }

    Result<void> patch_claims(const std::string& dry_run) const {
        const auto claims = data_claims_of(cluster_);
        if (!claims) return tl::unexpected(claims.error());
        Json patch;
        patch[Json::json_pointer(requested_storage)] = arguments_.storage;
        for (const Json& claim : *claims) {
            if (size_ <= size_at(claim, requested_storage)) continue;
            const auto patched = cluster_.kubectl({"patch", "persistentvolumeclaim",
                                                   text_field(claim, "/metadata/name"), "--patch",
                                                   json_line(patch), dry_run});
            if (!patched) return tl::unexpected(patched.error());
        }
        return {};
    }

    Exit enlarge_claims() const {
        if (const auto patched = patch_claims("--dry-run=none"); !patched)
            return print_failure(patched.error());
        std::cout << "the PersistentVolumeClaims now request " << arguments_.storage
                  << "; waiting for the storage driver" << std::endl;
        return Exit::ok;
    }

    bool has_grown(const Json& claim) const {
        // The kubelet does the rest, at the latest when it mounts the volume again.
        for (const Json& condition : field(claim, "/status/conditions"))
            if (text_field(condition, "/type") == "FileSystemResizePending") return true;
        return size_ <= size_at(claim, "/status/capacity/storage");
    }

    Exit await_volumes() const {
        std::string late;
        const bool grown = polling_of_controllers(wait_).until([&] {
            const auto claims = data_claims_of(cluster_);
            if (!claims) return false;
            late.clear();
            for (const Json& claim : *claims)
                if (!has_grown(claim)) late += " " + text_field(claim, "/metadata/name");
            return late.empty();
        });
        if (grown) return Exit::ok;
        return fail(Exit::timed_out,
                    "the volumes have not grown after " + arguments_.timeout +
                        "; repeat this command to continue, or see why: kubectl describe "
                        "persistentvolumeclaim" +
                        late + cluster_.spoken().flags);
    }

    // Pods may have restarted during the wait, so the objects are read again.
    Exit replace(const Json& replacement) const {
        const auto now = Cluster::find(arguments_);
        if (!now) return now.error();
        if (recreated(now->statefulset()) != recreated(cluster_.statefulset()))
            return fail(Exit::refused,
                        "the StatefulSet was changed in the meantime; repeat this command");
        if (const std::string why = pods_refusal(states_of(now->pods())); !why.empty())
            return fail(Exit::refused, why);
        return replace_statefulset(*now, {command(), replacement}, wait_);
    }

    // The chart sets the same variable, so the next helm upgrade restarts nothing.
    Exit restart_pods() const {
        auto now = cluster_.statefulset_now();
        if (!now) return print_failure(now.error());
        const Json* claim = data_template_in(*now);
        if (claim == nullptr)
            return fail(Exit::failed, "the StatefulSet was deleted in the meantime");
        const auto set = cluster_.kubectl(
            {"set", "env", "statefulset/" + cluster_.name(), "--containers=quorate",
             "QUORATE_VOLUME_SIZE=" + text_field(*claim, requested_storage)});
        if (!set) return print_failure(set.error());
        // From here on, Kubernetes and the agents finish the change by themselves.
        if (const auto cleared = clear_change(cluster_); !cleared)
            return print_failure(cleared.error());
        std::cout << "restarting the pods one at a time to apply etcd's new quota" << std::endl;
        const bool rolled = polling_of_controllers(wait_).until([&] {
            now = cluster_.statefulset_now();
            return now && now->is_object() && policy_refusal(*now).empty() &&
                   number_field(*now, "/status/readyReplicas") ==
                       number_field(*now, "/spec/replicas");
        });
        if (rolled) return Exit::ok;
        return fail(Exit::timed_out,
                    "the volumes have grown, but the rollout has not ended after " +
                        arguments_.timeout + "; it continues by itself; see " +
                        cluster_.command("status"));
    }

    const Cluster& cluster_;
    const ResizeArguments& arguments_;
    const Bytes size_;
    const Span wait_;
};

Exit resize(const ResizeArguments& arguments) {
    const auto size = kube::parse_quantity(arguments.storage);
    if (!size)
        return fail(Exit::usage,
                    "--storage: \"" + arguments.storage + "\" is not a size such as 20Gi");
    const auto wait = duration_of("--timeout", arguments.timeout);
    if (!wait) return Exit::usage;
    const auto cluster = find_for_change(arguments, "resize", *wait);
    if (!cluster) return cluster.error();
    return Resize(*cluster, arguments, *size, *wait).carry_out();
}

}  // namespace

void add_resize(const Verb& program) {
    auto arguments = std::make_shared<ResizeArguments>();
    const Verb verb = program.add_verb(
        "resize", "enlarges the volumes and etcd's quota; pods restart one at a time");
    add_target(verb, *arguments);
    verb.add_option("--storage", arguments->storage, "new size of each volume, such as 20Gi")
        .required();
    verb.add_option("--timeout", arguments->timeout, "timeout for each step").show_default();
    verb.runs([arguments] { return resize(*arguments); });
}

}  // namespace quorate::cli::kubectl
