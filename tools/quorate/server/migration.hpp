// The process that carries out a request of `migrate apply` or `migrate abort`. The server, or the
// first process of a pod, starts it as `quorate migrate run` while there is a request, also after a
// kill. Between requests the same process watches the old store (source_watch.hpp).
#pragma once

#include "adapters/machine/layout.hpp"
#include "adapters/seed/staged_source.hpp"
#include "tools/quorate/remote/member.hpp"

namespace quorate::cli {

// Saves the result for the commands that watch, and deletes the request. SIGTERM, SIGINT and a
// newer request end it after the current task, with the source open. On a server a signal leaves
// the request, since that server stops at each shutdown. Fails only if the request cannot be read
// or deleted.
Result<void> serve_migration_request(const machine::Layout& layout);

// The replica that gets the copy: the one that this server runs, or replica 0 in pods.
Ordinal migration_replica(const machine::Layout& layout);
Result<agent::Seed> migration_seed(const machine::Layout& layout);

// Refused: the cluster holds keys, which a migration would replace.
Result<void> must_be_empty(const machine::Layout& layout, const ServingMember& member);

}  // namespace quorate::cli
