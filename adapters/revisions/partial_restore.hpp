// Reads some keys from a snapshot and writes them into a running cluster, as
// core/rules/backup/partial_restore.hpp decides. Each write and each deletion is a
// compare-and-swap, so no client's write is lost, and a restore that was interrupted can be
// repeated.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>

#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "core/rules/backup/partial_restore.hpp"

namespace quorate::revisions {

// The selected keys and values are held in memory, and so are their current values.
inline constexpr std::size_t selected_bytes_max = std::size_t{512} << 20;

// `db`: a plain snapshot, with these roots. Refused: it is damaged, or the selection exceeds
// `selected_bytes_max`.
Result<SavedKeys> read_saved_keys(const std::filesystem::path& db,
                                  const std::function<bool(std::string_view key)>& is_selected,
                                  KubeRoots roots);

// `exact_prefix`: as in PartialRestoreOptions; it ends with a slash. Unavailable: the member does
// not answer. Refused: it does not let this client read the keys, or they exceed
// `selected_bytes_max`.
Result<CurrentKeys> read_current_keys(etcd::Client& member, const SavedKeys& saved,
                                      const std::string& exact_prefix);

// Plans and writes, and plans again whenever a client was quicker. Returns what became of each key.
// An exact restore ends only when a further read finds nothing to change.
// If the result names a blocking namespace, the restore has stopped there. After a failure, some of
// the keys may have been written.
Result<PartialRestorePlan> restore_keys(etcd::Client& member, const SavedKeys& saved,
                                        PartialRestoreOptions options);

}  // namespace quorate::revisions
