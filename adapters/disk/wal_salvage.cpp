#include "adapters/disk/wal_salvage.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string_view>

#include "adapters/disk/bytes.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/disk/wal.hpp"

namespace quorate::disk {
namespace fs = std::filesystem;
namespace {

constexpr std::size_t frame_alignment = 8;  // also the size of a frame's length
constexpr std::size_t disk_block = 4096;
// etcd begins a new segment after 64 MB, at the end of a batch of entries. With a raised
// --max-request-bytes, one entry can have 2 GiB.
constexpr std::uint64_t segment_bytes_max = std::uint64_t{4} << 30;
// The checksum does not cover a record's type. A hard state that is taken for an entry has a
// member ID where the term should be.
constexpr std::uint64_t term_max = std::uint64_t{1} << 40;

// The numbers of walpb (docs/etcd-facts.md#log-file).
enum class FrameKind : std::uint8_t { metadata = 1, entry, hard_state, crc, snapshot };

struct FoundFrame {
    FrameKind kind;
    std::uint32_t crc;
    std::string_view data;
    std::size_t size;  // with length and padding
};

// nullopt: no frame as etcd writes it begins here. Takes constant time, because it is tried at each
// offset of a damaged area.
std::optional<FoundFrame> frame_at(std::string_view bytes) {
    const std::uint64_t length = load_le64(bytes);
    const std::uint64_t size = length & 0x00FF'FFFF'FFFF'FFFF;
    const std::uint64_t padding = (frame_alignment - size % frame_alignment) % frame_alignment;
    if (length >> 56 != (padding == 0 ? 0 : 0x80 | padding)) return std::nullopt;
    if (size > bytes.size() - frame_alignment) return std::nullopt;
    ProtoReader reader(bytes.substr(frame_alignment, size));
    ProtoField type;
    ProtoField crc;
    ProtoField data;
    if (!reader.next(type) || type.number != 1 || type.value < 1 || type.value > 5)
        return std::nullopt;
    if (!reader.next(crc) || crc.number != 2) return std::nullopt;
    if (reader.next(data) && data.number != 3) return std::nullopt;
    if (ProtoField more; reader.next(more) || reader.malformed()) return std::nullopt;
    return FoundFrame{static_cast<FrameKind>(type.value), static_cast<std::uint32_t>(crc.value),
                      data.bytes, frame_alignment + size + padding};
}

// Fields 1 to 4, which are all that the messages of a log need here.
std::array<ProtoField, 5> first_fields(std::string_view message) {
    std::array<ProtoField, 5> fields{};
    ProtoReader reader(message);
    for (ProtoField field; reader.next(field);)
        if (field.number < fields.size()) fields[field.number] = field;
    return fields;
}

// Follows the sound records in the order in which they were written.
class LogSalvager {
  public:
    explicit LogSalvager(LogIndex after) : after_(after) { log_.committed = after; }

    void see(const FoundFrame& frame) {
        const bool is_sound = frame.crc == wire::crc32c(frame.data, crc_);
        // The next record is verified from the checksum that this one has stored. So one sound
        // record is lost after damage that has taken a stored checksum.
        crc_ = frame.crc;
        if (!is_sound) {
            is_interrupted_ = true;
            return;
        }
        const auto fields = first_fields(frame.data);
        switch (frame.kind) {
            case FrameKind::metadata:
                log_.member_id.value = fields[1].value;
                log_.cluster_id.value = fields[2].value;
                return;
            case FrameKind::entry:
                return see_entry({Term{fields[2].value}, LogIndex{fields[3].value}},
                                 fields[1].value == 0 ? fields[4].bytes : std::string_view());
            case FrameKind::hard_state:
                return see_commit(LogIndex{fields[3].value});
            case FrameKind::snapshot:
                return see_snapshot({Term{fields[2].value}, LogIndex{fields[1].value}});
            case FrameKind::crc:
                return;
        }
    }

    SalvagedLog finish() && {
        log_.begins_empty = after_ == LogIndex{} && was_founded_empty_ && !log_.entries.empty();
        return std::move(log_);
    }

