#include "adapters/journal/server_journal.hpp"

#include <string_view>
#include <variant>

#include "adapters/base/files.hpp"
#include "core/wire/frame.hpp"
#include "core/wire/server.hpp"

namespace quorate::journal {
namespace {

// An entry with five servers has about 3 KiB, and a start with its stop makes three entries.
constexpr std::size_t server_journal_size_max = 256 << 10;

struct ServerFrames {
    std::vector<std::string_view> payloads;
    std::vector<std::size_t> sizes;  // of the whole frames
    std::size_t end = 0;             // of the last frame that is intact
    wire::ChainReader reader;
};

ServerFrames server_frames_in(std::string_view bytes) {
    ServerFrames frames;
    while (frames.end < bytes.size()) {
        const std::string_view rest = bytes.substr(frames.end);
        const std::string_view framed =
            rest.substr(0, wire::frame_size(rest).value_or(rest.size()));
        const auto read = frames.reader.next(framed);
        const auto* intact = std::get_if<wire::Unframed>(&read);
        if (intact == nullptr) break;
        frames.payloads.push_back(intact->payload);
        frames.sizes.push_back(framed.size());
        frames.end += framed.size();
    }
    return frames;
}

}  // namespace

std::filesystem::path server_journal_in(const std::filesystem::path& folder) {
    return folder / "server.journal";
}

Result<ServerJournal> read_server_journal(const std::filesystem::path& file) {
    const std::string bytes = QUORATE_TRY(read_file(file)).value_or("");
    const ServerFrames frames = server_frames_in(bytes);
    ServerJournal journal;
    if (const auto& error = frames.reader.error()) journal.unreadable = error->what;
    for (const std::string_view payload : frames.payloads)
        if (auto entry = wire::decode_server_entry(payload))
            journal.entries.push_back(std::move(*entry));
        else
            journal.unreadable = "an entry is of a newer release";
    return journal;
}

Result<void> append_server_entry(const std::filesystem::path& file,
                                 const server::JournalEntry& entry) {
    const std::string bytes = QUORATE_TRY(read_file(file)).value_or("");
    const ServerFrames frames = server_frames_in(bytes);
    if (frames.end < bytes.size()) QUORATE_TRY(replace_file(file.string() + ".damaged", bytes));
    const std::string added =
        wire::frame(EventSeq{frames.reader.last().value_or(EventSeq{}).value + 1},
                    frames.reader.chain().value_or(wire::kChainStart), wire::encode(entry));
    std::size_t begin = 0;
    for (const std::size_t size : frames.sizes)
        if (frames.end - begin + added.size() > server_journal_size_max) begin += size;
    return replace_file(file, bytes.substr(begin, frames.end - begin) + added);
}

}  // namespace quorate::journal
