// How `quorate up` changes the list of servers, where one process owns the directories of all of
// them. Server K has the name "K" and replica K.
#pragma once

#include <cstdint>
#include <optional>

#include "core/consensus/change.hpp"

namespace quorate::consensus {

// The servers that have a directory, by replica. Id 0: the directory cannot be read.
using ServersOnDisk = SmallMap<Ordinal, ServerId>;

// The next change towards `replicas` desired servers that each have their directory; nullopt: none
// is possible now. A server that it admits gets `new_id`. No server is admitted in place of one
// that has a directory. `replicas` is at least 1.
std::optional<Change> next_scaling_change(const SharedState& state, std::uint32_t replicas,
                                          const ServersOnDisk& on_disk, ServerId new_id);

}  // namespace quorate::consensus
