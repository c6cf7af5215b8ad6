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
#include "adapters/pki/signing_key.hpp"

namespace quorate::kube {

Resource backup_key_secret_of(const Names& names);
std::string signing_key_in(const Json& secret);  // as PEM; empty: it has none
Json data_of(const pki::SigningKey& key);

// What an agent does if neither it nor the Secret has a key. Other agents may still have one.
enum class MissingKey { leave, generate };

// Makes `file` hold the key of the Secret. An empty Secret gets the key of `file`.
// Without an answer of the API server, an existing file is enough.
Result<void> ensure_backup_key(const Client& client, const Names& names,
                               const std::filesystem::path& file, MissingKey missing, Span deadline,
                               ObjectCache* cache = nullptr);

// The decoded data of a Secret in the namespace. Refused: there is none.
Result<std::map<std::string, std::string>> read_secret(ObjectCache& cache, const Names& names,
                                                       const std::string& name, Span deadline);

}  // namespace quorate::kube
