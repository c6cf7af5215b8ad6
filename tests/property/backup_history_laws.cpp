// Random histories of several clusters that share one store: they write, back up, restore, fork,
// are lost, copied and rolled back, their clocks jump, uploads tear, strangers forge manifests, and
// the store is pruned. The world knows which state each backup holds; the rules see only the store.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "core/rules/backup/choice.hpp"
#include "core/rules/backup/retention.hpp"
#include "tests/property/law.hpp"

namespace quorate::backup_history_laws {
namespace {

// A value that changes with every write and stays the same in every copy of the data.
using Content = std::uint64_t;

struct Cluster {
    BackupOwner owner;
    std::vector<Fork> ancestry = {};
    Revision revision{1};
    Content content = 0;
    Span clock_error = {};
    bool is_lost = false;
    std::string follows = {};               // the snapshot that its changes are added to
    std::optional<Content> backed_up = {};  // its newest state in the store
    std::set<std::size_t> replaces = {};    // lost clusters that a person restored as this one
    std::set<std::size_t> twins = {};       // copies of its directory, and theirs
};

struct Truth {
    std::optional<std::size_t> writer;  // nullopt: a forger
    std::map<Revision, Content> content = {};
};

class World {
  public:
    explicit World(std::uint64_t seed) : random_(seed) { found("db/0"); }

    void act() {
        time_ = time_ + hours(below(30));
        const std::size_t index = below(clusters_.size());
        if (clusters_[index].is_lost) return begin_again(index);
        switch (below(16)) {
            case 0:
                return found("db/" + std::to_string(clusters_.size()));
            case 1:
                return restore_in_place(index);
            case 2:
                return fork(index, "db/" + std::to_string(clusters_.size()), false);
            case 3:
                clusters_[index].is_lost = true;
                return;
            case 4:
                clusters_[index].clock_error = hours(below(20'000) - std::int64_t{10'000});
                return;
            case 5:
                return prune(std::nullopt, clusters_[index]);
            case 6:
                return below(2) == 0 ? forge(index) : tear_upload(index);
            case 7:
                return below(2) == 0 ? roll_back(index) : copy_directory(index);
            case 8:
            case 9:
            case 10:
                return snapshot(index);
            default:
                return write(index);
        }
    }

    // Each way to ask for a cluster gives its newest state, or stops.
    void check_restores() {
        for (std::size_t index = 0; index < clusters_.size(); ++index) {
            const Cluster& wanted = clusters_[index];
            if (!wanted.backed_up) continue;
            RC_ASSERT(has_way_to(index));
            const auto own = newest({.asker = wanted.owner, .signers = {wanted.owner.signer}});
            if (own) RC_ASSERT(wanted.backed_up == content_of(*own));
            (own ? restored : stopped) = true;
            const auto unsure = newest({.asker = wanted.owner});
            if (unsure) RC_ASSERT(wanted.backed_up == content_of(*unsure));
            const auto by_id = newest({.cluster = wanted.owner.lineage.value});
            if (by_id) RC_ASSERT(is_newest_of(index, *by_id));
        }
        // A new machine knows nothing. It gets a state only if no other cluster could be meant.
        const auto any = newest({});
        if (!any) return;
        const auto writer = truth_.at(store_[any->backup].snapshot).writer;
        RC_ASSERT(writer.has_value());
        RC_ASSERT(is_newest_of(*writer, *any));
        const Cluster& chosen = clusters_[*writer];
        for (std::size_t other = 0; other < clusters_.size(); ++other) {
            if (other == *writer || !clusters_[other].backed_up) continue;
            RC_ASSERT(stands_for(chosen, other));
            followed_a_fork = true;
        }
    }

    bool restored = false;
    bool stopped = false;
    bool followed_a_fork = false;
    bool pruned = false;
    bool pruned_with_wrong_clock = false;
    bool deleted_leftover = false;

  private:
    std::uint32_t below(std::size_t bound) { return static_cast<std::uint32_t>(random_() % bound); }
    Instant clock_of(const Cluster& cluster) const { return time_ + cluster.clock_error; }
    Content content_of(const Stretch& state) const {
        return truth_.at(store_[state.backup].snapshot).content.at(state.until);
    }
    std::optional<Stretch> newest(const BackupRequest& request) const {
        const auto chosen = choose_past(store_, request);
        const auto* past = std::get_if<Past>(&chosen);
        return past != nullptr ? std::optional(past->front()) : std::nullopt;
    }

