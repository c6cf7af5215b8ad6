#include "adapters/places/pod/vcluster_restore.hpp"

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/objects.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/places/pod/beginning.hpp"
#include "adapters/places/pod/vcluster.hpp"
#include "adapters/seed/empty_source.hpp"
#include "adapters/seed/restored_data.hpp"
#include "core/base/limits.hpp"
#include "core/rules/vcluster_restore.hpp"

namespace quorate::pod {
namespace {

namespace fs = std::filesystem;

constexpr const char* provisional_title = "empty etcd for vcluster restore";

fs::path provisional_mark(const disk::Volume& volume) { return volume.root / "provisional"; }
fs::path provisional_source(const disk::Volume& volume) {
    return volume.root / "provisional-source";
}
// It outlasts a container, and ends with the pod.
fs::path note_of_provisional_pod() { return fs::path(kube::pod_run_dir) / "provisional"; }

Result<ProvisionalData> read_provisional_data(const disk::Volume& volume) {
    if (QUORATE_TRY(disk::examine(volume)).shape != DiskShape::whole) return ProvisionalData{};
    const auto db = QUORATE_TRY(disk::read_db(volume.root / "etcd" / "member" / "snap" / "db"));
    return ProvisionalData{db.key_records, db.revision, db.compacted};
}

// A claim that is being deleted has no pod here, and so is as good as gone.
Result<bool> other_claims_exist(const kube::Client& client, const Pod& pod) {
    for (Ordinal replica{1}; replica.value < limits::replicas_max; ++replica.value) {
        const std::string name = "data-" + Pod{pod.names, pod.service, replica}.name();
        const kube::Json claim = QUORATE_TRY(
            kube::read_object(client, {"v1", "persistentvolumeclaims", pod.names.space, name}));
        if (!claim.is_null() && field(claim, "/metadata/deletionTimestamp").is_null()) return true;
    }
    return false;
}

// The agent would install prepared data of a restore that it finds half done.
Result<void> set_provisional_data_aside(const disk::Volume& volume, RecordStore& store) {
    const auto record = QUORATE_TRY(store.record());
    if (record && record->operation)
        QUORATE_TRY(agent::discard_prepared_data(volume, record->operation->id, {}));
    QUORATE_TRY(disk::set_aside(volume, {"unfinished-restore", clock::wall()}));
    return {};
}

Result<void> end_provisional_state(const disk::Volume& volume) {
    QUORATE_TRY(remove_tree(provisional_source(volume)));
    return remove_tree(provisional_mark(volume));
}

Result<void> begin_provisional_state(const disk::Volume& volume, RecordStore& store,
                                     const ClusterRecord& record) {
    const Swapped swapped =
        QUORATE_TRY(store.swap({record.revision, with_only_first_replica(record), Fence{}}));
    if (swapped.conflict) return unavailable("was changed meanwhile", "the cluster record");
    QUORATE_TRY(replace_file(provisional_mark(volume), ""));
    return replace_file(note_of_provisional_pod(), "");
}

// True: this pod is to run a provisional etcd.
Result<bool> settle_provisional_state(const disk::Volume& volume, RecordStore& store,
                                      const kube::Client& client, const Pod& pod,
                                      const Warn& warn) {
    for (;;) {
        VClusterRestoreFacts facts{.is_restore_pod = pod.names.runs_while_paused};
        std::optional<ClusterRecord> record;
        if (present(provisional_mark(volume))) {
            facts.provisional = QUORATE_TRY(read_provisional_data(volume));
        } else if (facts.is_restore_pod) {
            record = QUORATE_TRY(store.record());
            facts.is_founded = record && is_founded(*record);
            facts.volume_is_empty = QUORATE_TRY(disk::examine(volume)).shape == DiskShape::empty;
            facts.other_volumes_exist = QUORATE_TRY(other_claims_exist(client, pod));
        }
        switch (next_vcluster_restore_step(facts)) {
            case VClusterRestoreStep::none:
                return false;
            case VClusterRestoreStep::begin_provisionally:
                QUORATE_TRY(begin_provisional_state(volume, store, *record));
                warn("no volume has data; starting an empty etcd that only this restore may use");
                return true;
            case VClusterRestoreStep::set_data_aside:
                QUORATE_TRY(set_provisional_data_aside(volume, store));
                warn("vcluster restore has not finished, so its data is set aside; run it again");
                break;
            case VClusterRestoreStep::accept_data:
                break;
        }
        QUORATE_TRY(end_provisional_state(volume));
    }
}

}  // namespace

Result<bool> prepare_vcluster_restore(agent::AgentConfig& agent, RecordStore& store,
                                      const kube::Client& client, const Pod& pod,
                                      const Warn& warn) {
    if (!vcluster_volume()) return false;
    const disk::Volume volume{agent.paths.volume};
    const auto settle = [&] { return settle_provisional_state(volume, store, client, pod, warn); };
    if (!present(note_of_provisional_pod()) && !await_answer(warn, settle)) return false;
    const agent::Seed seed{volume, agent::quota_in_force(agent.extra_arguments), agent.tls};
    QUORATE_TRY(agent::stage_empty_source(seed, provisional_source(volume), provisional_title));
    agent.restore.begins_with = provisional_title;
    agent.restore.beginning = provisional_source(volume);
    agent.policy.compacts = false;  // a compaction is the sign that the restore has finished
    return true;
}

}  // namespace quorate::pod
