// What a comparison of the voters' hashes says about their content.
#pragma once

#include "core/model/state.hpp"

namespace quorate {

// A majority disagrees with some member, or nothing shows which member is right.
bool judged_bad(const Facts& facts);

// The voters have changed, or may have. If the old ones had been compared, the new ones are
// compared at once, so that a repair need not wait between its removal and its admission. Members
// in doubt stay so until they have been compared again. With `now`, the list of members since the
// change, only its voters do, and none that is left alone.
void forget_judgement(Facts& facts, const MemberList* now = nullptr);

// Without the answers of members that were removed since the comparison began, and of a learner
// whose admission was dropped meanwhile. They may differ, and say nothing of the voters.
ContentCompared of_voters_only(const Facts& facts, ContentCompared compared);

// Hashes are comparable only for equal compact revisions [mvcc/hash.go]. If no two members could be
// compared, the members in doubt stay in doubt.
void judge_hashes(Facts& facts, const ContentCompared& compared, Instant now);

}  // namespace quorate
