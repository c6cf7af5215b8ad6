// The Secrets that a backup needs. Agents read them through the API instead of mounting them:
// naming a Secret then restarts no pod, and a missing one stops the backup and not etcd.
//
//     secrets NAME-backup-key    data."backup-signing.key": the same for all replicas
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "adapters/kube/client.hpp"
#include "adapters/kube/object_cache.hpp"
#include "adapters/kube/store.hpp"

namespace quorate::kube {

// What an agent does if it has no key and the Secret is missing. Other agents may still have one.
enum class MissingKey { leave, generate };

// Makes `file` hold the key of the Secret. A deleted Secret comes back with the key of `file`.
// Without an answer of the API server, an existing file is enough.
Result<void> ensure_backup_key(const Client& client, const Names& names,
                               const std::filesystem::path& file, MissingKey missing, Span deadline,
                               ObjectCache* cache = nullptr);

// The decoded data of a Secret in the namespace. Refused: there is none.
Result<std::map<std::string, std::string>> read_secret(ObjectCache& cache, const Names& names,
                                                       const std::string& name, Span deadline);

}  // namespace quorate::kube
