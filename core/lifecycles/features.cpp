#include "core/lifecycles/features.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate {
namespace {

// The lowest level among this build and the builds that other replicas have reported.
struct ReportedLevel {
    FeatureLevel lowest;
    std::vector<Ordinal> silent;  // the replicas that have not reported in that time
};

FeatureLevel level_to_write(const ClusterRecord& record, FeatureLevel of_builds) {
    return of_builds == level_of_repairs && !record.maintenance ? FeatureLevel{} : of_builds;
}

ReportedLevel level_reported_since(const Facts& facts, Instant since) {
    ReportedLevel reported{facts.settings.feature_level, {}};
    for (const Ordinal replica : ordinals_of_interest(facts)) {
        if (replica == facts.settings.self) continue;
        const PeerFact* peer = facts.peers.find(replica);
        if (peer == nullptr || peer->at < std::max(since, facts.started_at))
            reported.silent.push_back(replica);
        else
            reported.lowest = std::min(reported.lowest, peer->report.feature_level);
    }
    reported.lowest = level_to_write(*facts.record, reported.lowest);
    return reported;
}

// Another agent changes the level because of something that older reports cannot show. Acting on
// such a report would undo that change.
ReportedLevel level_reported_lately(const State& state) {
    return level_reported_since(state.facts, state.features.seen_at);
}

FeatureLevel level_in_record(const State& state) { return state.facts.record->feature_level; }
bool allows_less(const State& state, const ReportedLevel& reported) {
    return reported.lowest < level_in_record(state);
}
bool allows_more(const State& state, const ReportedLevel& reported) {
    return reported.silent.empty() && reported.lowest > level_in_record(state);
}

bool no_level_is_in_play(const State& state) {
    const Facts& facts = state.facts;
    return !facts.record || !facts.desired || facts.record->stage != RecordStage::formed ||
           std::max({level_to_write(*facts.record, facts.settings.feature_level),
                     level_in_record(state), state.features.seen}) == FeatureLevel{};
}
bool level_has_changed(const State& state) { return level_in_record(state) != state.features.seen; }
bool level_cannot_be_written(const State& state) {
    const Facts& facts = state.facts;
    return !facts.record_unreadable.empty() || facts.record_there || facts.stop_requested ||
           state.replica.phase != ReplicaPhase::serving ||
           !may_write_record(state, state.features.retry_at);
}
// An older build lowers the level itself, but it cannot clear the fields that it does not know.
bool record_uses_too_much(const State& state) {
    const ClusterRecord& record = *state.facts.record;
    return allows_less(state, level_reported_lately(state)) ||
           with_feature_level(record, record.feature_level) != record;
}
bool all_builds_have_more(const State& state) {
    return allows_more(state, level_reported_lately(state));
}
bool older_reports_disagree(const State& state) {
    const ReportedLevel reported = level_reported_since(state.facts, Instant{});
    return state.now >= state.features.asks_at &&
           (allows_less(state, reported) || allows_more(state, reported));
}

using FeaturesTurn = Turn<FeaturesState>;

void note_level(const State& state, FeaturesTurn& turn) {
    turn.detail = std::to_string(level_in_record(state).value);
    turn.next.seen = level_in_record(state);
    turn.next.seen_at = state.now;
}
void write_level(const State& state, FeaturesTurn& turn, FeatureLevel level) {
    turn.detail = std::to_string(level.value);
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period * 2;
    turn.commands.emplace_back(proposed(state, with_feature_level(*state.facts.record, level)));
}
void lower_level(const State& state, FeaturesTurn& turn) {
    write_level(state, turn, std::min(level_in_record(state), level_reported_lately(state).lowest));
}
void raise_level(const State& state, FeaturesTurn& turn) {
    write_level(state, turn, level_reported_lately(state).lowest);
}
void ask_for_levels(const State& state, FeaturesTurn& turn) {
    turn.next.asks_at = state.now + state.facts.settings.policy.heartbeat_period;
    turn.commands.emplace_back(AskPeers{level_reported_lately(state).silent});
}

using namespace lifecycle;
using enum FeaturesPhase;
using enum RuleId;

// clang-format off
constexpr Rule<FeaturesState> rules[] = {
    // id  while     when                     do              then      because
    {wait, watching, no_level_is_in_play},
    {Z21,  watching, level_has_changed,       note_level,     watching, "the cluster has another feature level"},
    {wait, watching, level_cannot_be_written},
    {Z22,  watching, record_uses_too_much,    lower_level,    watching, "a replica runs an older build of Quorate, or no feature needs the level; lowers the cluster's feature level"},
    {Z23,  watching, all_builds_have_more,    raise_level,    watching, "every replica runs a newer build of Quorate; raises the cluster's feature level"},
    {Z24,  watching, older_reports_disagree,  ask_for_levels, watching, "the reports of the replicas are older than the feature level, and do not match it; asks for new reports"},
};
// clang-format on

}  // namespace

std::optional<Turn<FeaturesState>> turn_features(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.features);
}

std::span<const RuleText> features_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