    // A store cannot distinguish a directory that was copied from one that was moved, as long as
    // the original has saved nothing beyond the copy's first snapshot. So a twin's newest state
    // counts.
    bool is_newest_of(std::size_t index, const Stretch& state) const {
        const auto writer = truth_.at(store_[state.backup].snapshot).writer;
        if (!writer || (*writer != index && !clusters_[index].twins.contains(*writer)))
            return false;
        return content_of(state) == clusters_[*writer].backed_up;
    }
    bool stands_for(const Cluster& chosen, std::size_t other) const {
        return chosen.twins.contains(other) ||
               std::any_of(chosen.replaces.begin(), chosen.replaces.end(), [&](std::size_t lost) {
                   return lost == other || clusters_[lost].twins.contains(other);
               });
    }
    bool has_way_to(std::size_t index) const {
        return std::any_of(store_.begin(), store_.end(), [&](const StoredBackup& one) {
            const Truth& truth = truth_.at(one.snapshot);
            return truth.writer == index &&
                   truth.content.at(one.reach()) == clusters_[index].backed_up;
        });
    }

    BackupOwner new_owner(const std::string& name) {
        const std::string number = std::to_string(10'000'000 + clusters_.size());
        return {Lineage{number}, Epoch{1}, ClusterId{random_()}, name, "key-" + number};
    }
    void found(const std::string& name) {
        clusters_.push_back({.owner = new_owner(name), .content = random_()});
    }

    // Revisions of two histories meet only by chance, which these steps make small.
    void write(std::size_t index) {
        Cluster& cluster = clusters_[index];
        cluster.revision.value +=
            1 + static_cast<std::int64_t>(random_() % (std::uint64_t{1} << 40));
        cluster.content = random_();
        const auto chain = std::find_if(store_.begin(), store_.end(), [&](const auto& one) {
            return one.snapshot == cluster.follows;
        });
        if (chain == store_.end()) return;
        chain->changes.push_back({cluster.revision, clock_of(cluster)});
        truth_.at(chain->snapshot).content[cluster.revision] = cluster.content;
        cluster.backed_up = cluster.content;
    }

    void add(StoredBackup backup, std::optional<std::size_t> writer, Content content) {
        backup.snapshot = std::to_string(backup.taken_at.us) + "-" + std::to_string(truth_.size());
        truth_[backup.snapshot] = {writer, {{backup.first, content}}};
        store_.push_back(std::move(backup));
    }
    void snapshot(std::size_t index) {
        Cluster& cluster = clusters_[index];
        add({.owner = cluster.owner,
             .ancestry = cluster.ancestry,
             .first = cluster.revision,
             .taken_at = clock_of(cluster),
             .keys = below(100),
             .behind = later_state_of(store_, cluster.owner, cluster.revision),
             .proven = below(4) > 0,
             .drilled = below(8) == 0},
            index, cluster.content);
        cluster.backed_up = cluster.content;
        if (below(2) == 0) cluster.follows = store_.back().snapshot;
        if (below(2) == 0) prune(store_.size() - 1, cluster);
    }
    void forge(std::size_t index) {
        const Cluster& victim = clusters_[index];
        if (!victim.backed_up) return;
        BackupOwner owner = victim.owner;
        owner.signer = below(2) == 0 ? "" : "key-of-forger";
        owner.epoch.value += below(2);
        add({.owner = owner,
             .first = Revision{victim.revision.value + below(3)},
             .taken_at = time_ + hours(below(100)),
             .proven = true},
            std::nullopt, random_());
    }
    void tear_upload(std::size_t index) {
        const Cluster& cluster = clusters_[index];
        leftovers_.push_back(
            {index, {timeline_tag(cluster.owner.timeline), cluster.revision, clock_of(cluster)}});
    }

