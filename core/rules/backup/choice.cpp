#include "core/rules/backup/choice.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/rules/backup/signers.hpp"

namespace quorate {
namespace {

using Store = std::span<const StoredBackup>;

// A manifest stays small however often its cluster was restored.
constexpr std::size_t ancestry_max = 32;
constexpr std::size_t lineage_prefix_min = 8;
constexpr Revision never_written{1};  // where every etcd begins

// A member that serves is behind its cluster for seconds, and clocks may differ by minutes.
constexpr Span member_lag_max = minutes(10);
// Changes may be dated at the begin of the read that returned them, a few seconds early. The rest
// is for the difference between the clocks of two writers.
constexpr Span dating_error_max = seconds(10);

// `one` is of the same cluster, and was not written after the rollback that `present` shows.
bool is_of_other_history(const StoredBackup& one, const StoredBackup& present) {
    return one.owner.lineage == present.owner.lineage && one.owner.signer == present.owner.signer &&
           one.behind != present.behind;
}

// When this backup first had that state or a later one; nullopt: it has none in that epoch.
std::optional<Instant> saved_at(const StoredBackup& one, HistoryPosition state) {
    if (one.owner.epoch != state.epoch || one.reach() < state.revision) return std::nullopt;
    if (one.first >= state.revision) return one.taken_at;
    return std::ranges::lower_bound(one.changes, state.revision, {}, &SavedChanges::until)->at;
}

// The backups that one writer made of one timeline. A copy of a cluster's directory shares the
// timeline and has another name; a forger has another key.
struct Branch {
    BackupOwner owner;
    std::vector<Fork> ancestry;
    std::vector<std::size_t> backups;  // the one that ends last comes first
    Revision first;
    Revision reach;
};
using Branches = std::vector<const Branch*>;

bool is_listed(const std::vector<std::string>& all, const std::string& one) {
    return std::find(all.begin(), all.end(), one) != all.end();
}

bool has_replaced_key(const StoredBackup& backup, Store store, const BackupRequest& request) {
    return is_replaced(backup.owner.signer, store, trusted_signers(request.signers, request.asker));
}

// The thief of a key could sign a later state than any of the cluster's, and say
// that its key is the newer one.
std::optional<Undecided> check_no_successor(std::size_t chosen, Store store,
                                            const BackupRequest& request) {
    const bool is_own =
        request.signers.empty() && store[chosen].owner.signer == request.asker.signer;
    if (is_own || !request.timeline.empty()) return std::nullopt;
    for (std::size_t i = store.size(); i-- > 0;)
        if (is_listed(store[i].replaced_keys, store[chosen].owner.signer))
            return Undecided{Undecided::Why::other_successor, {chosen, i}};
    return std::nullopt;
}

// The keys that a person gave count as one: the cluster's key was replaced at some time.
BackupOwner with_one_key(BackupOwner owner, const BackupRequest& request) {
    if (is_listed(request.signers, owner.signer)) owner.signer = request.signers.front();
    return owner;
}

// A snapshot that was read by an address knows only its timeline; another one may know the rest.
BackupOwner owner_of(const StoredBackup& backup, Store store, const BackupRequest& request) {
    BackupOwner owner = backup.owner;
    if (owner.epoch != Epoch{}) return with_one_key(owner, request);
    owner.name.clear();  // each member has another address
    const auto learn_from = [&](const BackupOwner& other) {
        if (other.epoch == Epoch{} || other.timeline != owner.timeline) return;
        owner = {other.lineage, other.epoch, other.timeline, other.name, owner.signer};
    };
    for (const StoredBackup& other : store)
        learn_from(other.owner);
    learn_from(request.asker);
    return with_one_key(owner, request);
}

std::vector<Branch> branches_of(Store store, const BackupRequest& request) {
    std::vector<Branch> branches;
    for (std::size_t i = 0; i < store.size(); ++i) {
        if (has_replaced_key(store[i], store, request)) continue;
        const BackupOwner owner = owner_of(store[i], store, request);
        auto branch = std::find_if(branches.begin(), branches.end(),
                                   [&](const Branch& one) { return one.owner == owner; });
        if (branch == branches.end())
            branch = branches.insert(branch, {owner, {}, {}, store[i].first, store[i].reach()});
        branch->backups.push_back(i);
        branch->first = std::min(branch->first, store[i].first);
        branch->reach = std::max(branch->reach, store[i].reach());
        if (branch->ancestry.empty()) branch->ancestry = store[i].ancestry;
    }
    for (Branch& branch : branches) {
        for (Fork& fork : branch.ancestry)
            fork.parent = with_one_key(fork.parent, request);
        std::sort(branch.backups.begin(), branch.backups.end(), [&](std::size_t a, std::size_t b) {
            if (store[a].reach() != store[b].reach()) return store[a].reach() > store[b].reach();
            return ends_later(store[a], store[b]);
        });
    }
    return branches;
}

bool same_timeline(const BackupOwner& a, const BackupOwner& b) {
    return a.lineage == b.lineage && a.epoch == b.epoch && a.timeline == b.timeline;
}

// Whether `later` is the same cluster as `earlier`, gone on after it.
bool continues(const Branch& later, const Branch& earlier) {
    const BackupOwner& now = later.owner;
    const BackupOwner& then = earlier.owner;
    if (&later == &earlier) return false;
    // The cluster was moved or renamed. If both names went on, it was copied.
    if (same_timeline(now, then))
        return now.signer == then.signer && earlier.reach <= later.first &&
               std::tie(earlier.first, earlier.reach, then.name) <
                   std::tie(later.first, later.reach, now.name);
    if (now.name != then.name) return false;
    if (now.lineage == then.lineage) return now.epoch > then.epoch && now.signer == then.signer;
    // All was lost, and the cluster began again from its backup. If the parent went on, it was not
    // lost: two Kubernetes clusters can have namespaces of one name.
    return std::any_of(later.ancestry.begin(), later.ancestry.end(), [&](const Fork& fork) {
        if (fork.parent.lineage != then.lineage || fork.parent.signer != then.signer) return false;
        return same_timeline(fork.parent, then) ? earlier.reach <= fork.end
                                                : fork.parent.epoch > then.epoch;
    });
}

// Whether `other` has nothing later than `trusted`, and so needs no decision on whose it is.
bool outranks(const Branch& trusted, const Branch& other, const BackupOwner& asker) {
    const std::string& key = trusted.owner.signer;
    if (key.empty() || key == other.owner.signer) return false;
    if (key != asker.signer && !other.owner.signer.empty()) return false;
    return trusted.owner.lineage == other.owner.lineage && trusted.owner.name == other.owner.name &&
           std::tie(other.owner.epoch, other.reach) <= std::tie(trusted.owner.epoch, trusted.reach);
}

template <class Wanted>
Branches those(const Branches& all, const Wanted& wanted) {
    Branches some;
    std::copy_if(all.begin(), all.end(), std::back_inserter(some),
                 [&](const Branch* one) { return wanted(*one); });
    return some;
}

// Those that no other one continues. Forged manifests can form a circle; then all are returned.
Branches tips_of(const Branches& all, const BackupOwner& asker) {
    const Branches tips = those(all, [&](const Branch& one) {
        return std::none_of(all.begin(), all.end(), [&](const Branch* other) {
            return continues(*other, one) || outranks(*other, one, asker);
        });
    });
    return tips.empty() ? all : tips;
}

Undecided undecided(Undecided::Why why, const Branches& candidates) {
    Undecided answer{why};
    for (const Branch* one : candidates)
        answer.candidates.push_back(one->backups.front());
    return answer;
}

bool is_named(const BackupOwner& owner, const BackupRequest& request) {
    const std::string& cluster = request.cluster;
    const bool is_cluster =
        cluster.empty() || cluster == owner.name || cluster == owner.lineage.value ||
        (cluster.size() >= lineage_prefix_min && owner.lineage.value.starts_with(cluster));
    return is_cluster &&
           (request.timeline.empty() || request.timeline == timeline_text(owner.timeline));
}

bool descends_from(const Branch& one, const Lineage& lineage) {
    return std::any_of(one.ancestry.begin(), one.ancestry.end(),
                       [&](const Fork& fork) { return fork.parent.lineage == lineage; });
}

// A cluster that was installed again has backups of its own within seconds. They are not the ones
// that its owner is looking for.
bool may_stand_in_for(const Branch& own, const Branch& other) {
    if (other.owner.lineage == own.owner.lineage || other.reach <= never_written) return false;
    if (descends_from(own, other.owner.lineage) || descends_from(other, own.owner.lineage))
        return false;
    return own.reach <= never_written || own.owner.name == other.owner.name;
}

// The tip with all that it continues, the newest first.
Branches life_of(const Branch& tip, const Branches& all) {
    Branches life{&tip};
    for (std::size_t i = 0; i < life.size(); ++i)
        for (const Branch* one : all)
            if (continues(*life[i], *one) && std::find(life.begin(), life.end(), one) == life.end())
                life.push_back(one);
    for (auto next = life.begin() + 1; next != life.end(); ++next) {
        const auto newest = std::find_if(next, life.end(), [&](const Branch* one) {
            return std::none_of(next, life.end(),
                                [&](const Branch* other) { return continues(*other, *one); });
        });
        if (newest != life.end()) std::rotate(next, newest, newest + 1);
    }
    return life;
}

Past past_of(Store store, Branches life, const Branches& all) {
    Past past;
    std::size_t age = 0;
    const auto add = [&](const Branch& branch, Revision end) {
        for (const std::size_t i : branch.backups)
            if (store[i].first <= end) past.push_back({i, std::min(store[i].reach(), end), age});
        ++age;
    };
    std::vector<Fork> forks;
    for (const Branch* branch : life) {
        add(*branch, branch->reach);
        forks.insert(forks.end(), branch->ancestry.begin(), branch->ancestry.end());
    }
    for (const Fork& fork : forks)
        for (const Branch* one : all) {
            const bool is_parent = same_timeline(fork.parent, one->owner) &&
                                   fork.parent.name == one->owner.name &&
                                   fork.parent.signer == one->owner.signer;
            if (!is_parent || std::find(life.begin(), life.end(), one) != life.end()) continue;
            life.push_back(one);
            add(*one, fork.at);
        }
    return past;
}

std::variant<const Branch*, Undecided> choose_tip(const Branches& accepted,
                                                  const BackupRequest& request) {
    using enum Undecided::Why;
    const BackupOwner asker = with_one_key(request.asker, request);
    const Branches all_tips = tips_of(accepted, asker);
    const bool is_open = request.cluster.empty() && request.timeline.empty();
    const Branches wanted = those(accepted, [&](const Branch& one) {
        return is_open ? one.owner.lineage == asker.lineage : is_named(one.owner, request);
    });
    if (wanted.empty() && !is_open) return undecided(no_match, all_tips);
    Branches tips = wanted.empty() ? all_tips : tips_of(wanted, asker);
    if (is_open && !wanted.empty()) {
        const Branches own = tips_of(
            those(wanted, [&](const Branch& one) { return one.owner.name == asker.name; }), asker);
        // The asker is still here, so what went on under another name may be a copy of it.
        const Branches overtaken = those(own, [&](const Branch& one) {
            return std::find(tips.begin(), tips.end(), &one) == tips.end();
        });
        tips.insert(tips.end(), overtaken.begin(), overtaken.end());
        if (!own.empty() && overtaken.empty()) tips = own;
        if (std::any_of(all_tips.begin(), all_tips.end(),
                        [&](const Branch* other) { return may_stand_in_for(*tips[0], *other); }))
            return undecided(new_cluster, all_tips);
    }
    if (tips.size() > 1) return undecided(several_clusters, tips);
    return tips.front();
}

std::variant<Past, Undecided> past_of_snapshot(Store store, const BackupRequest& request) {
    for (std::size_t i = 0; i < store.size(); ++i) {
        if (store[i].snapshot != request.snapshot) continue;
        if (!request.signers.empty() && !is_listed(request.signers, store[i].owner.signer))
            return Undecided{Undecided::Why::not_signed, {i}};
        if (has_replaced_key(store[i], store, request))
            return Undecided{Undecided::Why::replaced_key, {i}};
        if (auto open = check_no_successor(i, store, request)) return *open;
        return Past{{i, store[i].reach(), 0}};
    }
    return Undecided{Undecided::Why::no_match};
}

// The best of the newest timeline that has any. `cut` shortens a stretch, or rejects it.
template <class Cut>
std::optional<Stretch> best_state(Store store, const Past& past, const Cut& cut) {
    std::optional<Stretch> best;
    const auto rank = [&](const Stretch& one) {
        return std::tie(one.until, store[one.backup].first, store[one.backup].auth);
    };
    for (Stretch stretch : past) {
        if (best && stretch.age != best->age) break;
        if (cut(store[stretch.backup], stretch.until) && (!best || rank(*best) < rank(stretch)))
            best = stretch;
    }
    return best;
}

}  // namespace

bool ends_later(const StoredBackup& later, const StoredBackup& earlier) {
    // Of two snapshots with the same state either will do; the name makes the order total.
    return std::tuple(later.position(), later.first, later.auth, std::string_view(later.snapshot)) >
           std::tuple(earlier.position(), earlier.first, earlier.auth,
                      std::string_view(earlier.snapshot));
}

bool went_back(const StoredBackup& one, const StoredBackup& newest) {
    return one.owner.lineage == newest.owner.lineage && one.position() < newest.position() &&
           one.behind >= newest.position();
}

std::variant<Past, Undecided> choose_past(Store store, const BackupRequest& request) {
    using enum Undecided::Why;
    if (!request.snapshot.empty()) return past_of_snapshot(store, request);
    const std::vector<Branch> branches = branches_of(store, request);
    Branches all;
    for (const Branch& one : branches)
        all.push_back(&one);
    if (store.empty()) return Undecided{no_backup};
    if (all.empty()) return Undecided{replaced_key, {store.size() - 1}};
    const auto is_accepted = [&](const Branch& one) {
        return request.signers.empty() || is_listed(request.signers, one.owner.signer);
    };
    const Branches accepted = those(all, is_accepted);
    if (accepted.empty()) return undecided(not_signed, tips_of(all, {}));

    const auto chosen = choose_tip(accepted, request);
    if (const auto* open = std::get_if<Undecided>(&chosen)) return *open;
    const Branch& tip = **std::get_if<const Branch*>(&chosen);

    if (auto open = check_no_successor(tip.backups.front(), store, request)) return *open;

    // Agents sign all that they write, so what is not signed cannot be a later state of theirs.
    Branches later = those(all, [&](const Branch& one) {
        if (is_accepted(one) || one.owner.signer.empty()) return false;
        return continues(one, tip) ||
               (one.owner.lineage == tip.owner.lineage &&
                std::tie(one.owner.epoch, one.reach) > std::tie(tip.owner.epoch, tip.reach));
    });
    if (!later.empty() && request.timeline.empty()) {
        later.insert(later.begin(), &tip);
        return undecided(other_signer, later);
    }

    const Past past = past_of(store, life_of(tip, accepted), accepted);
    const StoredBackup& newest = store[past.front().backup];
    for (const Stretch& one : past)
        if (quorate::went_back(store[one.backup], newest))
            return Undecided{Undecided::Why::went_back, {past.front().backup, one.backup}};
    return past;
}

std::optional<Stretch> state_at(Store store, const Past& past, Instant at) {
    return best_state(store, past, [&](const StoredBackup& backup, Revision& until) {
        Revision reached = backup.first;
        for (const SavedChanges& saved : backup.changes)
            if (saved.at <= at) reached = saved.until;
        until = std::min(until, reached);
        return backup.taken_at <= at;
    });
}

std::optional<Stretch> state_at(Store store, const Past& past, Revision at) {
    return best_state(store, past, [&](const StoredBackup& backup, Revision& until) {
        return backup.first <= at && at <= std::exchange(until, at);
    });
}

TimeCoverage coverage_until(Store store, const Past& past, const Stretch& state, Instant at) {
    const StoredBackup& chosen = store[state.backup];
    if (state.until < chosen.reach()) return TimeCoverage::whole;
    bool went_on = state.age > 0;
    for (const Stretch& one : past) {
        const StoredBackup& later = store[one.backup];
        if (one.age != state.age || later.taken_at <= at) continue;
        if (later.first == state.until) return TimeCoverage::whole;
        went_on = true;
    }
    return went_on && at > chosen.last_change() + saving_delay ? TimeCoverage::gap
                                                               : TimeCoverage::open_end;
}

bool has_stale_users(Store store, const Stretch& state) {
    const StoredBackup& chosen = store[state.backup];
    return std::any_of(store.begin(), store.end(), [&](const StoredBackup& other) {
        return other.owner == chosen.owner && other.first < state.until && other.auth > chosen.auth;
    });
}

Revision highest_related_revision(Store store, const Stretch& state) {
    // Any writer to the store can claim a revision, and must not make etcd's overflow.
    constexpr Revision plausible_max{std::int64_t{1} << 48};
    const auto lineages_of = [](const StoredBackup& backup) {
        std::vector<Lineage> all{backup.owner.lineage};
        for (const Fork& fork : backup.ancestry)
            all.push_back(fork.parent.lineage);
        return all;
    };
    const std::vector<Lineage> own = lineages_of(store[state.backup]);
    Revision highest = state.until;
    for (const StoredBackup& other : store)
        if (other.reach() <= plausible_max &&
            std::ranges::find_first_of(own, lineages_of(other)) != own.end())
            highest = std::max(highest, other.reach());
    return highest;
}

std::vector<Fork> with_parent(const Fork& parent, std::vector<Fork> its_ancestry) {
    its_ancestry.insert(its_ancestry.begin(), parent);
    if (its_ancestry.size() > ancestry_max) its_ancestry.resize(ancestry_max);
    return its_ancestry;
}

std::vector<Fork> fork_from(Store store, const Stretch& state) {
    const StoredBackup& parent = store[state.backup];
    Revision end = state.until;
    for (const StoredBackup& one : store)
        if (one.owner == parent.owner) end = std::max(end, one.reach());
    return with_parent({parent.owner, state.until, end}, parent.ancestry);
}

std::optional<std::size_t> history_left_by(Store store, const StoredBackup& present) {
    if (present.behind == HistoryPosition{}) return std::nullopt;
    std::optional<std::size_t> left;
    for (std::size_t i = 0; i < store.size(); ++i) {
        if (!is_of_other_history(store[i], present) || store[i].position() != present.behind)
            continue;
        if (store[i].loss_is_accepted) return std::nullopt;
        if (!left) left = i;
    }
    if (!left) return std::nullopt;
    // A single snapshot that has been overtaken may be one of a member that lagged.
    const bool may_have_lagged =
        present.changes.empty() && present.position() < present.behind &&
        present.taken_at < store[*left].last_change() + member_lag_max &&
        later_state_of(store, present.owner, present.first) > present.behind;
    return may_have_lagged ? std::nullopt : left;
}

std::optional<std::size_t> left_history(Store store, const BackupOwner& cluster) {
    for (const StoredBackup& present : store) {
        const BackupOwner& owner = present.owner;
        if (owner.lineage != cluster.lineage || owner.epoch != cluster.epoch ||
            (!cluster.signer.empty() && owner.signer != cluster.signer))
            continue;
        if (const auto left = history_left_by(store, present)) return left;
    }
    return std::nullopt;
}

std::vector<std::size_t> backups_left_by(Store store, const StoredBackup& present) {
    const auto left = history_left_by(store, present);
    if (!left) return {};
    // The clock may have gone back with the machine.
    const Instant end = std::max(present.taken_at, store[*left].taken_at);
    std::vector<std::size_t> all;
    for (std::size_t i = 0; i < store.size(); ++i)
        if (i != *left && is_of_other_history(store[i], present) &&
            store[i].position() <= present.behind && store[i].taken_at <= end)
            all.push_back(i);
    all.push_back(*left);
    return all;
}

std::vector<std::size_t> backups_to_accept(Store store, const std::string& snapshot) {
    for (const StoredBackup& present : store) {
        std::vector<std::size_t> left = backups_left_by(store, present);
        if (left.empty() || store[left.back()].snapshot != snapshot) continue;
        // The next snapshot is behind none of those that the cluster has passed.
        const HistoryPosition passed{present.owner.epoch, present.first};
        std::erase_if(left, [&](std::size_t i) {
            return store[i].snapshot != snapshot &&
                   (store[i].loss_is_accepted || store[i].position() <= passed);
        });
        return left;
    }
    return {};
}

HistoryPosition later_state_of(Store store, const BackupOwner& owner, Revision snapshot,
                               HistoryPosition differs_at) {
    const bool differs = differs_at != HistoryPosition{} && differs_at.epoch == owner.epoch;
    if (differs) snapshot = std::min(snapshot, Revision{differs_at.revision.value - 1});
    const auto is_own = [&](const StoredBackup& one) {
        return one.owner.lineage == owner.lineage && one.owner.signer == owner.signer &&
               (one.owner.name == owner.name || owner.epoch == Epoch{}) && !one.loss_is_accepted;
    };
    // A spool that went back too has continued an older snapshot with the present history.
    const auto is_of_present_history = [&](const StoredBackup& one) {
        const auto at = differs ? saved_at(one, differs_at) : std::nullopt;
        return at && one.first < differs_at.revision &&
               std::ranges::any_of(store, [&](const StoredBackup& other) {
                   const auto before = is_own(other) ? saved_at(other, differs_at) : std::nullopt;
                   return before && other.first >= one.first && *before + dating_error_max < *at;
               });
    };
    HistoryPosition latest;
    for (const StoredBackup& one : store)
        if (is_own(one) && one.position() > latest && !is_of_present_history(one))
            latest = one.position();
    return latest > HistoryPosition{owner.epoch, snapshot} ? latest : HistoryPosition{};
}

Revision witnessed_revision(Store store, const BackupOwner& cluster) {
    // The names of changes are not signed, and a rebuild adds to this number.
    constexpr Revision highest_believed{std::int64_t{1} << 60};
    const auto is_related = [&](const BackupOwner& owner) {
        return owner.lineage == cluster.lineage &&
               (cluster.signer.empty() || owner.signer == cluster.signer);
    };
    const auto is_own = [&](const BackupOwner& owner) {
        return is_related(owner) && owner.epoch == cluster.epoch &&
               owner.timeline == cluster.timeline;
    };
    std::string name = cluster.name;
    HistoryPosition left_behind;
    for (const StoredBackup& one : store) {
        if (!is_own(one.owner)) continue;
        name = one.owner.name;
        left_behind = std::max(left_behind, one.behind);
    }
    Revision newest;
    for (const StoredBackup& one : store) {
        // A copy that was made a cluster of its own has a later epoch too, under another name.
        const bool is_later = is_related(one.owner) && one.owner.epoch > cluster.epoch &&
                              (name.empty() || one.owner.name == name);
        if ((is_own(one.owner) || is_later) && one.position() > left_behind &&
            one.reach() <= highest_believed)
            newest = std::max(newest, one.reach());
    }
    return newest;
}

bool was_behind_backup(Store store, const BackupOwner& cluster, CommittedRevision seen) {
    const Instant until = seen.at - dating_error_max;
    std::vector<StoredBackup> earlier(store.begin(), store.end());
    for (StoredBackup& one : earlier) {
        std::erase_if(one.changes, [&](const SavedChanges& saved) { return saved.at > until; });
        if (one.taken_at > until) one.first = {};
    }
    return witnessed_revision(earlier, cluster) > seen.revision;
}

std::vector<std::size_t> clusters_with_data(Store store) {
    const std::vector<Branch> branches = branches_of(store, {});
    Branches written;
    for (const Branch& one : branches)
        if (one.reach > never_written) written.push_back(&one);
    return undecided(Undecided::Why::new_cluster, tips_of(written, {})).candidates;
}

}  // namespace quorate
