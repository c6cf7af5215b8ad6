// Finds the state before a deletion in a backup. This file reads the history of the keys;
// core/rules/deletion.hpp decides where their deletion began.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/revisions/tail.hpp"
#include "adapters/store/object_store.hpp"

namespace quorate::revisions {

// The last state before the last deletion of `key` began. `key` is taken as a prefix if it ends
// with a slash, or if the backup knows no key of exactly this name. The point's note says what a
// person should know about the choice.
// `past_newest_first`: the stretches of one cluster's past. Each is a snapshot with its changes up
// to `Point::revision`; later changes in its pieces are ignored.
// `workplace`: a directory with room for one database; empty: the directory for temporary files.
// nullopt: there is no such deletion. Refused: an object is damaged or cannot be decrypted, or the
// backup does not show where the deletion began.
Result<std::optional<Point>> before_deletion(store::ObjectStore& store,
                                             const std::vector<Point>& past_newest_first,
                                             const std::string& key,
                                             const std::filesystem::path& private_key,
                                             const std::filesystem::path& workplace);

// The refusal for a store in which `before_deletion` found nothing. `newest`: its newest state.
Failure no_deletion(const std::string& key, const Point& newest);

}  // namespace quorate::revisions
