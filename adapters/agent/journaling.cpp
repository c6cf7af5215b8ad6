#include "adapters/agent/journaling.hpp"

#include <optional>
#include <utility>
#include <vector>

#include "adapters/base/reserve.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/formats/journal_state.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/digest.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "core/wire/state.hpp"
#include "replay/resume.hpp"

namespace quorate::agent {
namespace {

constexpr Span deletion_takes = seconds(1);
constexpr Span reopening_pause = minutes(1);
// RocksDB allocates about 6 MiB ahead, and writes a table when it opens.
constexpr std::uint64_t journal_needs = 8 << 20;

// The records after the newest snapshot, and then those of the overflow.
class JournalEnd final : public replay::Source {
  public:
    JournalEnd(const journal::Source* journal, std::optional<replay::Snapshot> newest,
               std::span<const journal::Record> later)
        : journal_(journal), newest_(std::move(newest)), later_(later) {}

    const std::optional<replay::Snapshot>& snapshot() const override { return newest_; }
    std::string for_each(const Visit& visit) const override {
        const auto counted = [&](EventSeq seq, std::string_view payload) {
            visit(seq, payload);
            bytes += payload.size();
            return true;
        };
        if (journal_ != nullptr)
            read = journal_->for_each(EventSeq{newest_ ? newest_->at.value + 1 : 1}, counted);
        if (!read) return read.error().what;
        for (const journal::Record& record : later_)
            counted(record.seq, record.bytes);
        return "";
    }

    mutable Result<void> read;        // a disk that fails is no reason to give up the journal
    mutable std::uint64_t bytes = 0;  // of the records that were visited

  private:
    const journal::Source* journal_;
    std::optional<replay::Snapshot> newest_;
    std::span<const journal::Record> later_;
};

// Each record is written to RocksDB's log, and then to a table.
bool has_room_for(const journal::Overflow& overflow, const journal::Options& options) {
    return !lacks_room(options.path, journal_needs + 2 * overflow.size());
}

// Opens the journal, and moves the records of the overflow into it.
Result<journal::Opened> open_and_catch_up(const journal::Options& options, Instant now,
                                          std::optional<journal::Overflow>& overflow) {
    if (overflow && overflow->begins_anew() && present(options.path))
        QUORATE_TRY(journal::set_aside(options.path, "full-disk", now));
    journal::Opened opened = QUORATE_TRY(journal::open(options, now));
    if (!overflow) return opened;
    QUORATE_TRY(opened.journal->append(overflow->records_after(opened.journal->last())));
    QUORATE_TRY(overflow->clear());
    return opened;
}

}  // namespace

struct Journaling::Resumed : replay::Resumed {
    std::uint64_t bytes_since_snapshot = 0;

