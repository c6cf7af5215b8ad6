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
#include "tools/cli/outcome.hpp"
#include "tools/quorate/kubernetes/former_release.hpp"
#include "tools/quorate/kubernetes/policy.hpp"
#include "tools/quorate/kubernetes/replace.hpp"
#include "tools/quorate/plugin/verbs.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/field_managers.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr const char* requested_storage = "/spec/resources/requests/storage";

struct ResizeArguments : CommonArguments {
    std::string storage;
    Duration timeout = "10m";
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
    const auto listed = QUORATE_TRY(cluster.get({"persistentvolumeclaims"}));
    std::vector<Json> claims;
    for (const Json& claim : field(listed, "/items")) {
        const auto name = parse_replica_name(text_field(claim, "/metadata/name"));
        if (name && name->set == "data-" + cluster.name()) claims.push_back(claim);
    }
    return claims;
}

class Resize {
  public:
    Resize(const Cluster& cluster, const ResizeArguments& arguments, Bytes size, Span wait)
        : cluster_(cluster), arguments_(arguments), size_(size), wait_(wait) {}

    Result<void> carry_out() const {
        const auto replacement = QUORATE_TRY(prepare());
        QUORATE_TRY(note_change(cluster_, {command(), nullptr}));
        QUORATE_TRY(enlarge_claims());
        QUORATE_TRY(await_volumes());
        if (replacement) QUORATE_TRY(replace(*replacement));
        QUORATE_TRY(restart_pods());
        const Bytes quota = std::min(agent::quota_of_claim(size_), agent::largest_quota(size_));
        std::cout << cluster_.name() << " now has volumes of " << arguments_.storage
                  << ". etcd's quota is now at most " << render_size(quota.value)
                  << ", unless extraArgs sets --quota-backend-bytes.\nUpdate your values file: "
                     "controlPlane.statefulSet.persistence.volumeClaim.size: "
                  << arguments_.storage << std::endl;
        if (cluster_.is_in_vcluster()) {
            std::cout << "Make quorate.yaml again before the next upgrade, which fails with the "
                         "former size: docs/kubernetes/vcluster.md#settings"
                      << std::endl;
            return {};
        }
        std::cout << "helm rollback fails for all earlier revisions. This makes one to go back "
                     "to, and restarts nothing:\n  helm upgrade "
                  << release_name(cluster_) << " CHART --namespace " << cluster_.space()
                  << " --reuse-values\nCHART is the chart that you installed" << std::endl;
        return {};
    }

  private:
    Words command() const { return {"resize", "--storage", arguments_.storage}; }

