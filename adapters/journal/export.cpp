#include "adapters/journal/export.hpp"

#include <unistd.h>

#include <charconv>
#include <fstream>
#include <functional>
#include <ostream>
#include <system_error>
#include <vector>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/rest_of.hpp"

namespace quorate::journal {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kTitle = "quorate-journal-export";
constexpr std::uint32_t kExportFormat = 1;
constexpr std::size_t kFlushAt = std::size_t{1} << 20;
constexpr std::uintmax_t kExportMax = std::uintmax_t{1} << 30;  // a journal is 64 MiB

// Collects small records, so that not each of them costs a call.
class Buffered final {
  public:
    explicit Buffered(FileWriter& file) : file_(file) {}

    Result<void> add(std::string_view bytes) {
        buffer_ += bytes;
        return buffer_.size() < kFlushAt ? Result<void>{} : flush();
    }
    Result<void> flush() {
        auto written = file_.write(buffer_);
        buffer_.clear();
        return written;
    }

  private:
    FileWriter& file_;
    std::string buffer_;
};

// The header is one line. The owner comes last, so it may contain anything but line breaks.
std::string one_line(std::string text) {
    for (char& c : text)
        if (c == '\n' || c == '\r') c = ' ';
    return text;
}

struct Header {
    std::uint64_t format = kExportFormat;
    std::uint64_t snapshot = 0;  // 1: the first frame is one
    std::uint64_t first = 0;     // records, both inclusive; first = last + 1 when there is none
    std::uint64_t last = 0;
    std::string owner;
};

std::string text_of(const Header& header) {
    return std::string(kTitle) + " format=" + std::to_string(header.format) +
           " snapshot=" + std::to_string(header.snapshot) +
           " first=" + std::to_string(header.first) + " last=" + std::to_string(header.last) +
           " owner=" + one_line(header.owner) + "\n";
}

// Takes " name=123" from the front.
bool take(std::string_view& line, std::string_view name, std::uint64_t& value) {
    const std::string prefix = " " + std::string(name) + "=";
    if (!line.starts_with(prefix)) return false;
    line.remove_prefix(prefix.size());
    const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), value);
    line.remove_prefix(static_cast<std::size_t>(end - line.data()));
    return error == std::errc{};
}

// nullopt: not an export. For a newer format, only the format is filled in.
std::optional<Header> parse_header(std::string_view line) {
    Header header;
    if (!line.starts_with(kTitle)) return std::nullopt;
    line.remove_prefix(kTitle.size());
    if (!take(line, "format", header.format)) return std::nullopt;
    if (header.format != kExportFormat) return header;
    if (!take(line, "snapshot", header.snapshot) || !take(line, "first", header.first) ||
        !take(line, "last", header.last) || !line.starts_with(" owner="))
        return std::nullopt;
    header.owner = line.substr(std::string_view(" owner=").size());
    return header;
}

// The snapshot before the records that `from` needs; none when they begin at number 1.
Result<std::optional<Snapshot>> base_of(const Source& source, EventSeq from) {
    const EventSeq start = std::max(from, source.first());
    if (start.value <= 1) return std::optional<Snapshot>{};
    return source.snapshot(EventSeq{start.value - 1});
}

using Add = std::function<Result<void>(std::string_view)>;

Result<void> add_records(const Source& source, const Header& header, wire::ChainValue chain,
                         const Add& add) {
    Result<void> written;
    EventSeq due{header.first};
    const auto visited = source.for_each(due, [&](EventSeq seq, std::string_view payload) {
        if (seq.value > header.last) return false;
        written = add(wire::frame(seq, chain, payload));
        chain = wire::chain_value(chain, seq, payload);
        due = EventSeq{seq.value + 1};
        return written.has_value();
    });
    if (!visited || !written) return visited ? written : visited;
    if (due.value != header.last + 1)
        return refused("record " + number(due) + " is no longer in the journal; try again",
                       source.owner());
    return {};
}

// Header, snapshot, records, in this order.
Result<void> export_as(const Source& source, EventSeq from, const Add& add) {
    const auto base = QUORATE_TRY(base_of(source, from));
    const std::optional<Snapshot>& snapshot = base;
    Header header;
    header.snapshot = snapshot ? 1 : 0;
    header.first = snapshot ? snapshot->at.value + 1 : 1;
    header.last = source.last().value;
    header.owner = source.owner();
    Result<void> written = add(text_of(header));
    if (written && snapshot)
        written = add(wire::frame(snapshot->at, snapshot->chain, snapshot->bytes));
    const wire::ChainValue chain = snapshot ? snapshot->chain : wire::kChainStart;
    return written ? add_records(source, header, chain, add) : written;
}

struct Slot {
    std::size_t at;
    std::size_t size;
};

class Exported final : public Source {
  public:
    Exported(std::string where, Header header)
        : where_(std::move(where)), header_(std::move(header)) {}

