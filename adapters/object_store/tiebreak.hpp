// The objects of a tie-breaker (core/model/tiebreak.hpp), in the folder ID of an S3 store. Only S3
// is taken, because only its protocol has a conditional write.
//
//     ID/marker           written once by set_up_tiebreak()
//     ID/EPOCH-REVISION   a tie; it holds the half that has won
//
// Two servers may reach different stores under one URL. Then only one of them finds the marker, and
// without the marker no tie is written or read.
#pragma once

#include <string>

#include "adapters/base/result.hpp"

namespace quorate::store {

struct TiebreakPlace {
    std::string url;  // s3://bucket/prefix
    std::string id;
};

// Lets conditional writes race, and then writes the marker. Refused: more than one of them has won.
Result<void> set_up_tiebreak(const TiebreakPlace& where);

Result<void> check_tiebreak(const TiebreakPlace& where);

// Writes `half` to the object `tie` unless that object exists, and returns its content. With an
// empty `half` it only reads, and an empty result says that the object does not exist.
Result<std::string> break_tie(const TiebreakPlace& where, const std::string& tie,
                              const std::string& half);

}  // namespace quorate::store
