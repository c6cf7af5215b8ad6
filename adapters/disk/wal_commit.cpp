#include "adapters/disk/wal_commit.hpp"

#include <cerrno>
#include <cstdint>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/disk/wal.hpp"

namespace quorate::disk {
namespace fs = std::filesystem;
namespace {

// Fields of protobuf messages.
constexpr char varint_type = 0;
constexpr char delimited_type = 2;

// Types of records.
constexpr std::uint64_t entry_record = 2;
constexpr std::uint64_t hard_state_record = 3;

std::string varint(std::uint64_t value) {
    std::string bytes;
    for (; value >= 0x80; value >>= 7)
        bytes += static_cast<char>(value | 0x80);
    return bytes + static_cast<char>(value);
}

// The length and the padding to a multiple of eight bytes, then the record (encoder.go
// encodeFrameSize).
std::string framed(const std::string& record) {
    const std::uint64_t padding = (8 - record.size() % 8) % 8;
    std::uint64_t length = record.size();
    if (padding != 0) length |= (0x80 | padding) << 56;
    std::string bytes;
    for (int i = 0; i < 8; ++i)
        bytes += static_cast<char>(length >> (8 * i));
    return bytes + record + std::string(padding, '\0');
}

}  // namespace

// `crc`: of all records before; it then includes this one.
std::string next_record(std::uint64_t type, const std::string& data, std::uint32_t& crc) {
    crc = wire::crc32c(data, crc);
    return framed(proto_field(1, type) + proto_field(2, crc) + proto_field(3, data));
}

std::string proto_field(char number, std::uint64_t value) {
    return static_cast<char>(number << 3 | varint_type) + varint(value);
}

std::string proto_field(char number, std::string_view bytes) {
    return static_cast<char>(number << 3 | delimited_type) + varint(bytes.size()) +
           std::string(bytes);
}

Result<LogIndex> commit_requests(const fs::path& directory,
                                 const std::vector<std::string>& requests) {
    const auto facts = QUORATE_TRY(read_wal(directory));
    LogIndex last = facts.last.index;
    if (requests.empty() && last <= facts.commit) return last;
    const fs::path segment = directory / facts.end.segment;
    std::error_code error;
    fs::resize_file(segment, facts.end.offset, error);
    if (error) return failed("truncate", error.value(), segment);
    std::ofstream file(segment, std::ios::binary | std::ios::app);
    std::uint32_t crc = facts.end.crc;
    for (const std::string& request : requests)
        file << next_record(entry_record,
                            proto_field(2, facts.last.term.value) + proto_field(3, ++last.value) +
                                proto_field(4, request),
                            crc);
    file << next_record(hard_state_record,
                        proto_field(1, facts.term.value) + proto_field(2, facts.vote.value) +
                            proto_field(3, last.value),
                        crc);
    if (!file.flush()) return failed("write", errno, segment);
    return last;
}

Result<void> commit_whole_log(const fs::path& directory) {
    const auto last = commit_requests(directory, {});
    return last ? Result<void>() : std::unexpected(last.error());
}

}  // namespace quorate::disk
