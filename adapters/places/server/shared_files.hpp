// The files that all servers of a cluster have in common: its settings and their generations, its
// CA, name and token, the settings, credentials and signing key of its backup, and the claim of a
// migration.
//
// They are part of the state that the servers agree on, and each server keeps a copy in its
// directory. Code that changes them gets a temporary directory with the newest ones, and its result
// is written by compare-and-swap.
#pragma once

#include <string>

#include "adapters/machine/layout.hpp"
#include "core/consensus/protocol.hpp"

namespace quorate::servers {

// Refused: together they are too large.
Result<consensus::SharedFiles> collect_shared_files(const machine::Layout& layout);

// Makes the directory hold exactly these shared files, and writes only those that differ.
// `own_etcd`: for settings that name no etcd, or none that this machine has; empty: they stay.
Result<void> copy_shared_files(const consensus::SharedFiles& files, const machine::Layout& layout,
                               const std::string& own_etcd);

// The shared files, the desired replicas and the record. The last copy is not synced, so it counts
// only after a call in this life of the machine. `before`: what was copied last; null: nothing.
Result<void> copy_shared_state(const consensus::SharedState& state,
                               const consensus::SharedState* before, const machine::Layout& layout,
                               const std::string& own_etcd);

// Has the servers make a change, as ask_change() does.
using AskChange = std::function<Result<consensus::ChangeReply>(consensus::Change)>;
// Through the server of this directory, whose copies are current when a call returns.
AskChange through_server(const machine::Layout& layout);
// The state after the change, as state_after() returns it.
Result<consensus::SharedState> make_change(const AskChange& ask, consensus::Change change);

// Unavailable: the server does not run, or has no majority.
Result<void> change_shared_files(const machine::Layout& layout, const machine::FileChange& change,
                                 const AskChange& ask);
inline Result<void> change_shared_files(const machine::Layout& layout,
                                        const machine::FileChange& change) {
    return change_shared_files(layout, change, through_server(layout));
}

}  // namespace quorate::servers
