// What an agent does when its scrub finds that the running etcd could not start again from its
// files. The scrub only causes a restart. The examination of the stopped volume then decides about
// the data, so a scrub that errs costs no data.
#pragma once

#include "core/model/state.hpp"

namespace quorate {

// The pause between two scrubs of files with this size.
Span scrub_period(const Policy& policy, Bytes files);

// With fewer than three replicas, the running etcd is what keeps the quorum, so it is left alone.
bool others_can_replace_own_member(const Facts& facts);

// A member that does not serve is not stopped for its damage: it may hold the last usable copy.
bool damage_needs_a_restart(const State& state);

}  // namespace quorate
