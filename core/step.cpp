#include "core/step.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/fold.hpp"
#include "core/lifecycles/alarm.hpp"
#include "core/lifecycles/backup.hpp"
#include "core/lifecycles/cluster.hpp"
#include "core/lifecycles/downgrade.hpp"
#include "core/lifecycles/features.hpp"
#include "core/lifecycles/lease.hpp"
#include "core/lifecycles/maintenance.hpp"
#include "core/lifecycles/member.hpp"
#include "core/lifecycles/membership_change.hpp"
#include "core/lifecycles/process.hpp"
#include "core/lifecycles/replica.hpp"
#include "core/lifecycles/request.hpp"
#include "core/lifecycles/restart.hpp"
#include "core/lifecycles/restore.hpp"
#include "core/lifecycles/retention.hpp"
#include "core/lifecycles/rollout.hpp"
#include "core/lifecycles/space.hpp"
#include "core/lifecycles/tuning.hpp"
#include "core/lifecycles/volume.hpp"
#include "core/rules/content.hpp"
#include "core/rules/found_etcd.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/looking.hpp"
#include "core/rules/membership_plan.hpp"
#include "core/rules/needs.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/space.hpp"
#include "core/rules/waking.hpp"

namespace quorate {
namespace {

// The work on one event: changes the state and collects the decision.
class Stepping {
  public:
    Stepping(State& state, Decision& decision) : state_(state), decision_(decision) {}

    void run() {
        for (int round = 0; round < limits::turns_per_event_max; ++round) {
            state_.now.forget_next();
            track_members();
            track_work();
            const bool moved = turn_all();
            if (!moved) return;
        }
        // Two rules undo each other: the agent stops acting instead of spinning (S21).
        halt("the rules are stuck in a loop");
        park();
    }

    void look() {
        for (Look& look : wanted_looks(state_)) {
            if (const auto* probe = std::get_if<ProbeReplicas>(&look.command))
                probe_only(probe->replicas);
            if (std::holds_alternative<AskPeers>(look.command))
                state_.facts.peers_asked_at = state_.now;
            decision_.hits.push_back(
                {look.rule, Machine::look, Verdict::taken, 0, 0, std::nullopt, {}});
            issue(std::move(look.command));
        }
        const auto wake = next_wake(state_);
        if (wake && wake != state_.wake_at) {
            state_.wake_at = wake;
            issue(WakeAt{*wake});
        }
    }

  private:
    void probe_only(const std::vector<Ordinal>& replicas) {
        state_.probed = replicas;
        forget_unprobed(state_);
    }

    bool turn_all() {
        const Ordinal self = state_.facts.settings.self;
        bool moved = apply(Machine::replica, state_.replica, turn_replica(state_), self);
        if (etcd_is_reattached(state_) && state_.process.phase == ProcessPhase::stopped)
            note_reattachment();
        moved |= apply(Machine::volume, state_.volume, turn_volume(state_), self);
        moved |= apply(Machine::process, state_.process, turn_process(state_), self);
        const bool halted = !state_.facts.halted_because.empty();
        if (!halted) moved |= turn_members();
        moved |= apply(Machine::authority, state_.lease, turn_lease(state_), self);
        moved |= apply(Machine::backup, state_.backup, turn_backup(state_), self);
        if (!halted) moved |= turn_what_acts_on_the_cluster();
        if (!halted) moved |= turn_operations();
        if (!halted)
            moved |= apply(Machine::retention, state_.retention, turn_retention(state_), self);
        moved |= apply(Machine::restart, state_.restart, turn_restart(state_), self);
        // From here on a planned restart is a stop like any other.
        if (state_.restart.phase == RestartPhase::ending) state_.facts.stop_requested = true;
        return moved;
    }

    // From here on the facts are those that a start by this agent would have left.
    void note_reattachment() {
        state_.facts.stamped = state_.facts.found_etcd->identity->nonce;
        state_.facts.disk.reset();
    }

    bool turn_operations() {
        const Ordinal self = state_.facts.settings.self;
        bool moved = apply(Machine::request, state_.request, turn_request(state_));
        moved |= apply(Machine::restore, state_.restore, turn_restore(state_), self);
        moved |= apply(Machine::rollout, state_.rollout, turn_rollout(state_), self);
        moved |= apply(Machine::downgrade, state_.downgrade, turn_downgrade(state_));
        moved |= apply(Machine::tuning, state_.tuning, turn_tuning(state_), self);
        moved |= apply(Machine::features, state_.features, turn_features(state_));
        moved |= apply(Machine::maintenance, state_.maintenance, turn_maintenance(state_));
        return moved;
    }

    bool turn_members() {
        bool moved = false;
        for (auto& [id, member] : state_.members)
            moved |=
                apply(Machine::member, member, turn_member(state_, id),
                      member.ordinal == no_replica ? std::nullopt : std::optional(member.ordinal));
        return moved;
    }

    bool turn_what_acts_on_the_cluster() {
        bool moved = apply(Machine::alarm, state_.alarm, turn_alarm(state_));
        moved |= apply(Machine::space, state_.space, turn_space(state_));
        const ClusterPhase cluster = state_.cluster.phase;
        moved |= apply(Machine::cluster, state_.cluster, turn_cluster(state_));
        if (state_.cluster.phase != cluster && drops_the_change()) state_.change = ChangeState{};
        const ChangePhase change = state_.change.phase;
        moved |= apply(Machine::membership_change, state_.change, turn_membership_change(state_));
        if (state_.change.phase != change) {
            state_.change.since = state_.now;
            state_.facts.content.reset();
        }
        return moved;
    }

