// Reads and writes the SharedConfig (adapters/server/setup/shared_config.hpp) in the state that
// the servers agree on, and copies that state to the directory of a server.
#pragma once

#include <string>

#include "adapters/server/setup/shared_config.hpp"
#include "core/consensus/protocol.hpp"

namespace quorate::servers {

// Refused: together they are too large.
Result<consensus::SharedFiles> shared_files_of(const machine::SharedTexts& texts);

// The SharedConfig, the desired replicas and the record. The last copy is not synced, so it counts
// only after a call in this life of the machine. `before`: what was copied last; null: nothing.
// `own_etcd`: as in machine::copy_texts().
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
Result<void> change_shared_config(const AskChange& ask, const machine::ConfigChange& change);

// What a server adds to the shared files by itself: its names of --tls-san, so that every
// certificate and the backup have them, and the identity to an encrypted backup that was set up
// before that was the default. nullopt: nothing is missing.
Result<std::optional<consensus::WriteFiles>> completed_files(
    const consensus::SharedState& state, const std::vector<std::string>& tls_names);

// Makes the change LockOut (core/consensus/lock_out.hpp). `restarts`: its first rollout.
Result<void> begin_lock_out(const AskChange& ask, const std::vector<consensus::ServerId>& untrusted,
                            const Operation& restarts);

}  // namespace quorate::servers
