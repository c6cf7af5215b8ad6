// `server install` with --bind or --advertise on a machine that is a server already. etcd takes its
// addresses only when it starts, so the command asks the agents for a planned restart.
#pragma once

#include "adapters/machine/layout.hpp"
#include "adapters/server/peers/local_files.hpp"

namespace quorate::cli {

// Before anything changes. Refused: `given` needs a restart that the cluster cannot afford now.
Result<void> check_addresses_can_change(const machine::Layout& layout,
                                        const servers::ServerOptions& given);

// Whether an etcd runs with other addresses than the files of its server say.
bool etcd_has_former_addresses(const machine::Layout& layout);

// Returns once no etcd runs with former addresses.
Result<void> restart_at_new_addresses(const machine::Layout& layout, Span timeout);

}  // namespace quorate::cli
