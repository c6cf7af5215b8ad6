// The checks of the claims (core/rules/claims.hpp) that only a server can make.
#pragma once

#include "adapters/config/owners_etcd.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/ports/checks.hpp"

namespace quorate::servers {

// For an adopted member, before its agent starts: what settings_check() compares the files with.
Result<void> note_start_of_unit(const machine::Layout& layout, const agent::OwnersEtcd& etcd);

// The files that the server reads when it starts, and whether systemd starts it after a boot.
PlaceCheck settings_check(const machine::Layout& layout);

// Whether each server that keeps the record answers, and takes a new connection.
CheckOutcome check_doors(const machine::Layout& layout);

}  // namespace quorate::servers
