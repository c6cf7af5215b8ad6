// The choices for this replica's volume while no etcd runs on it, with their reasons. An ordered
// decision table: the first row whose condition holds answers.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "core/model/rules.hpp"
#include "core/model/state.hpp"
#include "core/rules/recovery_table.hpp"

namespace quorate {

enum class VolumeVerdict : std::uint8_t {
    wait,              // for a command in flight, or for what changes by itself
    examine,           // read what is on it
    put_record_back,   // the store shows an older record than this agent knows
    write_final_mark,  // the agent stops: write to the record how far the volume reaches
    leave,             // the agent may exit
    park,              // only a person can decide
    stay_idle,         // nothing is to run here
    report_empty,      // no cluster yet: write to the record that this volume is empty
    claim,             // etcd may run on it
    rebuild,           // it is the survivor of an approved rebuild
    refuse_order,      // this volume speaks against the order to rebuild: take the order back
    set_aside,         // move its data away: it must not be continued
    ask_admission,     // ask to be added as a learner
    withdraw_request,  // it holds its data again: take the request to be added back
    open_epoch,        // it was rebuilt after the record was written: open its epoch in the record
    record_removal,    // its former manager has removed its member: write that to the record
};

struct VolumeFinding {
    VolumeVerdict verdict = VolumeVerdict::wait;
    RuleId rule = {};  // the row that answered; {}: it only waits
    // park: the whole reason, for a person. set_aside and ask_admission: a name such as
    // "rolled-back", which becomes part of the name under which the data is kept.
    std::string reason = {};
    NextStep next_step = {};  // park
    std::string detail = {};  // the fact that decided it, beyond the reason of the rule
};

VolumeFinding judge_volume(const State& state);

// The replica is parked only because its repair is held back (core/rules/repairs.hpp).
bool own_data_is_held(const State& state);

// The agent was asked to stop and may do so now. It may not while its etcd is a voter that is still
// to be removed, because the others may need its vote.
bool may_stop(const Facts& facts);

// The row of the recovery table for the volume as it was examined. Needs a disk report and the
// desired replicas.
const RecoveryRow& recovery_row(const Facts& facts);

// One row in words, for docs/rules.md and `explain`.
struct VolumeRowText {
    RuleId rule;  // {}: it only waits
    std::string_view when;
    VolumeVerdict verdict;
    std::string_view because;
};
std::span<const VolumeRowText> volume_table();

}  // namespace quorate