    // Drops a membership change when this agent no longer leads it. The agent that has the lease
    // next finds the next step from the member list and the record.
    bool drops_the_change() const {
        return state_.cluster.phase == ClusterPhase::following ||
               state_.cluster.phase == ClusterPhase::quorum_lost;
    }

    template <class Data>
    bool apply(Machine machine, Data& data, std::optional<Turn<Data>> turn,
               std::optional<Ordinal> subject = std::nullopt) {
        if (!turn) return false;
        decision_.hits.push_back(
            {turn->rule, machine, turn->verdict, static_cast<std::uint8_t>(data.phase),
             static_cast<std::uint8_t>(turn->next.phase), turn->subject ? turn->subject : subject,
             std::move(turn->detail)});
        if (turn->verdict == Verdict::refused) return false;
        data = std::move(turn->next);
        for (CommandBody& command : turn->commands)
            issue(std::move(command));
        return true;
    }

    // A rule that would destroy something on a hint is wrong, so the agent makes no more decisions
    // for the cluster (S12).
    bool known_well_enough(const CommandBody& body) {
        const MustKnow* need = unmet_need(state_, body);
        if (need == nullptr) return true;
        const Evidence known = evidence_of(state_, need->subject);
        halt(std::string(name_of(body)) + " " + text_of(*need, known));
        return false;
    }

    void issue(CommandBody body) {
        if (!known_well_enough(body)) return;
        if (std::holds_alternative<ExitAgent>(body)) state_.exiting = true;
        Command command;
        command.id = CommandId{state_.last_command.value + 1};
        command.deadline = state_.now + time_allowed(body, state_.facts.settings);
        command.body = std::move(body);
        state_.last_command = command.id;
        if (has_outcome(command.body)) {
            QUORATE_REQUIRE(state_.in_flight.size() < limits::in_flight_max);
            state_.in_flight[command.id] = command;
        }
        decision_.commands.push_back(std::move(command));
    }

    // The replica that a listed member belongs to. A member that belongs to no replica and never
    // started was left by an admission that broke off: it gets `no_replica`, is judged like any
    // other member, and is removed in the end. Any other member that belongs to no replica is left
    // to a person (nullopt).
    static std::optional<Ordinal> owner_of(const Facts& facts, const ListedMember& listed) {
        if (const auto ordinal = ordinal_of(facts, listed)) return ordinal;
        return listed.name.empty() ? std::optional(no_replica) : std::nullopt;
    }

    // Keeps one MemberState for each member of the newest list. A new one begins as `unknown`.
    void track_members() {
        const Facts& facts = state_.facts;
        const MemberList* list = newest_list(facts);
        if (list == nullptr) return;
        std::vector<MemberId> gone;
        for (const auto& [id, member] : state_.members) {
            // A member that now belongs to another replica is judged from the beginning.
            const ListedMember* listed = find_member(*list, id);
            if (listed == nullptr || owner_of(facts, *listed) != member.ordinal) gone.push_back(id);
        }
        for (const MemberId id : gone)
            state_.members.erase(id);
        for (const ListedMember& listed : list->members) {
            const auto owner = owner_of(facts, listed);
            if (!owner || state_.members.contains(listed.id)) continue;
            MemberState& member = state_.members[listed.id];
            member.ordinal = *owner;
            member.since = state_.now;
        }
    }

    void track_work() {
        const auto view = plan_view(state_);
        bool work = work_is_visible(state_);
        if (state_.lease.phase == LeasePhase::holding && view) {
            const Plan plan = plan_membership(*view);
            // The next holder might scale down before it knows that the voters differ (N14).
            work = (plan.kind != PlanKind::nothing && plan.kind != PlanKind::wait) ||
                   plan.rule == RuleId::N14 || doubt_is_work(state_) || space_is_work(state_);
        }
        if (!work)
            state_.lease.work_since.reset();
        else if (!state_.lease.work_since)
            state_.lease.work_since = state_.now;
    }

    // This agent makes no more decisions beyond its own replica. An etcd that serves keeps running:
    // all agents may meet the same mistake, and it must not cost the cluster its quorum.
    void halt(std::string why) {
        state_.facts.halted_because = std::move(why);
        if (state_.replica.phase != ReplicaPhase::serving) park();
    }
    void park() {
        state_.replica.phase = ReplicaPhase::parked;
        state_.replica.reason = state_.facts.halted_because;
        state_.replica.next_step = {"report a bug and attach the journal"};
    }

    State& state_;
    Decision& decision_;
};

}  // namespace

Step step(State state, const Event& event) {
    Step result{std::move(state), {}};
    result.decision = advance(result.next, event);
    return result;
}

Decision advance(State& state, const Event& event) {
    Decision decision;
    fold(state, event);
    state.now.forget_next();  // a state that is read from a snapshot remembers none either
    if (state.facts.started_at == Instant{}) return decision;
    Stepping stepping(state, decision);
    if (!state.exiting) stepping.run();
    stepping.look();
    return decision;
}

void follow(State& state, const Event& event, const Decision& decided) {
    fold(state, event);
    for (const Command& command : decided.commands) {
        state.last_command = std::max(state.last_command, command.id);
        if (has_outcome(command.body)) state.in_flight[command.id] = command;
    }
}

}  // namespace quorate
