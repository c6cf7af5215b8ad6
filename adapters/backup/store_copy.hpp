// Copies snapshots and their changes from one store to another, byte for byte and under the same
// names, because signatures cover both. It needs no private key, and deletes or replaces nothing.
//
// It may be killed at any point, and a repetition copies only what is missing. A new snapshot gets
// its manifest last, so the target shows it only with all of its objects. One that the target
// shows already gets its changes in their order, so it never has a gap that the source lacks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "adapters/object_store/object_store.hpp"

namespace quorate::backup {

inline constexpr std::size_t objects_copied_at_once = 8;  // each may buffer one part of an upload
// A running backup replaces small files of changes by merged ones, and prunes snapshots. After an
// object has vanished, the copy goes on from a new listing.
inline constexpr int copy_listings_max = 10;

struct CopyRequest {
    std::vector<std::string> names = {};  // of snapshots; none: all
    bool takes_plain = true;              // whether the target may get what is not encrypted
};

struct CopiedSnapshot {
    std::string name;
    std::uint64_t objects = 0;  // that this call has copied
    std::uint64_t bytes = 0;
};

struct CopyResult {
    std::vector<CopiedSnapshot> snapshots;  // that both stores have now, by name
    // Objects that are damaged or cannot be read, or that the target has with another size. A
    // snapshot is copied without such changes, and not at all without its data.
    std::vector<Failure> left_out;
};

// Fails before anything is written with the cause `input` if a name is no snapshot, and with
// `needs_consent` if a snapshot is plain and may not be. Several threads upload to `to` at once.
Result<CopyResult> copy_store(store::ObjectStore& from, store::ObjectStore& to,
                              const CopyRequest& request = {});

}  // namespace quorate::backup