    void prune(std::optional<std::size_t> after, const Cluster& pruner) {
        const PruneRequest request{
            {.last = below(3), .daily = below(3), .within = hours(below(50))},
            clock_of(pruner),
            after};
        const auto index = static_cast<std::size_t>(&pruner - clusters_.data());
        std::erase_if(leftovers_, [&](const auto& one) {
            if (!may_delete(one.second, store_, request)) return false;
            RC_ASSERT(!after || one.first == index || pruner.twins.contains(one.first));
            return deleted_leftover = true;
        });
        const auto verdicts = judge_backups(store_, request);
        for (std::size_t i = store_.size(); i-- > 0;) {
            if (!verdicts[i].may_go()) continue;
            RC_ASSERT(!after || truth_.at(store_[i].snapshot).writer == index);
            store_.erase(store_.begin() + static_cast<std::ptrdiff_t>(i));
            pruned = true;
            pruned_with_wrong_clock |= pruner.clock_error != Span{};
        }
    }

    // Any saved state of this cluster, as a restore that names the cluster gets it.
    std::optional<Stretch> any_state_of(std::size_t index) {
        const BackupOwner& owner = clusters_[index].owner;
        const auto chosen = choose_past(store_, {.asker = owner, .signers = {owner.signer}});
        const auto* past = std::get_if<Past>(&chosen);
        if (past == nullptr) return std::nullopt;
        Stretch state = (*past)[below(2) == 0 ? 0 : below(past->size())];
        if (below(2) == 0) state.until = store_[state.backup].first;
        return state;
    }
    void give_up(Cluster& cluster, const Stretch& state) {
        cluster.ancestry = fork_from(store_, state);
        cluster.content = content_of(state);
        cluster.revision.value = std::max(cluster.revision, state.until).value + 1 + below(1 << 30);
        cluster.follows.clear();
    }
    void restore_in_place(std::size_t index) {
        const auto state = any_state_of(index);
        if (!state) return;
        Cluster& cluster = clusters_[index];
        ++cluster.owner.epoch.value;
        cluster.owner.timeline = ClusterId{random_()};
        give_up(cluster, *state);
    }
    void fork(std::size_t parent, const std::string& name, bool replaces) {
        const auto state = any_state_of(parent);
        if (!state) return;
        Cluster child{.owner = new_owner(name)};
        give_up(child, *state);
        if (replaces) {
            child.replaces = clusters_[parent].replaces;
            child.replaces.insert(parent);
        }
        clusters_.push_back(std::move(child));
    }
    // With the same name: restored, or empty because a script ran the old command.
    void begin_again(std::size_t lost) {
        const std::string name = clusters_[lost].owner.name;
        if (std::any_of(clusters_.begin(), clusters_.end(),
                        [&](const auto& one) { return one.owner.name == name && !one.is_lost; }))
            return;
        below(3) == 0 ? found(name) : fork(lost, name, true);
    }

    // The whole machine returns to an image of an earlier day.
    void roll_back(std::size_t index) {
        Cluster& cluster = clusters_[index];
        cluster.revision.value =
            1 + static_cast<std::int64_t>(random_() %
                                          static_cast<std::uint64_t>(cluster.revision.value));
        cluster.follows.clear();
        write(index);
    }
    void copy_directory(std::size_t index) {
        Cluster copy = clusters_[index];
        copy.owner.name = "copy/" + std::to_string(clusters_.size());
        copy.follows.clear();
        copy.backed_up.reset();
        copy.twins.insert(index);
        for (const std::size_t twin : copy.twins)
            clusters_[twin].twins.insert(clusters_.size());
        clusters_.push_back(std::move(copy));
    }

    std::mt19937_64 random_;
    Instant time_{1'790'000'000'000'000};
    std::vector<Cluster> clusters_;
    std::vector<StoredBackup> store_;
    std::map<std::string, Truth> truth_;                       // by snapshot
    std::vector<std::pair<std::size_t, Leftover>> leftovers_;  // each with its writer
};

RC_GTEST_PROP(BackupHistoryLaw, ARestoreGivesTheNewestStateOrStopsAndNoPruneTakesIt, ()) {
    World world(test::word());
    for (std::uint32_t steps = 1 + test::below(40); steps > 0; --steps) {
        world.act();
        if (steps % 8 == 1) world.check_restores();
    }
    test::classify(world.restored, "a cluster got its newest state");
    test::classify(world.stopped, "a restore stopped");
    test::classify(world.followed_a_fork, "a new machine got the successor of a lost cluster");
    test::classify(world.pruned, "a snapshot was pruned");
    test::classify(world.pruned_with_wrong_clock, "pruned by a wrong clock");
    test::classify(world.deleted_leftover, "a torn upload was deleted");
}

}  // namespace
}  // namespace quorate::backup_history_laws
