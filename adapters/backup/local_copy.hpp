// How a replica copies the local backup from another one. It asks for the other's chains, for the
// files of a chain, and for their bytes. A request is JSON, and so is each answer but the bytes.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "adapters/backup/local_store.hpp"

namespace quorate::backup {

// `written`: the chain that this replica's backup program adds to; empty: none runs here. Refused:
// the request is of another cluster, or names what this store lacks.
Result<std::string> answer_local_request(LocalStore& store, const Lineage& lineage,
                                         const std::string& written, std::string_view request);

using AskReplica = std::function<Result<std::string>(std::string request)>;

// Takes what the rules of the core want of the other replica's copy, the newest chain first.
// `writes`: the backup program of this replica runs.
Result<void> copy_local_backup(const AskReplica& ask, LocalStore& store, const Lineage& lineage,
                               bool writes);

}  // namespace quorate::backup
