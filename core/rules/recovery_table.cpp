#include "core/rules/recovery_table.hpp"

#include <iterator>

#include "core/base/check.hpp"

namespace quorate {
namespace {

using enum Need;
using enum RecoveryVerdict;

// clang-format off
constexpr RecoveryRow table[] = {
//   id             paused founded member data continues unused wanted   verdict           because
    {RuleId::D01, { y,     _,      _,     _,   _,        _,     _ },     wait,            "the cluster is paused (zero replicas are desired): nothing is started or removed"},
    {RuleId::D02, { n,     _,      _,     n,   y,        _,     _ },     impossible,      "an existing member cannot restart from an empty volume"},
    {RuleId::D03, { n,     _,      _,     y,   _,        y,     _ },     impossible,      "the volume has data, so etcd has already started on it"},
    {RuleId::D04, { n,     n,      _,     n,   n,        _,     y },     record_empty,      "there is no cluster yet and this volume is empty: the replica can be an initial member"},
    {RuleId::D05, { n,     n,      _,     n,   n,        _,     n },     wait,            "there is no cluster yet, and this replica is beyond the desired replica count"},
    {RuleId::D06, { n,     n,      _,     y,   _,        n,     _ },     refuse_to_found, "there is data but no cluster record: bootstrapping would create a second cluster"},
    {RuleId::D07, { n,     y,      y,     y,   y,        n,     _ },     start,           "the volume holds its member's latest data"},
    {RuleId::D08, { n,     y,      y,     y,   n,        n,     _ },     set_aside,       "the volume does not hold its member's latest data"},
    {RuleId::D09, { n,     y,      y,     n,   n,        y,     _ },     start,           "this initial member or new learner has not written anything yet"},
    {RuleId::D10, { n,     y,      y,     n,   n,        n,     y },     ask_admission,   "the member's data is lost: the replica can only join as a new member"},
    {RuleId::D11, { n,     y,      y,     n,   n,        n,     n },     wait,            "the data is lost and the replica is beyond the desired replica count: its member will be removed"},
    {RuleId::D12, { n,     y,      n,     y,   _,        n,     _ },     set_aside,       "the data of a removed member is never reused"},
    {RuleId::D13, { n,     y,      n,     n,   n,        _,     y },     ask_admission,   "the replica should run, but has no data and is not a member"},
    {RuleId::D14, { n,     y,      n,     n,   n,        _,     n },     wait,            "the replica is beyond the desired replica count and is not a member"},
};
// clang-format on

bool fits(Need need, bool value) { return need == _ || (need == y) == value; }

bool fits(const RecoveryRow& row, const RecoveryCase& input) {
    const bool values[] = {input.paused,    input.founded, input.member, input.data,
                           input.continues, input.unused,  input.wanted};
    for (std::size_t i = 0; i < row.needs.size(); ++i)
        if (!fits(row.needs[i], values[i])) return false;
    return true;
}

}  // namespace

const RecoveryRow* begin_of_recovery_table() { return std::begin(table); }
const RecoveryRow* end_of_recovery_table() { return std::end(table); }

const RecoveryRow& recovery_rule(const RecoveryCase& input) {
    for (const RecoveryRow& row : table)
        if (fits(row, input)) return row;
    QUORATE_REQUIRE(!"no row of the recovery table matches");
}

}  // namespace quorate
