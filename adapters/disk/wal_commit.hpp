// Appends to a copy of a write-ahead log, so that etcd applies all its entries at the next start
// (docs/etcd-facts.md#forced-new-cluster).
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::disk {

// Appends a HardState whose commit index is that of the last entry, and cuts off a torn tail first.
// Changes nothing when all entries are committed. For a copy of a WAL that no etcd uses: the change
// is not synced, and a crash can leave half a record.
Result<void> commit_whole_log(const std::filesystem::path& directory);

// The same after it has appended an entry for each of these requests, in the term of the last one.
// Returns the index of the log's last entry.
Result<LogIndex> commit_requests(const std::filesystem::path& directory,
                                 const std::vector<std::string>& requests);

std::string next_record(std::uint64_t type, const std::string& data, std::uint32_t& crc);

// One field of a protobuf message, such as a request. `number`: 1 to 15.
std::string proto_field(char number, std::uint64_t value);
std::string proto_field(char number, std::string_view bytes);

}  // namespace quorate::disk
