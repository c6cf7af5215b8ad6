// --datastore-endpoint of a server: carries out core/rules/former_store.hpp. Only the command line
// names the store, so root's rights may be used for it.
#pragma once

#include <string>

#include "tools/quorate/server/start.hpp"

namespace quorate::cli {

// Refused: the process is root, and a directory or link on the way to the store belongs to another
// user than root and the caller of sudo.
Result<void> check_root_may_write(const std::string& place);

// Call it before and after the machine becomes a server. Fails with what forbids that.
Result<void> settle_former_store(const ServerArguments& arguments, const machine::Layout& layout);

// For a founding without --etcd: the bundled release of the same minor as the old etcd, which may
// not read the snapshots of a later one on the way back. Otherwise what --etcd says.
Result<std::string> etcd_for_former_store(const ServerArguments& arguments,
                                          const machine::Layout& layout);

// Closes the store, and makes it the first data of the directory that is being filled.
Result<void> stage_former_store(const ServerArguments& arguments, const machine::Layout& filled);

bool began_with_former_store(const ServerArguments& arguments, const machine::Layout& layout);
// What the machines of the other members add to their command; empty: the store is no etcd.
Result<std::string> options_for_other_members(const ServerArguments& arguments);

// Refused: the command does not name a store of k3s on this machine that it cannot ignore.
Result<void> check_no_store_is_overlooked(const ServerArguments& arguments,
                                          const machine::Layout& layout);

}  // namespace quorate::cli
