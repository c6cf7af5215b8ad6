#include "core/facts/tie.hpp"

#include <algorithm>
#include <utility>

#include "core/facts/evidence.hpp"

namespace quorate {
namespace {

// The tie is that of the record, or of a write that may follow it.
bool is_current(const Tie& tie, const Facts& facts) {
    return facts.record && !tie.tiebreak.empty() && tie.tiebreak == facts.settings.tiebreak &&
           tie.epoch == facts.record->epoch && facts.record->revision <= tie.revision;
}

TieStage stage_after(const BreakTie& command, const TieBroken& broken, Ordinal self) {
    if (broken.winner.empty()) return TieStage::open;
    if (broken.winner == command.half) return TieStage::won;
    return std::ranges::contains(broken.winner, self) ? TieStage::open : TieStage::lost;
}

}  // namespace

std::optional<Halves> halves_of(const Facts& facts) {
    if (facts.settings.tiebreak.empty()) return std::nullopt;
    const MemberList* list = newest_list(facts);
    if (list == nullptr || !facts.record || facts.record->stage != RecordStage::formed ||
        list->cluster_id != facts.record->cluster_id || is_adopting(facts.record))
        return std::nullopt;
    Halves halves;
    for (const ListedMember& member : list->members) {
        if (member.learner) continue;
        const Ordinal replica = ordinal_of(facts, member).value_or(no_replica);
        const ProbeFact* probe = facts.probes.find(replica);
        if (probe == nullptr) return std::nullopt;
        (probe->status.machine_is_away ? halves.away : halves.own).push_back(replica);
    }
    if (halves.own.size() != halves.away.size() ||
        !std::ranges::contains(halves.own, facts.settings.self))
        return std::nullopt;
    std::ranges::sort(halves.own);
    std::ranges::sort(halves.away);
    return halves;
}

TieStage stage_of_tie(const Facts& facts) {
    const TieFacts& known = facts.tie;
    if (facts.settings.tiebreak.empty() || !facts.record || facts.record->is_from_copy)
        return TieStage::open;
    const std::vector<Ordinal>& given_up = facts.record->given_up;
    if (given_up.empty()) return is_current(known.tie, facts) ? known.stage : TieStage::open;
    if (std::ranges::contains(given_up, facts.settings.self)) return TieStage::lost;
    const auto halves = halves_of(facts);
    return halves && halves->away == given_up ? TieStage::taken_over : TieStage::open;
}

bool has_lost_the_tie(const Facts& facts) {
    return stage_of_tie(facts) == TieStage::lost && halves_of(facts);
}

bool record_has_no_open_tie(const Facts& facts) {
    return !facts.settings.tiebreak.empty() &&
           (facts.record->is_from_copy || !facts.record->given_up.empty() ||
            is_current(facts.tie.asked, facts) || is_current(facts.tie.tie, facts));
}

void note_tie(State& state, const Command& command, const CommandEnded& ended,
              std::string failure) {
    const auto* bid = std::get_if<BreakTie>(&command.body);
    const auto* give_up = std::get_if<GiveUpHalf>(&command.body);
    if (bid == nullptr && give_up == nullptr) return;
    Facts& facts = state.facts;
    TieFacts& known = facts.tie;
    known.failure = std::move(failure);
    known.ended_at = state.now;
    TieStage stage = known.stage;
    if (bid != nullptr) {
        if (!bid->half.empty()) known.asked = bid->tie;
        const auto* broken = std::get_if<TieBroken>(&ended.result);
        if (broken == nullptr) return;
        stage = stage_after(*bid, *broken, facts.settings.self);
        if (stage != TieStage::open) known.tie = bid->tie;
    } else if (std::holds_alternative<Done>(ended.outcome)) {
        stage = TieStage::open;  // the record says the rest
    } else if (const auto* refused = std::get_if<Refused>(&ended.outcome);
               refused != nullptr && refused->refusal == Refusal::conflict &&
               stage == TieStage::won) {
        stage = TieStage::outdated;
    }
    known.stage = some_member_serves(facts) ? TieStage::open : stage;
}

Span flapping_window(const Policy& policy) { return policy.quorum_lost_after * 20; }

void note_new_epoch(State& state) {
    if (state.facts.settings.tiebreak.empty()) return;
    TieFacts& known = state.facts.tie;
    const Instant now = state.now;
    const bool follows = now < known.new_epoch_at + flapping_window(state.facts.settings.policy);
    known.new_epochs = follows ? known.new_epochs + 1 : 1;
    known.new_epoch_at = now;
}

}  // namespace quorate
