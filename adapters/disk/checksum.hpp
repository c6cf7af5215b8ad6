// The two checksums of etcd's files: CRC-32C (WAL records, .snap files; also our identity file) and
// FNV-1a 64 (meta pages of bbolt).
#pragma once

#include <cstdint>
#include <string_view>

#include "core/wire/crc32c.hpp"

namespace quorate::disk {

// The checksum of two texts, one behind the other, from the checksum of each. `size`: of the
// second.
std::uint32_t crc32c_of_both(std::uint32_t first, std::uint32_t second, std::uint64_t size);

std::uint64_t fnv1a64(std::string_view bytes);

}  // namespace quorate::disk