  private:
    LogIndex end() const { return LogIndex{after_.value + log_.entries.size()}; }
    Term term_at(std::uint64_t index) const {
        return log_.entries[index - after_.value - 1].position.term;
    }
    void keep_up_to(std::uint64_t index) {
        if (index >= end().value) return;
        log_.entries.resize(std::max(index, after_.value) - after_.value);
        log_.committed = std::min(log_.committed, end());
    }

    void see_entry(LogPosition position, std::string_view request) {
        if (position.index == LogIndex{} || position.term == Term{} ||
            position.term.value > term_max) {
            is_interrupted_ = true;
            return;
        }
        // The founders' entries have term 1. A log that was made by a restore has a snapshot there.
        if (log_.last.term.value == 1 && position.term.value > 1)
            was_founded_empty_ = !is_interrupted_ && !was_restored_;
        log_.last = position;
        const std::uint64_t before = position.index.value - 1;
        keep_up_to(before);  // an entry replaces those at and after its index
        if (position.index <= after_) return;
        // In the damaged part a new leader may have replaced the entries that were not committed.
        is_interrupted_ =
            before > end().value ||
            (is_interrupted_ && before > log_.committed.value && term_at(before) != position.term);
        if (!is_interrupted_) log_.entries.push_back({position, std::string(request)});
    }

    void see_commit(LogIndex commit) {
        log_.commit = std::max(log_.commit, commit);
        if (!is_interrupted_ && commit <= end()) log_.committed = std::max(log_.committed, commit);
    }

    void see_snapshot(LogPosition position) {
        if (position.index == LogIndex{}) return;
        was_restored_ = was_restored_ || position.term.value == 1;
        log_.commit = std::max(log_.commit, position.index);
        log_.last = std::max(log_.last, position);
        // A snapshot from a later leader replaces the log.
        if (!log_.entries.empty() && position.index <= end() &&
            log_.entries.back().position.term < position.term)
            keep_up_to(log_.committed.value);
    }

    const LogIndex after_;
    SalvagedLog log_;
    std::uint32_t crc_ = 0;
    bool is_interrupted_ = false;  // records were lost since the last entry that was taken
    bool was_restored_ = false;
    bool was_founded_empty_ = false;
};

// With zeros in place of the blocks that cannot be read.
std::string readable_bytes(const File& file) {
    std::string bytes(std::min(file.size(), segment_bytes_max), '\0');
    if (file.read_at(0, bytes)) return bytes;
    for (std::size_t at = 0; at < bytes.size(); at += disk_block) {
        const auto block = std::span(bytes).subspan(at, std::min(disk_block, bytes.size() - at));
        if (!file.read_at(at, block)) std::ranges::fill(block, '\0');
    }
    return bytes;
}

// Bytes that are no frame are skipped. If a record was among them, the next checksum shows that.
void scan_segment(std::string_view bytes, LogSalvager& salvager) {
    const std::string zeros(disk_block, '\0');  // most of the last segment
    while (bytes.size() >= frame_alignment) {
        std::size_t size = frame_alignment;
        if (const auto frame = frame_at(bytes)) {
            salvager.see(*frame);
            size = frame->size;
        } else if (bytes.starts_with(zeros)) {
            size = disk_block;
        }
        bytes.remove_prefix(std::min(size, bytes.size()));
    }
}

}  // namespace

Result<SalvagedLog> salvage_log(const fs::path& directory, LogIndex after) {
    return guarded(directory, [&]() -> Result<SalvagedLog> {
        const auto names = wal_segments(directory);
        if (!names && names.error().kind != FailureKind::refused)
            return std::unexpected(names.error());
        LogSalvager salvager(after);
        for (const std::string& name : names.value_or(std::vector<std::string>())) {
            const auto file = File::open(directory / name);
            if (!file && file.error().kind != FailureKind::refused)
                return std::unexpected(file.error());
            if (file) scan_segment(readable_bytes(*file), salvager);
        }
        return std::move(salvager).finish();
    });
}

}  // namespace quorate::disk
