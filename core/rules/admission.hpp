// Whether etcd still has the learner that the record admits on this replica (S5).
//
// A learner without data takes the id of whichever member its peers list with its URL. A quorum of
// volumes can go back without a witness, to before the former member of this replica was removed.
// The peers then serve and list that voter again, and the learner would run as it on an empty log.
#pragma once

#include "core/model/state.hpp"

namespace quorate {

// This replica is to join on an empty volume, members may have restarted since its admission, and
// no member list from after their restart has the admitted learner.
bool admission_is_in_doubt(const Facts& facts);

}  // namespace quorate