    // `journal` may be null.
    static Result<Resumed> from(const journal::Source* journal,
                                std::span<const journal::Record> later,
                                const std::string& release) {
        std::optional<replay::Snapshot> newest;
        if (journal != nullptr)
            if (auto latest = QUORATE_TRY(journal->latest()))
                newest = {latest->at, std::move(latest->bytes)};
        const JournalEnd end(journal, std::move(newest), later);
        replay::Resumed resumed = replay::resume(end, release);
        if (!resumed.verdict.divergence) QUORATE_TRY(end.read);
        return Resumed{std::move(resumed), end.bytes};
    }
};

Result<Journaling::Opened> Journaling::open(const std::filesystem::path& path,
                                            const std::string& owner, const std::string& release,
                                            Bytes max, Instant now) {
    const journal::Options options{path, max, owner};
    auto overflow = journal::Overflow::open(reserved_journal());
    if (overflow && !has_room_for(*overflow, options))
        return open_on_full_disk(options, release, std::move(*overflow));
    return open_with_room(options, release, now, std::move(overflow));
}

Result<Journaling::Opened> Journaling::open_with_room(const journal::Options& options,
                                                      const std::string& release, Instant now,
                                                      std::optional<journal::Overflow> overflow) {
    journal::Opened opened = QUORATE_TRY(open_and_catch_up(options, now, overflow));
    std::string note;
    if (!opened.what.empty())
        note = "the journal had a problem (" + std::string(journal::name_of(opened.condition)) +
               "): " + opened.what +
               (opened.set_aside.empty() ? "" : "; it is kept as " + opened.set_aside);
    Resumed resumed = QUORATE_TRY(Resumed::from(opened.journal.get(), {}, release));
    if (const auto& divergence = resumed.verdict.divergence) {
        opened.journal.reset();
        const auto aside = QUORATE_TRY(journal::set_aside(options.path, "other-decisions", now));
        opened = QUORATE_TRY(journal::open(options, now));
        note = "the journal cannot be continued (event " + std::to_string(divergence->at.value) +
               ": " + divergence->what + "); it is kept as " +
               std::filesystem::path(aside).filename().string();
        resumed = {};
    }
    Opened result = continuing(std::move(resumed), options, release);
    result.journal->journal_ = std::move(opened.journal);
    result.note = std::move(note);
    return result;
}

// It only reads the journal. One that cannot be continued is set aside when there is room.
Result<Journaling::Opened> Journaling::open_on_full_disk(const journal::Options& options,
                                                         const std::string& release,
                                                         journal::Overflow overflow) {
    auto former = journal::open_read_only(options.path).value_or(nullptr);
    if (overflow.begins_anew() || (former && former->owner() != options.owner)) former.reset();
    const auto later = overflow.records_after(former ? former->last() : EventSeq{});
    auto resumed = Resumed::from(former.get(), later, release);
    const bool continues = resumed && !resumed->verdict.divergence && !overflow.is_nearly_full();
    if (!continues || later.empty()) QUORATE_TRY(overflow.clear());
    Opened result = continuing(continues ? std::move(*resumed) : Resumed(), options, release);
    result.journal->overflow_ = std::move(overflow);
    result.note = std::string("the disk is full, so the journal ") +
                  (continues ? "goes on" : "begins anew") + " in the reserve";
    return result;
}

Journaling::Opened Journaling::continuing(Resumed resumed, const journal::Options& options,
                                          const std::string& release) {
    Opened result;
    result.journal.reset(new Journaling(options, release));
    result.journal->since_snapshot_ = resumed.bytes_since_snapshot;
    const auto& writers = resumed.verdict.writers;
    const bool is_own = (writers.empty() ? "" : writers.back().release) == release;
    if (resumed.state.seq != EventSeq{} && !is_own) {
        formats::drop_values_of_former_meaning(resumed.state);
        result.journal->taken_over_ = wire::encode(resumed.state);
    }
    result.state = std::move(resumed.state);
    return result;
}

Result<void> Journaling::append(std::span<const journal::Record> batch) {
    if (overflow_) return overflow_->append(batch);
    const Result<void> appended = journal_->append(batch);
    if (appended || !lacks_room(options_.path, journal_needs)) return appended;
    overflow_ = journal::Overflow::open(reserved_journal());
    if (!overflow_) return appended;
    journal_.reset();
    QUORATE_TRY(overflow_->clear());
    return overflow_->append(batch);
}

Durable Journaling::commit(std::span<const Record> records) {
    std::vector<journal::Record> batch;
    for (const Record& record : records) {
        wire::JournalEntry entry{wire::encode(record.event), wire::encode(record.decision),
                                 record.digest};
        if (std::exchange(names_release_, false)) {
            entry.release = release_;
            entry.taken_over = std::exchange(taken_over_, {});
        }
        batch.push_back({record.event.seq, wire::encode_entry(entry)});
        since_snapshot_ += batch.back().bytes.size();
    }
    if (!journal_ && !overflow_) return Durable::no;
    if (auto appended = append(batch); !appended) {
        failure_ = appended.error().what + " (" + appended.error().where + ")";
        return Durable::no;
    }
    if (listener_)
        for (const Record& record : records)
            listener_(record);
    return Durable::yes;
}

std::string Journaling::keep(const State& state) {
    if (overflow_) return leave_overflow(state);
    if (!journal_->is_gone()) {
        gone_since_.reset();
        keep_small(state);
        return {};
    }
    const Instant now = clock::since_boot();
    if (!gone_since_) gone_since_ = now;
    if (now < *gone_since_ + deletion_takes) return {};
    gone_since_.reset();
    return begin_anew(state);
}

std::string Journaling::leave_overflow(const State& state) {
    if (clock::since_boot() < leaves_overflow_from_ || !has_room_for(*overflow_, options_))
        return {};
    auto opened = open_and_catch_up(options_, clock::wall(), overflow_);
    if (!opened) {
        leaves_overflow_from_ = clock::since_boot() + reopening_pause;
        return "the journal stays in the reserve: " + opened.error().what + " (" +
               opened.error().where + ")";
    }
    overflow_.reset();
    journal_ = std::move(opened->journal);
    if (journal_->last() != state.seq) return begin_anew(state);
    return "the disk has room again, and the journal has the records that were in the reserve";
}

std::string Journaling::begin_anew(const State& state) {
    const wire::ChainValue chain = journal_->chain();
    journal_.reset();
    auto opened =
        journal::open_after(state.seq, chain, wire::encode(state), options_, clock::wall());
    if (!opened) {
        failure_ = opened.error().what + " (" + opened.error().where + ")";
        return "the journal was deleted, and cannot be recreated: " + failure_;
    }
    journal_ = std::move(*opened);
    since_snapshot_ = 0;
    names_release_ = true;
    return "the journal was deleted; a new one begins after event " +
           std::to_string(state.seq.value);
}

void Journaling::keep_small(const State& state) {
    if (since_snapshot_ < options_.max_bytes.value / 16) return;
    since_snapshot_ = 0;
    if (auto put = journal_->put_snapshot(state.seq, wire::encode(state)); !put) {
        failure_ = put.error().what;
        return;
    }
    names_release_ = true;
    if (auto pruned = journal_->prune(); !pruned) failure_ = pruned.error().what;
}

}  // namespace quorate::agent
