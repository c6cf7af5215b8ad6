#include "adapters/agent/journaling.hpp"

#include <optional>
#include <utility>
#include <vector>

#include "adapters/clock/clock.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/digest.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "core/wire/state.hpp"
#include "replay/resume.hpp"

namespace quorate::agent {
namespace {

constexpr Span deletion_takes = seconds(1);

// The records after the newest snapshot.
class JournalEnd final : public replay::Source {
  public:
    JournalEnd(const journal::Source& journal, std::optional<replay::Snapshot> newest)
        : journal_(journal), newest_(std::move(newest)) {}

    const std::optional<replay::Snapshot>& snapshot() const override { return newest_; }
    std::string for_each(const Visit& visit) const override {
        const EventSeq from{newest_ ? newest_->at.value + 1 : 1};
        read = journal_.for_each(from, [&](EventSeq seq, std::string_view payload) {
            visit(seq, payload);
            bytes += payload.size();
            return true;
        });
        return read ? "" : read.error().what;
    }

    mutable Result<void> read;        // a disk that fails is no reason to give up the journal
    mutable std::uint64_t bytes = 0;  // of the records that were visited

  private:
    const journal::Source& journal_;
    std::optional<replay::Snapshot> newest_;
};

struct ResumedJournal : replay::Resumed {
    std::uint64_t bytes_since_snapshot = 0;
};

Result<ResumedJournal> resume_journal(const journal::Source& journal, const std::string& release) {
    auto latest = QUORATE_TRY(journal.latest());
    std::optional<replay::Snapshot> newest;
    if (latest) newest = {latest->at, std::move(latest->bytes)};
    const JournalEnd end(journal, std::move(newest));
    replay::Resumed resumed = replay::resume(end, release);
    if (!resumed.verdict.divergence) QUORATE_TRY(end.read);
    return ResumedJournal{std::move(resumed), end.bytes};
}

}  // namespace

Result<Journaling::Opened> Journaling::open(const std::filesystem::path& path,
                                            const std::string& owner, const std::string& release,
                                            Bytes max, Instant now) {
    auto opened = journal::open({path, max, owner}, now);
    if (!opened) return tl::unexpected(opened.error());
    Opened result;
    if (!opened->what.empty())
        result.note = "the journal had a problem (" +
                      std::string(journal::name_of(opened->condition)) + "): " + opened->what +
                      (opened->set_aside.empty() ? "" : "; it is kept as " + opened->set_aside);
    ResumedJournal resumed = QUORATE_TRY(resume_journal(*opened->journal, release));
    if (const auto& divergence = resumed.verdict.divergence) {
        opened->journal.reset();
        const auto aside = QUORATE_TRY(journal::set_aside(path, "other-decisions", now));
        opened = journal::open({path, max, owner}, now);
        if (!opened) return tl::unexpected(opened.error());
        result.note = "the journal cannot be continued (event " +
                      std::to_string(divergence->at.value) + ": " + divergence->what +
                      "); it is kept as " + std::filesystem::path(aside).filename().string();
        resumed = {};
    }
    result.journal.reset(new Journaling(std::move(opened->journal), max, release));
    result.journal->since_snapshot_ = resumed.bytes_since_snapshot;
    const auto& writers = resumed.verdict.writers;
    const bool is_own = (writers.empty() ? "" : writers.back().release) == release;
    if (resumed.state.seq != EventSeq{} && !is_own)
        result.journal->taken_over_ = wire::encode(resumed.state);
    result.state = std::move(resumed.state);
    return result;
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
    if (!journal_) return Durable::no;
    if (auto appended = journal_->append(batch); !appended) {
        failure_ = appended.error().what + " (" + appended.error().where + ")";
        return Durable::no;
    }
    if (listener_)
        for (const Record& record : records)
            listener_(record);
    return Durable::yes;
}

std::string Journaling::keep(const State& state) {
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

std::string Journaling::begin_anew(const State& state) {
    const journal::Options options = journal_->options();
    const wire::ChainValue chain = journal_->chain();
    journal_.reset();
    auto opened =
        journal::open_after(state.seq, chain, wire::encode(state), options, clock::wall());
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
    if (since_snapshot_ < max_.value / 16) return;
    since_snapshot_ = 0;
    if (auto put = journal_->put_snapshot(state.seq, wire::encode(state)); !put) {
        failure_ = put.error().what;
        return;
    }
    names_release_ = true;
    if (auto pruned = journal_->prune(); !pruned) failure_ = pruned.error().what;
}

}  // namespace quorate::agent
