// Reads a member's changes through watches of all keys (docs/etcd-facts.md#large-revisions).
#pragma once

#include "adapters/etcd/client.hpp"
#include "adapters/etcd/link.hpp"

namespace quorate::etcd {

// As Client::changes() and Client::changes_after().
Answer<std::vector<Change>> read_changes(Link& link, Revision from, Span during);
Answer<NextChanges> read_changes_after(Link& link, Revision known, Span during);
Answer<NextChanges> read_changes_in_batches(Link& link, Revision known, Span during, Span pause);

}  // namespace quorate::etcd
