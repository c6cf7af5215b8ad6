// Finds the state before a deletion in a backup. This file reads the history of the keys;
// core/rules/backup/deletion.hpp decides where their deletion began.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/tail.hpp"
#include "adapters/base/result.hpp"
#include "adapters/object_store/object_store.hpp"

namespace quorate::backup {

// The keys whose deletion `moment` means, in the order in which they are tried. A name of unknown
// kind is a prefix if it ends with a slash; otherwise it is a key first, and a prefix second. For a
// Kubernetes namespace, its own key comes before its objects.
std::vector<KeySelection> deleted_keys(const Moment& moment);

// The last state before the last deletion that `moment` means began. A name is not taken as a
// prefix if the backup knows a key with that name. The point's note says what a person should know
// about the choice.
// `past_newest_first`: as find_past() returns it.
// `workplace`: a directory with room for one database; empty: the directory for temporary files.
// nullopt: there is no such deletion. Refused: an object is damaged or cannot be decrypted, or the
// backup does not show where the deletion began.
Result<std::optional<Point>> before_deletion(store::ObjectStore& store,
                                             const std::vector<Point>& past_newest_first,
                                             const Moment& moment,
                                             const std::filesystem::path& private_key,
                                             const std::filesystem::path& workplace);

// The refusal for a store in which `before_deletion` found nothing. `newest`: its newest state.
Failure no_deletion(const Moment& moment, const Point& newest);

}  // namespace quorate::backup
