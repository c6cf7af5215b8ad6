#include "sim/ports/journal.hpp"

#include "core/facts/evidence.hpp"

namespace quorate::sim {

void keep_newest(Journal& journal, const State& state) {
    journal.live_sizes = state.facts.space.live_sizes;
    journal.defragments = state.restart.defragments;
    const bool restarts = state.restart.phase == RestartPhase::ending;
    journal.approvals = restarts ? state.facts.repairs.approvals : std::vector<RepairApproval>();
    // Two records can have the same revision: one was lost, and another agent wrote it anew.
    const auto& newest = newest_record(state.facts);
    if (journal.newest != newest) journal.newest = newest;
}

State VolumeJournal::folded() const {
    State state;
    if (kept_.records.empty()) return state;
    state.seq = kept_.records.back().event.seq;
    state.now = kept_.records.back().event.at;
    state.facts.peers = kept_.peers;
    state.facts.settings = kept_.settings;
    state.facts.record_before = kept_.newest;
    state.facts.space.live_sizes = kept_.live_sizes;
    state.restart.defragments = kept_.defragments;
    state.facts.repairs.approvals = kept_.approvals;
    if (!kept_.approvals.empty()) state.restart.phase = RestartPhase::ending;
    state.last_command = kept_.folded.last_command;
    for (auto record = kept_.records.rbegin(); record != kept_.records.rend(); ++record) {
        if (record->decision.commands.empty()) continue;
        state.last_command = record->decision.commands.back().id;
        break;
    }
    return state;
}

Durable VolumeJournal::commit(std::span<const Record> records) {
    if (failing_) return Durable::no;
    kept_.records.insert(kept_.records.end(), records.begin(), records.end());
    return Durable::yes;
}

}  // namespace quorate::sim
