#include "adapters/places/pod/pod_checks.hpp"

#include "adapters/config/backup_settings.hpp"
#include "adapters/config/vcluster/config.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/backup_secrets.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/status/claims.hpp"
#include "adapters/status/prompt.hpp"

namespace quorate::pod {
namespace {

constexpr Span check_call_deadline = seconds(2);

NextStep creation_of_empty(const kube::Resource& secret) {
    return {"create an empty one, which the agents fill again",
            agent::program_action({"kubectl", "create", "secret", "generic", secret.name,
                                   "--namespace", secret.space})};
}

}  // namespace

Result<PodChecks::Placement> PodChecks::placement() {
    std::unique_lock lock(mutex_);
    if (placement_) return *placement_;
    lock.unlock();
    const kube::Json own =
        QUORATE_TRY(client_->read_pod(pod_.names.space, pod_.name(), check_call_deadline));
    if (own.is_null()) return unavailable("does not exist", "the pod " + pod_.name());
    Placement found{text_field(own, "/spec/nodeName"), ""};
    for (const kube::Json& volume : field(own, "/spec/volumes")) {
        if (text_field(volume, "/name") != "data") continue;
        found.claim = text_field(volume, "/persistentVolumeClaim/claimName");
        found.is_ephemeral = volume.contains("emptyDir") || volume.contains("ephemeral");
    }
    lock.lock();
    placement_ = found;
    return found;
}

CheckOutcome PodChecks::settings(const std::filesystem::path& config_file) {
    if (const auto read = vcluster::read_config(config_file); !read)
        return check_fails("a start would fail: " + text_of(read.error()),
                           {"correct that value, and run helm upgrade"});
    const auto placed = placement();
    if (!placed) return check_is_unknown(placed.error());
    if (!placed->is_ephemeral) return ca_secret();
    return check_fails("its data is deleted with its pod, because it has no PersistentVolumeClaim",
                       {"save a snapshot, then reinstall with "
                        "controlPlane.statefulSet.persistence.volumeClaim.enabled: true"});
}

CheckOutcome PodChecks::backup_secrets(const std::filesystem::path& settings_file) {
    const auto settings = agent::read_backup_settings(settings_file);
    if (!settings) return check_is_unknown(settings.error());
    if (!*settings || !(*settings)->enabled) return check_does_not_apply();
    const auto needs = [&](const kube::Resource& secret, const char* purpose, NextStep step) {
        const auto answer = client_->get(secret, kube::Read::quorum, check_call_deadline);
        if (!answer) return check_is_unknown(answer.error());
        if (answer->ok()) return check_passes();
        if (answer->status != 404) return check_is_unknown(kube::failure_of(*answer, secret));
        return check_fails("the Secret " + secret.name + " with " + purpose +
                               " is missing, and a new pod needs it",
                           std::move(step));
    };
    const kube::Resource key = kube::backup_key_secret_of(pod_.names);
    const CheckOutcome has_key =
        needs(key, "the key that signs the backup", creation_of_empty(key));
    // The backup's own pod has the credentials mounted.
    if (!has_passed(has_key) || (*settings)->secret.empty() || !(*settings)->pod.empty())
        return has_key;
    return needs({"v1", "secrets", pod_.names.space, (*settings)->secret},
                 "the credentials of the backup's store",
                 {settings_file.filename() == "backup.json"
                      ? "create it again, or correct quorate.backup.credentials"
                      : "create it again, or correct quorate.backup.second.credentials"});
}

CheckOutcome PodChecks::ca_secret() {
    const kube::Resource secret = kube::ca_secret_of(pod_.names);
    const auto answer = client_->get(secret, kube::Read::quorum, check_call_deadline);
    if (!answer) return check_is_unknown(answer.error());
    if (answer->ok()) {
        const auto fits = kube::check_ca_secret(*answer, pod_.names, kube::pod_pki_dir);
        if (fits) return check_passes();
        return check_fails("a start would fail: " + text_of(fits.error()),
                           {"do that before a pod restarts"});
    }
    if (answer->status != 404) return check_is_unknown(kube::failure_of(*answer, secret));
    return check_fails("a start needs the Secret " + secret.name + " for the CA, and it is missing",
                       creation_of_empty(secret));
}

CheckOutcome PodChecks::volume_claim() {
    const auto placed = placement();
    if (!placed) return check_is_unknown(placed.error());
    if (placed->claim.empty()) return check_does_not_apply();
    const kube::Resource claim{"v1", "persistentvolumeclaims", pod_.names.space, placed->claim};
    const auto answer = client_->get(claim, kube::Read::quorum, check_call_deadline);
    if (!answer) return check_is_unknown(answer.error());
    if (!answer->ok() && answer->status != 404)
        return check_is_unknown(kube::failure_of(*answer, claim));
    if (answer->ok() && field(answer->body, "/metadata/deletionTimestamp").is_null())
        return check_passes();
    // Which pod may go first is known only from the reports of all agents.
    return check_fails(
        agent::volume_claim_is_being_deleted,
        {"keep the pod running, and see when it may go", agent::verb_action({"status"})});
}

CheckOutcome PodChecks::record(RecordStore& store) {
    const auto record = store.record();
    if (record) return *record ? check_passes() : check_is_unknown("the cluster record is missing");
    const auto answer =
        client_->get(kube::record_of(pod_.names), kube::Read::quorum, check_call_deadline);
    if (!answer || answer->status != 401) return check_is_unknown(record.error());
    // A token is bound to the uid of its account, and the kubelet renews it only once an hour.
    return check_fails("the API server rejects its token",
                       {"once its ServiceAccount exists, give the pods new tokens",
                        agent::program_action({"kubectl", "rollout", "restart",
                                               "statefulset/" + pod_.names.statefulset,
                                               "--namespace", pod_.names.space})});
}

std::string PodChecks::node() const {
    const std::lock_guard guard(mutex_);
    return placement_ ? placement_->node : "";
}

}  // namespace quorate::pod
