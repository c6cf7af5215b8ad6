#include "sim/oracles/operations.hpp"

#include <string>
#include <utility>

#include "core/rules/operations.hpp"
#include "core/rules/quorum.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {

void OperationChecks::report(const char* id, std::string what) {
    if (!findings_.excused(Excuse::lost_record, id, world_.oracles.record_is_in_doubt()))
        findings_.report(id, std::move(what));
}

void OperationChecks::record_changed() {
    if (!world_.has_host() || world_.store.record) older_record_at_ = world_.kernel.now;
}

// Its etcd still runs after a planned stop was decided, or has not served since.
bool OperationChecks::is_about_to_stop(std::uint8_t o) const {
    if (stopping_[o] == 0) return false;
    const std::uint64_t stopped = stopping_[o] - 1;
    // An agent may crash before it signals etcd. Its successor reattaches that etcd, which then
    // stays.
    const bool was_reattached = world_.agents[o]->runs_since() > stopped_at_[o];
    return (world_.cluster.process(o).incarnation == stopped && !was_reattached) ||
           world_.oracles.served_at(o) <= stopped_at_[o] + milliseconds(100);
}

// The most voters that a new leader would reach once the leader `o` has stopped, with itself.
static std::size_t voters_around_a_successor(const World& world, std::uint8_t o) {
    const std::vector<View>& conf = world.cluster.process(o).conf;
    const auto stays = [o](const View& view) { return !view.learner && view.ordinal != o; };
    std::size_t most = 0;
    for (const View& next : conf) {
        const auto is_reached = [&](const View& view) {
            return stays(view) && world.network.linked(next.ordinal, view.ordinal);
        };
        if (stays(next))
            most =
                std::max(most, static_cast<std::size_t>(std::ranges::count_if(conf, is_reached)));
    }
    return most;
}

// S23. A member that failed a moment ago counts as alive, since no agent can know better. A member
// that another agent stops on purpose does not.
void OperationChecks::stopping(std::uint8_t o) {
    const State& state = world_.agents[o]->state();
    const Facts& facts = state.facts;
    const Instant now = world_.kernel.now;
    if (state.restart.phase != RestartPhase::ending || !facts.desired) return;
    const bool repeats = stopping_[o] == world_.cluster.process(o).incarnation + 1;
    stopping_[o] = world_.cluster.process(o).incarnation + 1;
    stopped_at_[o] = now;
    stopped_without_record_[o] =
        facts.record_unwritten && facts.record && facts.record->turn != Ordinal{o};
    const Instant since = world_.oracles.serves_since(o);
    // A member whose certificate has expired serves no client, and no peer reaches it. That it is
    // valid again, its agent learns by a probe.
    const bool is_valid =
        !world_.network.expired(o) && world_.network.linked_since(o, o) + unknowable < now;
    const bool is_needed =
        world_.cluster.serves(o) && is_valid && since != Instant{} && since + unknowable < now;
    const bool could_wait =
        facts.desired->size() >= 3 && facts.desired->includes(Ordinal{o}) && facts.record;
    const bool is_out_of_time =
        facts.stop_limit && state.now >= facts.stop_limit->asked_at + world_.config.stop_wait;
    if (repeats || !is_needed || !could_wait || is_out_of_time) return;
    std::size_t voters = 0;
    std::size_t others = 0;
    for (const View& view : world_.cluster.process(o).conf) {
        if (view.learner) continue;
        ++voters;
        if (view.ordinal == o) continue;
        const bool just_served = world_.oracles.served_at(view.ordinal) + unknowable > now;
        if (!world_.cluster.serves(view.ordinal) &&
            !findings_.excused(Excuse::just_failed, "S23", just_served))
            continue;
        // Without a record that holds, agents cannot agree on a turn. An agent that is cut off from
        // it stops by its probes alone (Y08). The others learn of that as of a failure.
        const bool is_cut_off = facts.record_unwritten || stopped_without_record_[view.ordinal];
        if (!is_about_to_stop(view.ordinal) ||
            findings_.excused(Excuse::no_record, "S23", is_cut_off) ||
            findings_.excused(Excuse::lost_record, "S23", world_.oracles.record_is_in_doubt()))
            ++others;
    }
    // The others may serve only through this member. An agent finds that out by handing over.
    const bool could_hand_over = world_.cluster.able(o) && facts.record->turn == Ordinal{o} &&
                                 world_.oracles.leads_since(o) + unknowable < now &&
                                 !facts.record_unwritten && !world_.cluster.asks_for_passwords();
    if (could_hand_over) others = std::min(others, voters_around_a_successor(world_, o));
    const bool surprised = world_.by_hand_at != Instant{} && world_.by_hand_at + unknowable > now;
    // An agent whose clock stood still takes an old probe for a new one.
    const bool lost_time =
        world_.agents[o]->clock_stood_after(std::max(now - unknowable, Instant{}));
    const bool is_overdue =
        lock_out_opened_at_ && facts.record->turn == Ordinal{o} &&
        now >= *lock_out_opened_at_ + Span{facts.settings.policy.unresponsive_after.us / 2};
    // A replica that was scaled down has stopped waiting, also if it is desired again by now.
    if (others < quorum(voters) &&
        !findings_.excused(Excuse::overdue_lock_out, "S23", is_overdue) &&
        !findings_.excused(Excuse::just_scaled, "S23", world_.oracles.scaled_lately()) &&
        !findings_.excused(Excuse::changed_by_hand, "S23", surprised) &&
        !findings_.excused(Excuse::standing_clock, "S23", lost_time))
        findings_.report("S23", "the planned stop of " + name(o) + " leaves " +
                                    std::to_string(others) + " of " + std::to_string(voters) +
                                    " voters alive");
}