    // Claims cannot shrink again, so everything is checked first. nullopt: the StatefulSet has the
    // size already.
    Result<std::optional<Json>> prepare() const {
        const auto refuse = [this](const std::string& why) {
            return failure_of(FailureCause::refusal, cluster_.name() + " was not resized: " + why);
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
        QUORATE_TRY(check_replacement(cluster_, object));
        return std::optional<Json>(std::in_place, std::move(object));
    }

    Result<void> patch_claims(const std::string& dry_run) const {
        const auto claims = QUORATE_TRY(data_claims_of(cluster_));
        Json patch;
        patch[Json::json_pointer(requested_storage)] = arguments_.storage;
        for (const Json& claim : claims) {
            if (size_ <= size_at(claim, requested_storage)) continue;
            QUORATE_TRY(cluster_.kubectl({"patch", "persistentvolumeclaim",
                                          text_field(claim, "/metadata/name"), "--patch",
                                          json_line(patch), dry_run}));
        }
        return {};
    }

    Result<void> enlarge_claims() const {
        QUORATE_TRY(patch_claims("--dry-run=none"));
        std::cout << "the PersistentVolumeClaims now request " << arguments_.storage
                  << "; waiting for the storage driver" << std::endl;
        return {};
    }

    bool has_grown(const Json& claim) const {
        // The kubelet does the rest, at the latest when it mounts the volume again.
        for (const Json& condition : field(claim, "/status/conditions"))
            if (text_field(condition, "/type") == "FileSystemResizePending") return true;
        return size_ <= size_at(claim, "/status/capacity/storage");
    }

    Result<void> await_volumes() const {
        std::string late;
        const bool grown = polling_of_controllers(wait_).until([&] {
            const auto claims = data_claims_of(cluster_);
            if (!claims) return false;
            late.clear();
            for (const Json& claim : *claims)
                if (!has_grown(claim)) late += " " + text_field(claim, "/metadata/name");
            return late.empty();
        });
        if (grown) return {};
        return failure_of(FailureCause::timed_out,
                          "the volumes have not grown after " + arguments_.timeout.text +
                              "; repeat this command to continue, or see why: kubectl describe "
                              "persistentvolumeclaim" +
                              late + cluster_.spoken().flags);
    }

    // Pods may have restarted during the wait, so the objects are read again.
    Result<void> replace(const Json& replacement) const {
        const auto now = QUORATE_TRY(Cluster::find(arguments_));
        if (recreated(now.statefulset()) != recreated(cluster_.statefulset()))
            return failure_of(FailureCause::refusal,
                              "the StatefulSet was changed in the meantime; repeat this command");
        if (const std::string why = pods_refusal(states_of(now.pods())); !why.empty())
            return failure_of(FailureCause::refusal, why);
        return replace_statefulset(now, {command(), replacement}, wait_);
    }

    // The chart sets the same variable, so the next helm upgrade restarts nothing.
    Result<void> restart_pods() const {
        auto now = cluster_.statefulset_now();
        if (!now) return std::unexpected(now.error());
        const Json* claim = data_template_in(*now);
        if (claim == nullptr)
            return failure_of(FailureCause::other, "the StatefulSet was deleted in the meantime");
        QUORATE_TRY(cluster_.kubectl(
            {"set", "env", "statefulset/" + cluster_.name(), "--containers=quorate", as_own_manager,
             "QUORATE_VOLUME_SIZE=" + text_field(*claim, requested_storage)}));
        QUORATE_TRY(give_up_fields(cluster_));
        // From here on, Kubernetes and the agents finish the change by themselves.
        QUORATE_TRY(clear_change(cluster_));
        std::cout << "restarting the pods one at a time to apply etcd's new quota" << std::endl;
        const bool rolled = polling_of_controllers(wait_).until([&] {
            now = cluster_.statefulset_now();
            return now && now->is_object() && policy_refusal(*now).empty() &&
                   number_field(*now, "/status/readyReplicas") ==
                       number_field(*now, "/spec/replicas");
        });
        if (rolled) return {};
        return failure_of(FailureCause::timed_out,
                          "the volumes have grown, but the rollout has not ended after " +
                              arguments_.timeout.text + "; it continues by itself; see " +
                              cluster_.command("status"));
    }

    const Cluster& cluster_;
    const ResizeArguments& arguments_;
    const Bytes size_;
    const Span wait_;
};

Result<Outcome> resize(const ResizeArguments& arguments) {
    const auto size = kube::parse_quantity(arguments.storage);
    if (!size)
        return bad_input("--storage: \"" + arguments.storage + "\" is not a size such as 20Gi");
    const auto cluster = QUORATE_TRY(find_for_change(arguments, "resize", arguments.timeout));
    QUORATE_TRY(Resize(cluster, arguments, *size, arguments.timeout).carry_out());
    // Each step that has something to do ends in a new generation of the StatefulSet, or a new one.
    const Json after = cluster.statefulset_now().value_or(Json());
    const auto is_same = [&](const char* path) {
        return field(after, path) == field(cluster.statefulset(), path);
    };
    return Outcome{!is_same("/metadata/uid") || !is_same("/metadata/generation")};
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
    runs_change(verb, [arguments] { return resize(*arguments); });
}

}  // namespace quorate::cli::kubectl
