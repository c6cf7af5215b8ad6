// Which backup a restore takes from a store that may hold several clusters, forks of them, and
// snapshots with wrong dates. The answer is the past of exactly one cluster, or the reason why a
// person must choose.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "core/rules/backup/stored_backup.hpp"

namespace quorate {

// A change is saved within this time, unless the store is away or Kubernetes renews its key all the
// time. So a state is known by its time only this closely.
inline constexpr Span saving_delay = seconds(5);

// An empty field leaves the choice open.
struct BackupRequest {
    BackupOwner asker = {};     // the cluster that is to be restored, if it still knows itself
    std::string cluster = {};   // a name, or at least eight characters of a lineage
    std::string timeline = {};  // in hex
    std::vector<std::string> signers = {};  // only what these public keys signed is accepted
    std::string snapshot = {};              // only this one, with the changes after it
};

// The part of a stored backup that belongs to the wanted past.
struct Stretch {
    std::size_t backup = 0;  // its index
    Revision until;
    std::size_t age = 0;  // of its timeline: 0 is the newest
    bool operator==(const Stretch&) const = default;
};

// Never empty. The first stretch ends with the newest state. The past has the timelines that the
// cluster ran on, each to its end, and then those of other clusters up to where it forked.
using Past = std::vector<Stretch>;

struct Undecided {
    enum class Why {
        no_backup,         // the store has none
        no_match,          // none is the cluster, timeline or snapshot that was named
        not_signed,        // none is signed by the keys that were given
        several_clusters,  // or several forks of one
        new_cluster,       // the asker is empty, or took the name of another cluster in the store
        went_back,         // a later snapshot has an earlier state
        other_signer,      // a later state of this cluster is signed by a key that was not given
        replaced_key,      // the only ones are signed by a key that a trusted one has replaced
        other_successor,   // a key that was not given says that it has replaced the chosen one
    };
    Why why = Why::no_backup;
    std::vector<std::size_t> candidates = {};  // the newest backup of each
};

std::variant<Past, Undecided> choose_past(std::span<const StoredBackup> store,
                                          const BackupRequest& request);

// The state that the cluster had at this time, or the nearest before it; nullopt: there is none.
std::optional<Stretch> state_at(std::span<const StoredBackup> store, const Past& past, Instant at);
// nullopt: no stretch has exactly this revision.
std::optional<Stretch> state_at(std::span<const StoredBackup> store, const Past& past, Revision at);

// What the store shows of the time between a state that state_at() has found and `at`.
enum class TimeCoverage {
    whole,     // no change is missing
    open_end,  // the store has nothing later, or `at` is within `saving_delay` of the state
    gap,       // the cluster went on, perhaps before `at`, so a person must choose a state
};
TimeCoverage coverage_until(std::span<const StoredBackup> store, const Past& past,
                            const Stretch& state, Instant at);

// Whether another snapshot shows that users or roles had changed before this state.
bool has_stale_users(std::span<const StoredBackup> store, const Stretch& state);

// The highest revision in the backups of all clusters that share a past with this state. Their
// clients may come to the restored cluster, so it must begin above that.
Revision highest_related_revision(std::span<const StoredBackup> store, const Stretch& state);

// The ancestry of a timeline that begins with this state.
std::vector<Fork> fork_from(std::span<const StoredBackup> store, const Stretch& state);
// The same for a parent that is not read from a store.
std::vector<Fork> with_parent(const Fork& parent, std::vector<Fork> its_ancestry);

// The index of a backup with writes that `cluster` has lost by going back in its present epoch. A
// restore or a rebuild begins another epoch, and was a person's choice. Nor does a loss count that
// a person has accepted.
std::optional<std::size_t> left_history(std::span<const StoredBackup> store,
                                        const BackupOwner& cluster);
// The same for the loss that one backup shows by StoredBackup::behind.
std::optional<std::size_t> history_left_by(std::span<const StoredBackup> store,
                                           const StoredBackup& present);
// The backups that may have writes of that loss: the one that it ends with, and all earlier ones.
std::vector<std::size_t> backups_left_by(std::span<const StoredBackup> store,
                                         const StoredBackup& present);
// Those whose `loss_is_accepted` is set when a person accepts the loss that ends with this
// snapshot. That snapshot is the last of them. None: no such loss is open.
std::vector<std::size_t> backups_to_accept(std::span<const StoredBackup> store,
                                           const std::string& snapshot);

// StoredBackup::behind for a new snapshot. `store`: as it was before the snapshot was begun.
// `differs_at`: where the member was found to have other changes than the store; zero: nowhere.
HistoryPosition later_state_of(std::span<const StoredBackup> store, const BackupOwner& owner,
                               Revision snapshot, HistoryPosition differs_at = {});

// A revision that the volumes of `cluster` must have, unless they went back; 0: the store shows
// none. It is the newest of their timeline, or of a later epoch of the same cluster: the record may
// have gone back too. A state does not count if the cluster is known to have gone on without it.
// Nor do backups of another signer, if `cluster` has one.
Revision witnessed_revision(std::span<const StoredBackup> store, const BackupOwner& cluster);

// The revision that a cluster had committed at some time, by the clock of the reader.
struct CommittedRevision {
    Revision revision;
    Instant at;  // since the Unix epoch
};
// Whether the store had a later revision of `cluster` well before that time. Then the cluster went
// back, also if it has passed the backup since. This needs only the names of the objects, so it
// works for an encrypted backup, whose changes cannot be compared with the member's.
bool was_behind_backup(std::span<const StoredBackup> store, const BackupOwner& cluster,
                       CommittedRevision seen);

// The newest backup of each cluster that has ever held a key. A new, empty cluster must not begin
// to use the store unless a person says so: it may stand where one of these was to be restored.
std::vector<std::size_t> clusters_with_data(std::span<const StoredBackup> store);

// Of two backups of one cluster: whether `later` ends with the later state.
bool ends_later(const StoredBackup& later, const StoredBackup& earlier);

// Whether `one` was taken after the store held `newest`, and has an earlier state all the same.
// Which of them a person wants cannot be known.
bool went_back(const StoredBackup& one, const StoredBackup& newest);

}  // namespace quorate