// S24.
void OperationChecks::installing(std::uint8_t o, OperationId restore) {
    if (world_.cluster.process(o).life != Life::down)
        report("S24", name(o) + " replaces the data of a running etcd");
    if (stages_[restore.value] < OperationStage::committed)
        report("S24", name(o) + " moves in the data of a restore that is not committed");
}

// S25.
void OperationChecks::keeping(OperationId rollout) {
    const OperationStage stage = stages_[rollout.value];
    if (stage != OperationStage::committed && stage != OperationStage::done)
        report("S25", "the configuration of a rollout that is not committed is kept");
}

// S25: a rollout is committed only when its configuration works.
void OperationChecks::check_restarts(const ClusterRecord& record) {
    const Operation& operation = *record.operation;
    const auto& only = std::get<Rollout>(operation.what).only;
    if (only && !world_.store.desired.includes(*only)) return;
    if (world_.generations.find(operation.id)->flaw != GenerationFlaw::none)
        report("S25", "a rollout is committed although no replica can start with it");
}

// S25 also holds when the record is lost. An older record that a person restores is believed.
void OperationChecks::check_end_of_restore(const Operation& restore) {
    if (restore.stage == OperationStage::cancelled) cancelled_restores_.insert(restore.id.value);
    if (restore.stage == OperationStage::done && cancelled_restores_.erase(restore.id.value) > 0 &&
        !findings_.excused(Excuse::older_record, "S25", world_.oracles.lasts(older_record_at_)))
        findings_.report("S25", "the " + restore.title + " takes effect after it was cancelled");
}

void OperationChecks::recorded(const ClusterRecord& record) {
    if (record.operation && std::holds_alternative<Restore>(record.operation->what))
        check_end_of_restore(*record.operation);
    if (!record.operation) return;
    const Operation& operation = *record.operation;
    const auto [known, is_new] = stages_.emplace(operation.id.value, operation.stage);
    const OperationStage before = std::exchange(known->second, operation.stage);
    if (!is_lock_out(operation) || operation.stage != OperationStage::open)
        lock_out_opened_at_.reset();
    else if (is_new)
        lock_out_opened_at_ = world_.kernel.now;
    if (is_new || before == operation.stage) return;
    if (before >= OperationStage::done || operation.stage < before)
        report("S25", "the " + operation.title + " goes on after its end, or goes back");
    if (operation.stage != OperationStage::committed) return;
    const auto* restore = std::get_if<Restore>(&operation.what);
    if (restore == nullptr) return check_restarts(record);
    if (world_.cluster.able_leader() && !restore->without_quorum)
        report("S24", "a restore is committed while a quorum serves the old data");
}

}  // namespace quorate::sim
