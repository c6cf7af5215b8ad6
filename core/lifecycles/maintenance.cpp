#include "core/lifecycles/maintenance.hpp"

#include <string>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate {
namespace {

const MaintenanceRequested& request_of(const State& state) { return *state.facts.repairs.request; }
bool request_ends_it(const State& state) { return request_of(state).lasts == Span{}; }
Maintenance as_requested(const State& state) {
    const MaintenanceRequested& request = request_of(state);
    return {request.replica, state.facts.repairs.requested_at + request.lasts, request.lasts};
}

bool record_cannot_be_changed(const State& state) {
    const Facts& facts = state.facts;
    return !facts.record || !facts.desired || !facts.record_unreadable.empty() ||
           !may_write_record(state, state.maintenance.retry_at);
}

bool request_is_new(const State& state) {
    return state.facts.repairs.requested_at != state.maintenance.request_at;
}
// A maintenance has no effect after its time, so a write that has failed is repeated slowly (S21).
bool last_write_is_recent(const State& state) {
    const Instant retry_at = state.maintenance.retry_at;
    return retry_at != Instant{} &&
           state.now < retry_at + state.facts.settings.policy.quorum_lost_after;
}
// An agent whose clock is ahead would end the maintenance for all. So the replica's own agent goes
// first, and the others leave it time.
bool maintenance_is_over(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.record || !facts.record->maintenance || record_cannot_be_changed(state) ||
        facts.stop_requested || last_write_is_recent(state))
        return false;
    const Maintenance& maintenance = *facts.record->maintenance;
    if (facts.desired->removes(maintenance.replica)) return true;
    return running_maintenance(state) == nullptr &&
           (maintenance.replica == facts.settings.self ||
            state.now >= facts.repairs.maintenance_seen_at + maintenance.lasts);
}
// A leader takes no writes during an attempt, which may last for an election timeout.
bool leads_in_maintenance(const State& state) {
    const Facts& facts = state.facts;
    return is_in_maintenance(state, facts.settings.self) &&
           leader_of(facts) == facts.settings.self && !in_flight<HandOver>(state) &&
           successor_of_own_member(state) != MemberId{} &&
           state.now >= state.maintenance.handed_over_at + facts.settings.policy.stability_window;
}

bool request_is_met(const State& state) {
    const auto& record = state.facts.record;
    if (!record || record_is_busy(state)) return false;
    if (!request_ends_it(state)) return record->maintenance == as_requested(state);
    return !record->maintenance || record->maintenance->replica != request_of(state).replica;
}
bool request_has_expired(const State& state) {
    const Facts& facts = state.facts;
    return state.now >= facts.repairs.requested_at + facts.settings.policy.command_deadline &&
           !in_flight<WriteRecord>(state);
}
bool request_is_refused(const State& state) {
    return !refusal_of(request_of(state), state).empty();
}
bool request_begins_it(const State& state) { return !request_ends_it(state); }

using MaintenanceTurn = Turn<MaintenanceState>;

void write(const State& state, MaintenanceTurn& turn, ClusterRecord record) {
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.emplace_back(proposed(state, std::move(record)));
}
void take_request(const State& state, MaintenanceTurn& turn) {
    turn.subject = request_of(state).replica;
    turn.next.request_at = state.facts.repairs.requested_at;
    turn.next.refusal.clear();
}
void rest(const State& state, MaintenanceTurn& turn) {
    turn.subject = request_of(state).replica;
    turn.next.retry_at = Instant{};
}
void drop(const State&, MaintenanceTurn& turn) {
    turn.next.refusal = "the cluster record could not be written in time";
}
void refuse(const State& state, MaintenanceTurn& turn) {
    turn.next.refusal = turn.detail = refusal_of(request_of(state), state);
}
void begin(const State& state, MaintenanceTurn& turn) {
    turn.subject = request_of(state).replica;
    write(state, turn, with_maintenance(*state.facts.record, as_requested(state)));
}
void end(const State& state, MaintenanceTurn& turn) {
    turn.subject = state.facts.record->maintenance->replica;
    write(state, turn, without_maintenance(*state.facts.record));
}
void hand_over(const State& state, MaintenanceTurn& turn) {
    turn.subject = state.facts.settings.self;
    turn.next.handed_over_at = state.now;
    turn.commands.emplace_back(HandOver{successor_of_own_member(state)});
}

using namespace lifecycle;
using enum MaintenancePhase;
using enum RuleId;

// clang-format off
constexpr Rule<MaintenanceState> rules[] = {
    // id  while      when                  do            then       because
    {Z31,  idle,      request_is_new,       take_request, recording, "a person has asked to begin or end a maintenance"},
    {Z32,  idle,      maintenance_is_over,  end,          idle,      "the time of the maintenance is over, or its replica was removed; takes the maintenance out of the record"},
    {Z33,  idle,      leads_in_maintenance, hand_over,    idle,      "this member leads during its maintenance; hands the leadership over"},

    {Z34,  recording, request_is_met,       rest,         idle,      "the record has the maintenance as it was asked for"},
    {Z35,  recording, request_has_expired,  drop,         idle,      "the record could not be written in time; drops the request about the maintenance"},
    {wait, recording, record_cannot_be_changed},
    {Z36,  recording, request_ends_it,      end,          recording, "a person ends the maintenance; takes it out of the record"},
    {Z37,  recording, request_is_refused,   refuse,       idle,      "the maintenance is refused"},
    {Z38,  recording, request_begins_it,    begin,        recording, "the quorum can spare the replica; writes its maintenance to the record"},
};
// clang-format on

}  // namespace

std::optional<Turn<MaintenanceState>> turn_maintenance(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.maintenance);
}

std::span<const RuleText> maintenance_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