    const std::string& owner() const override { return header_.owner; }
    EventSeq first() const override { return EventSeq{header_.first}; }
    EventSeq last() const override { return EventSeq{header_.last}; }

    Result<std::optional<Snapshot>> snapshot(EventSeq not_after) const override {
        const bool there = snapshot_ && snapshot_->at <= not_after;
        return there ? snapshot_ : std::optional<Snapshot>{};
    }

    Result<void> for_each(EventSeq from, const Visit& visit) const override {
        const std::uint64_t start = std::max(from.value, header_.first);
        for (std::uint64_t seq = start; seq <= header_.last; ++seq) {
            const Slot& slot = slots_[static_cast<std::size_t>(seq - header_.first)];
            if (!visit(EventSeq{seq}, std::string_view(bytes_).substr(slot.at, slot.size)))
                return {};
        }
        return {};
    }

    // Verifies every frame and remembers where the payloads are.
    Result<void> load(std::string bytes) {
        bytes_ = std::move(bytes);
        wire::ChainReader reader{EventSeq{0}, wire::kChainStart};
        if (header_.snapshot != 0) {
            QUORATE_TRY(load_snapshot());
            reader = wire::ChainReader{snapshot_->at, snapshot_->chain};
        }
        for (std::uint64_t seq = header_.first; seq <= header_.last; ++seq)
            QUORATE_TRY(load_record(reader, EventSeq{seq}));
        if (at_ != bytes_.size())
            return refused("unexpected data after record " + number(last()), where_);
        return {};
    }

  private:
    // The next frame, or all the rest when its size cannot be read.
    std::string_view next_frame() {
        const std::string_view rest = std::string_view(bytes_).substr(at_);
        return rest.substr(0, wire::frame_size(rest).value_or(rest.size()));
    }

    std::unexpected<Failure> faulty(std::string_view what, const wire::FrameError& error) const {
        return refused(std::string(what) + " at byte " + std::to_string(at_) +
                           " after the header: " + error.what,
                       where_);
    }

    Result<void> load_snapshot() {
        const std::string_view bytes = next_frame();
        const auto frame = wire::unframe(bytes);
        if (const auto* error = std::get_if<wire::FrameError>(&frame))
            return faulty("snapshot", *error);
        const auto& found = std::get<wire::Unframed>(frame);
        snapshot_ = Snapshot{found.seq, found.previous, std::string(found.payload)};
        at_ += bytes.size();
        return {};
    }

    Result<void> load_record(wire::ChainReader& reader, EventSeq seq) {
        const std::string_view bytes = next_frame();
        const auto frame = reader.next(bytes);
        if (const auto* error = std::get_if<wire::FrameError>(&frame))
            return faulty("record " + number(seq), *error);
        at_ += bytes.size();
        const std::size_t size = std::get<wire::Unframed>(frame).payload.size();
        slots_.push_back(Slot{at_ - size, size});
        return {};
    }

    std::string where_;
    Header header_;
    std::string bytes_;
    std::size_t at_ = 0;
    std::vector<Slot> slots_;
    std::optional<Snapshot> snapshot_;
};

}  // namespace

Result<void> export_to_file(const Source& source, const fs::path& file, EventSeq from) {
    // Each process writes a file of its own first, so two exports to one file do not mix.
    const auto writer = QUORATE_TRY(
        FileWriter::create(file, file.string() + ".part-" + std::to_string(::getpid())));
    Buffered buffered(*writer);
    Result<void> written =
        export_as(source, from, [&](std::string_view bytes) { return buffered.add(bytes); });
    if (written) written = buffered.flush();
    return written ? writer->finish() : written;
}

Result<void> export_to_stream(const Source& source, std::ostream& stream, EventSeq from) {
    QUORATE_TRY(export_as(source, from, [&](std::string_view bytes) -> Result<void> {
        stream.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
        if (!stream) return unavailable("cannot write: the reader closed the stream", "the stream");
        return {};
    }));
    if (!stream.flush())
        return unavailable("cannot write: the reader closed the stream", "the stream");
    return {};
}

Result<std::unique_ptr<Source>> open_exported(const fs::path& file) {
    std::error_code error;
    const auto size = fs::file_size(file, error);
    if (error) return unavailable("cannot read: " + error.message(), file.string());
    if (size > kExportMax) return refused("too large for an exported journal", file.string());
    std::ifstream in(file, std::ios::binary);
    std::string line;
    std::getline(in, line);
    const auto header = parse_header(line);
    if (!header) return refused("not an exported journal", file.string());
    if (header->format != kExportFormat)
        return refused("exported in format " + std::to_string(header->format) +
                           ", but this binary supports format " + std::to_string(kExportFormat),
                       file.string());
    auto exported = std::make_unique<Exported>(file.string(), *header);
    auto loaded = exported->load(rest_of(in));
    if (!loaded) return std::unexpected<Failure>(loaded.error());
    return exported;
}

}  // namespace quorate::journal
