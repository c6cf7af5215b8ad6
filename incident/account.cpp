#include "incident/account.hpp"

#include <algorithm>

#include "core/base/limits.hpp"
#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/fold.hpp"
#include "core/step.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "core/wire/state.hpp"
#include "incident/describe.hpp"
#include "incident/wording.hpp"

namespace quorate::incident {
namespace {

// An agent that misses its own timer by more than this was not running.
constexpr Span lateness_max = seconds(5);
// An etcd that does not serve this long after a planned stop has a fault.
constexpr Span planned_start_max = minutes(1);
// Later instants are damage, and would overflow.
constexpr Instant instant_max = Instant{} + hours(24 * 365 * 1000);

Health health_of(const MemberStatus& status, bool own) {
    if (status.serves) return Health::serving;
    if (status.unresolved) return Health::unknown;
    if (!status.answers) return own ? Health::silent : Health::unreachable;
    return status.learner ? Health::learner : Health::not_serving;
}

// A replica has no etcd that answers until it is admitted, and its learner has started.
bool is_joining(const Facts& facts, Ordinal replica) {
    const MemberList* list = newest_list(facts);
    if (list == nullptr || !facts.record || !facts.desired || !facts.desired->includes(replica))
        return false;
    for (const ListedMember& member : list->members)
        if (ordinal_of(facts, member) == replica) return member.learner;
    const ReplicaEntry* entry = facts.record->replicas.find(replica);
    return entry == nullptr || entry->claim == VolumeClaim::wants_admission;
}

bool parks(const RuleHit& hit) {
    return hit.verdict == Verdict::taken && is_parked(hit.machine, hit.to);
}

std::string phase_of(const State& state) {
    if (state.process.phase == ProcessPhase::draining) return "stopping";
    if (restore_holds_etcd(state.facts)) return "restoring";
    if (state.replica.phase != ReplicaPhase::serving)
        return phase_name(Machine::replica, static_cast<std::uint8_t>(state.replica.phase));
    if (state.cluster.phase > ClusterPhase::steady)
        return phase_name(Machine::cluster, static_cast<std::uint8_t>(state.cluster.phase));
    return "watching";
}

// The most important thing about an entry gives its title.
void offer(Entry& entry, Kind kind, const std::string& title) {
    if (title.empty() || (!entry.title.empty() && kind <= entry.kind)) return;
    entry.kind = kind;
    entry.title = title;
}

}  // namespace

std::string Account::read(const replay::Source& source) {
    if (const auto& snapshot = source.snapshot()) {
        auto decoded = wire::decode_state(snapshot->bytes);
        if (!std::holds_alternative<State>(decoded)) return "its snapshot cannot be read";
        state_ = std::get<State>(std::move(decoded));
        const auto resume = [&](Machine machine, const auto& lifecycle) {
            if (is_parked(machine, static_cast<std::uint8_t>(lifecycle.phase)))
                parked_[machine] = lifecycle.reason;
        };
        resume(Machine::replica, state_.replica);
        resume(Machine::cluster, state_.cluster);
        resume(Machine::alarm, state_.alarm);
        resume(Machine::space, state_.space);
        resume(Machine::restore, state_.restore);
        resume(Machine::rollout, state_.rollout);
    }
    const auto take = [&](std::string_view bytes) {
        const auto viewed = wire::view_entry(bytes);
        const auto* entry = std::get_if<wire::JournalEntryView>(&viewed);
        if (entry == nullptr) return false;
        const auto seen = wire::decode_event(entry->event);
        const auto decided = wire::decode_decision(entry->decision);
        const auto* event = std::get_if<Event>(&seen);
        const auto* decision = std::get_if<Decision>(&decided);
        if (event == nullptr || decision == nullptr) return false;
        if (event->at < last_.value_or(Instant{}) || event->at > instant_max) return false;
        add(*event, *decision, event->at);
        return true;
    };
    std::string damage;
    const std::string unread = source.for_each([&](EventSeq seq, std::string_view bytes) {
        if (damage.empty() && !take(bytes))
            damage = "event " + std::to_string(seq.value) + " cannot be read";
    });
    return damage.empty() ? unread : damage;
}

void Account::add(const Event& event, const Decision& decision, Instant at) {
    cover_until(event, at);
    const auto operation_before =
        state_.facts.record ? state_.facts.record->operation : std::nullopt;
    if (at < since_) {
        take_over(event, decision);
        // An operation that lasts into the report keeps its beginning.
        note_operation(operation_before, at);
        std::erase_if(operations_, [](const auto& period) { return has_ended(period.value); });
        return;
    }
    ++events_;
    Entry entry{at, replica_, Kind::routine, {}, event.seq};
    offer(entry, Kind::fault, fault_in(state_, event, decision));
    entry.names_cause =
        entry.kind == Kind::fault && !std::holds_alternative<AgentStarted>(event.observation);
    entry.is_alarm =
        entry.kind == Kind::fault && std::holds_alternative<ReplicaProbed>(event.observation);
    offer(entry, Kind::request, request_in(state_, event));
    if (const auto* ended = std::get_if<CommandEnded>(&event.observation)) {
        note_outcome(*ended, at);
        if (const Command* command = state_.in_flight.find(ended->id))
            entry.observed = explain(*command) + ": ";
    }
    take_over(event, decision);
    note_operation(operation_before, at);

    for (const RuleHit& hit : decision.hits) {
        if (hit.machine == Machine::look) continue;
        entry.reasons.push_back(explain(hit));
        const bool of_another = hit.subject && hit.subject != replica_;
        offer(entry, parks(hit) && hit.from != hit.to ? Kind::parked : Kind::routine,
              (of_another ? named(*hit.subject) + ": " : "") + reason_of(hit));
    }
    if (entry.title.empty()) return;
    for (const Command& command : decision.commands) {
        if (!has_outcome(command.body)) continue;
        const Action action = action_of(state_.facts, command);
        offer(entry, Kind::action, action.planned);
        awaited_[command.id] = {entries_.size(), entry.commands.size()};
        entry.commands.push_back({explain(command), "outcome unknown", action.done});
    }
    entry.observed += explain(event.observation);
    entry.known = known_in(state_);
    entries_.push_back(std::move(entry));
}

// An agent journals every change that it sees. So its view holds from one event to the next, unless
// it crashed or hung in between.
void Account::cover_until(const Event& event, Instant at) {
    const auto from = std::exchange(last_, at);
    if (!from) return;
    if (!state_.exiting) {
        if (std::holds_alternative<AgentStarted>(event.observation)) return;
        Instant due = state_.wake_at.value_or(instant_max);
        if (!state_.facts.probes.empty())
            due = std::min(due, state_.now + state_.facts.settings.policy.heartbeat_period * 2);
        if (event.at - lateness_max > std::max<Instant>(due, state_.now)) {
            awake_since_ = event.at;
            if (at >= since_)
                entries_.push_back({std::max(*from, since_), replica_, Kind::fault,
                                    "the agent of " + named(replica_) + " recorded nothing for " +
                                        lasting(at - *from)});
            return;
        }
    }
    extend(views_, std::max(*from, since_), at, view_);
}

void Account::note_outcome(const CommandEnded& ended, Instant at) {
    const auto awaited = awaited_.extract(ended.id);
    if (!awaited) return;
    Entry& entry = entries_[awaited.mapped().first];
    Issued& issued = entry.commands[awaited.mapped().second];
    issued.done = std::holds_alternative<Done>(ended.outcome);
    if (issued.done) issued.outcome = "done after " + lasting(at - entry.at);
    if (const auto* unknown = std::get_if<Unknown>(&ended.outcome))
        issued.outcome += ": " + unknown->text;
    if (const auto* refused = std::get_if<Refused>(&ended.outcome)) {
        issued.outcome = "refused: " + refused->text;
        if (entry.kind == Kind::action && !issued.deed.empty())
            // This refusal is routine after a restart or an election, and would look like a fault.
            entry.title += refused->refusal == Refusal::unhealthy_cluster
                               ? " (etcd first wants 5 s of contact with each voter)"
                               : " (refused)";
        issued.deed.clear();
    }
}

void Account::take_over(const Event& event, const Decision& decision) {
    if (std::holds_alternative<AgentStarted>(event.observation)) {
        // The start after a stop on request is as planned as that stop was.
        if (state_.exiting && state_.facts.stop_requested)
            planned_stop_until_ = event.at + planned_start_max;
        awaited_.clear();
        parked_.clear();
        is_restarting_ = false;
        awake_since_ = {};
        state_.now = event.at;
    }
    if (std::holds_alternative<EtcdExited>(event.observation))
        has_failed_ = !fault_in(state_, event, decision).empty();
    follow(state_, event, decision);
    if (state_.facts.etcd_running || state_.exiting) has_failed_ = false;
    for (const RuleHit& hit : decision.hits) {
        if (hit.verdict != Verdict::taken) continue;
        if (hit.machine == Machine::replica) state_.replica.phase = ReplicaPhase{hit.to};
        if (hit.machine == Machine::cluster) state_.cluster.phase = ClusterPhase{hit.to};
        if (hit.machine == Machine::process) state_.process.phase = ProcessPhase{hit.to};
        if (hit.machine == Machine::restart && RestartPhase{hit.to} == RestartPhase::ending)
            is_restarting_ = true;
        if (parks(hit))
            parked_.emplace(hit.machine, reason_of(hit));
        else
            parked_.erase(hit.machine);
    }
    for (const Command& command : decision.commands) {
        if (std::holds_alternative<ExitAgent>(command.body)) state_.exiting = true;
        if (const auto* wake = std::get_if<WakeAt>(&command.body)) state_.wake_at = wake->at;
        if (const auto* probe = std::get_if<ProbeReplicas>(&command.body)) {
            state_.probed = probe->replicas;
            forget_unprobed(state_);
        }
    }
    update_view();
}

// An operation that had ended before the journal saw it is no part of the incident.
void Account::note_operation(const std::optional<Operation>& before, Instant at) {
    const auto& record = state_.facts.record;
    if (!record || !record->operation) return;
    const Operation& operation = *record->operation;
    if (operations_.empty() || operations_.back().value.id != operation.id) {
        if (!has_ended(operation) || (before && before->id == operation.id && !has_ended(*before)))
            operations_.push_back({at, at, operation});
    } else if (!has_ended(operations_.back().value)) {
        operations_.back().to = at;
        operations_.back().value = operation;
    }
}

void Account::update_view() {
    const Facts& facts = state_.facts;
    if (restore_holds_etcd(facts) || is_restarting_)
        planned_stop_until_ = state_.now + planned_start_max;
    else if (state_.process.phase == ProcessPhase::serving && serves(facts, replica_))
        planned_stop_until_ = {};
    view_.desired = facts.desired;
    view_.exited = state_.exiting;
    view_.stopping = facts.stop_requested || state_.now < planned_stop_until_ ||
                     (facts.desired && facts.desired->replicas == 0);
    view_.phase = view_.exited ? "stopped" : parked_.empty() ? phase_of(state_) : "parked";
    view_.adopting = is_adopting(facts.record);
    view_.forming = facts.record && facts.record->epoch <= Epoch{1} &&
                    facts.record->stage != RecordStage::formed;
    view_.members.clear();
    view_.leader.reset();
    for (const auto& [replica, probe] : facts.probes) {
        if (view_.exited || probe.at < awake_since_ || replica.value >= limits::replicas_max)
            continue;
        const MemberStatus& status = probe.status;
        Health& health = view_.members[replica] = health_of(status, replica == replica_);
        if (health == Health::unreachable && (view_.forming || is_joining(facts, replica)))
            health = Health::joining;
        if (status.serves && status.leader == status.member_id &&
            (!view_.leader || view_.leader->term < status.term))
            view_.leader = Leader{replica, status.term};
    }
    Health& own = view_.members[replica_];
    if (own == Health::silent && state_.process.phase == ProcessPhase::starting)
        own = Health::starting;
    // A restore hands no leadership over, so etcd takes no request while it shuts down. At the end
    // of any other stop, its silence is no fault either.
    const bool shuts_down = state_.process.phase == ProcessPhase::draining &&
                            (restore_holds_etcd(facts) || own == Health::silent);
    if (!facts.etcd_running || shuts_down) own = has_failed_ ? Health::failed : Health::down;
    if (const MemberList* list = newest_list(facts)) {
        view_.voters.clear();
        for (const ListedMember& member : list->members)
            if (!member.learner)
                view_.voters.push_back(ordinal_of(facts, member).value_or(no_replica));
    }
}

}  // namespace quorate::incident
