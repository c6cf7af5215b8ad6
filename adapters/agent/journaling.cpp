#include "adapters/agent/journaling.hpp"

#include <utility>
#include <variant>
#include <vector>

#include "adapters/clock/clock.hpp"
#include "core/step.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/digest.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "core/wire/state.hpp"

namespace quorate::agent {
namespace {

constexpr Span deletion_takes = seconds(1);

struct Folded {
    State state;
    std::string written_by;    // the release of the last record; empty: not known
    std::string disagreement;  // empty: every record agrees
};

template <class T>
std::string error_of(const std::variant<T, wire::WireError>& read) {
    const auto* error = std::get_if<wire::WireError>(&read);
    return error == nullptr ? std::string() : error->what;
}

// Replayed records of `release` must give the decision and state that they hold. Decisions of
// another release are accepted as they are: its rules may differ.
std::string fold_one(Folded& folded, const std::string& release, std::string_view payload) {
    const auto entry = wire::view_entry(payload);
    if (auto error = error_of(entry); !error.empty()) return "cannot be read: " + error;
    const auto& record = std::get<wire::JournalEntryView>(entry);
    if (!record.release.empty()) folded.written_by = record.release;
    if (!record.taken_over.empty()) {
        auto state = wire::decode_state(record.taken_over);
        if (auto error = error_of(state); !error.empty()) return "cannot be read: " + error;
        folded.state = std::get<State>(std::move(state));
    }
    const auto event = wire::decode_event(record.event);
    if (auto error = error_of(event); !error.empty()) return "cannot be read: " + error;
    if (folded.written_by != release) {
        const auto decision = wire::decode_decision(record.decision);
        if (auto error = error_of(decision); !error.empty()) return "cannot be read: " + error;
        follow(folded.state, std::get<Event>(event), std::get<Decision>(decision));
        return {};
    }
    const Decision decision = advance(folded.state, std::get<Event>(event));
    if (wire::encode(decision) != record.decision) return "produces a different decision on replay";
    if (wire::digest(folded.state) != record.digest) return "produces a different state on replay";
    return {};
}

Result<Folded> fold_journal(const journal::Source& source, const std::string& release) {
    auto latest = source.latest();
    if (!latest) return tl::unexpected(latest.error());
    Folded folded;
    EventSeq from{1};
    if (*latest) {
        auto state = wire::decode_state((*latest)->bytes);
        if (const auto* error = std::get_if<wire::WireError>(&state)) {
            folded.disagreement = "the snapshot cannot be read: " + error->what;
            return folded;
        }
        folded.state = std::get<State>(std::move(state));
        from = EventSeq{(*latest)->at.value + 1};
    }
    auto read = source.for_each(from, [&](EventSeq seq, std::string_view payload) {
        const std::string why = fold_one(folded, release, payload);
        if (!why.empty()) folded.disagreement = "record " + std::to_string(seq.value) + " " + why;
        return why.empty();
    });
    if (!read) return tl::unexpected(read.error());
    return folded;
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
    auto folded = fold_journal(*opened->journal, release);
    if (!folded) return tl::unexpected(folded.error());
    if (!folded->disagreement.empty()) {
        opened->journal.reset();
        const auto aside = journal::set_aside(path, "other-decisions", now);
        if (!aside) return tl::unexpected(aside.error());
        opened = journal::open({path, max, owner}, now);
        if (!opened) return tl::unexpected(opened.error());
        result.note = "the journal cannot be continued (" + folded->disagreement +
                      "); it is kept as " + std::filesystem::path(*aside).filename().string();
        folded = Folded{};
    }
    result.journal.reset(new Journaling(std::move(opened->journal), max, release));
    if (folded->state.seq != EventSeq{} && folded->written_by != release)
        result.journal->taken_over_ = wire::encode(folded->state);
    result.state = std::move(folded->state);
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
