#include "adapters/questions/downloads.hpp"

#include <algorithm>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/transfer.hpp"

namespace quorate::questions {
namespace {

// Journals are limited by a setting, whose default is 64 MiB.
constexpr std::size_t journal_size_max = std::size_t{1} << 30;

class AskedJournal final : public journal::Source {
  public:
    AskedJournal(Line& line, JournalExtent extent) : line_(line), extent_(std::move(extent)) {}

    const std::string& owner() const override { return extent_.owner; }
    EventSeq first() const override { return extent_.first; }
    EventSeq last() const override { return extent_.last; }

    Result<std::optional<journal::Snapshot>> snapshot(EventSeq not_after) const override {
        const bool fits = extent_.snapshot && extent_.snapshot->at <= not_after;
        return fits ? extent_.snapshot : std::optional<journal::Snapshot>();
    }

    Result<void> for_each(EventSeq from, const journal::Visit& visit) const override {
        std::size_t size = 0;
        for (EventSeq next = std::max(from, first()); next <= last();) {
            const auto records = QUORATE_TRY(ask(line_, JournalRecords{next}));
            if (records.empty())
                return failure_of(FailureCause::journal,
                                  "record " + journal::number(next) + " is missing", owner());
            for (const Binary& record : records) {
                size += sizeof record + record.bytes.size();
                if (size > journal_size_max)
                    return failure_of(FailureCause::too_large, "is too large for a journal",
                                      owner());
                if (next > last() || !visit(next, record.bytes)) return {};
                ++next.value;
            }
        }
        return {};
    }

  private:
    Line& line_;
    const JournalExtent extent_;
};

}  // namespace

Result<std::unique_ptr<journal::Source>> open_journal(Line& line, const Journal& asked) {
    JournalExtent extent = QUORATE_TRY(ask(line, asked));
    return std::make_unique<AskedJournal>(line, std::move(extent));
}

Result<void> download(Line& line, const Salvaged& asked, const std::filesystem::path& to) {
    const Bytes size = QUORATE_TRY(ask(line, asked));
    QUORATE_TRY(check_room(to, size.value));
    const auto file = QUORATE_TRY(FileWriter::create(to, to.string() + ".part"));
    for (Transfer transfer("copying the snapshot"); transfer.done() < size.value;) {
        const Binary piece = QUORATE_TRY(ask(line, SalvagedBytes{Bytes{transfer.done()}}));
        if (piece.bytes.empty()) return unavailable("the snapshot ends early; try again", "");
        QUORATE_TRY(file->write(piece.bytes));
        transfer.add(piece.bytes.size(), size.value);
    }
    return file->finish_unsynced();
}

}  // namespace quorate::questions
