#include "adapters/questions/records.hpp"

#include <algorithm>
#include <deque>
#include <system_error>

#include "adapters/base/replica_name.hpp"
#include "adapters/journal/export.hpp"
#include "adapters/journal/journal.hpp"
#include "adapters/journal/server_journal.hpp"
#include "adapters/status/explained_of.hpp"
#include "core/explain.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"

namespace quorate::questions {
namespace {

std::unexpected<Failure> unreadable(EventSeq seq, const std::string& what) {
    return refused("record " + std::to_string(seq.value) + " cannot be read: " + what, "journal");
}

Result<Explained> explained(EventSeq seq, std::string_view bytes) {
    const auto entry = wire::decode_entry(bytes);
    if (const auto* error = std::get_if<wire::WireError>(&entry))
        return unreadable(seq, error->what);
    const auto& known = std::get<wire::JournalEntry>(entry);
    const auto event = wire::decode_event(known.event);
    if (const auto* error = std::get_if<wire::WireError>(&event))
        return unreadable(seq, error->what);
    const auto decision = wire::decode_decision(known.decision);
    if (const auto* error = std::get_if<wire::WireError>(&decision))
        return unreadable(seq, error->what);
    return agent::explained_of(std::get<Event>(event), std::get<Decision>(decision));
}

// Of a retry only the newest round is kept: the attempt and its refusal.
void forget_repeated(std::deque<Explained>& kept, const Explained& next) {
    for (std::size_t back = 1; back <= std::min<std::size_t>(2, kept.size()); ++back) {
        const auto earlier = kept.end() - static_cast<std::ptrdiff_t>(back);
        if (earlier->reason != next.reason) continue;
        kept.erase(earlier);
        return;
    }
}

Result<Explained> decision_at(const journal::Source& source, EventSeq seq) {
    const std::string range = "this journal holds events " + std::to_string(source.first().value) +
                              " to " + std::to_string(source.last().value);
    std::optional<Result<Explained>> found;
    auto read = source.for_each(seq, [&](EventSeq at, std::string_view bytes) {
        if (at == seq) found = explained(at, bytes);
        return false;
    });
    if (!read) return failure_of(FailureCause::journal, read.error());
    if (!found) return failure_of(FailureCause::input, "no such event; " + range, "--event");
    return with_cause(FailureCause::journal, std::move(*found));
}

std::string seen_by_server(const server::Facts& facts) {
    if (facts.receipt)
        return "the server got an answer from replica " +
               std::to_string(facts.receipt->from.server.replica.value);
    switch (facts.trigger) {
        case server::Trigger::look:
            return "the server looked at its machine";
        case server::Trigger::stop:
        case server::Trigger::reload:
            return "the server got a signal";
        case server::Trigger::children_stopped:
            return "the children of the server have ended";
        case server::Trigger::other:
            break;
    }
    return "the server took part in the agreement";
}

}  // namespace

Result<std::unique_ptr<journal::Source>> open_source(const std::filesystem::path& path) {
    std::error_code error;
    if (!std::filesystem::exists(path, error))
        return failure_of(FailureCause::journal, "there is no journal", path);
    const bool is_folder = std::filesystem::is_directory(path, error);
    return with_cause(FailureCause::journal,
                      is_folder ? journal::open_read_only(path) : journal::open_exported(path));
}

Result<void> for_each_record(const journal::Source& source, EventSeq from,
                             const std::function<void(const Explained&)>& visit) {
    std::optional<Failure> failure;
    QUORATE_TRY(source.for_each(from, [&](EventSeq seq, std::string_view bytes) {
        const auto record = explained(seq, bytes);
        if (!record) {
            failure = record.error();
            return false;
        }
        visit(*record);
        return true;
    }));
    if (failure) return std::unexpected(*failure);
    return {};
}

Result<std::vector<Explained>> last_decisions(const journal::Source& source, std::size_t count,
                                              DecisionKinds which) {
    std::deque<Explained> last;
    QUORATE_TRY(for_each_record(source, source.first(), [&](const Explained& record) {
        if (which == DecisionKinds::main ? !record.is_main : record.reason.empty()) return;
        if (which == DecisionKinds::main) forget_repeated(last, record);
        last.push_back(record);
        if (last.size() > count) last.pop_front();
    }));
    return std::vector<Explained>(last.begin(), last.end());
}

Result<ReplicaDecisions> read_decisions(const std::filesystem::path& journal, Ordinal replica,
                                        const Decisions& asked) {
    const auto source = QUORATE_TRY(open_source(journal));
    const Ordinal owner = replica_of(*source).value_or(replica);
    if (asked.event) {
        Explained decision = QUORATE_TRY(decision_at(*source, EventSeq{*asked.event}));
        return ReplicaDecisions{{owner, std::move(decision)}};
    }
    const DecisionKinds which = asked.last ? DecisionKinds::all : DecisionKinds::main;
    auto last = QUORATE_TRY(
        with_cause(FailureCause::journal, last_decisions(*source, asked.count(), which)));
    ReplicaDecisions found;
    for (Explained& decision : last)
        found.push_back({owner, std::move(decision)});
    return found;
}

// Damage only ends the search: reading the records reports it.
EventSeq first_record_since(const journal::Source& source, Instant since) {
    EventSeq found = source.first();
    const auto read = source.for_each(found, [&](EventSeq seq, std::string_view bytes) {
        found = seq;
        const auto entry = wire::decode_entry(bytes);
        const auto* known = std::get_if<wire::JournalEntry>(&entry);
        if (known == nullptr) return false;
        const auto event = wire::decode_event(known->event);
        return std::holds_alternative<Event>(event) && std::get<Event>(event).at < since;
    });
    static_cast<void>(read.has_value());
    return found;
}

std::optional<Ordinal> replica_of(const journal::Source& source) {
    const auto owner = parse_replica_name(source.owner());
    return owner ? std::optional(owner->ordinal) : std::nullopt;
}

std::string seen_by_migration(const migration::MigrationEntry& entry) {
    const TaskEnded& ended = entry.record.ended;
    std::string text = ended.outcome == TaskOutcome::failed ? "this step failed: " : "";
    text += entry.detail;
    if (ended.stop_requested) text += text.empty() ? "interrupted" : "; interrupted";
    return text;
}

Explained explained(const server::JournalEntry& entry) {
    Explained one{.seq = {},
                  .at = entry.wall,
                  .observation = seen_by_server(entry.facts),
                  .rules = entry.rules,
                  .reason = {},
                  .commands = entry.commands};
    for (const std::string& rule : entry.rules) {
        const server::RowText* row = server::row_named(rule);
        one.reason.append(one.reason.empty() ? server_prefix : "; ")
            .append(row == nullptr ? "a rule of a newer release" : row->because);
        one.is_main |= row == nullptr || !row->is_routine;
    }
    return one;
}

std::vector<Explained> server_decisions(const std::filesystem::path& journal) {
    std::vector<Explained> decisions;
    if (const auto read = journal::read_server_journal(journal))
        for (const server::JournalEntry& entry : read->entries)
            decisions.push_back(explained(entry));
    return decisions;
}

std::vector<Explained> migration_decisions(const migration::MigrationFiles& files) {
    std::vector<Explained> decisions;
    const auto state = files.read_state().value_or(std::nullopt);
    if (!state) return decisions;
    for (const migration::MigrationRun& run : state->runs)
        for (const migration::MigrationEntry& entry : run.entries) {
            Explained one;
            one.at = entry.at;
            one.is_main = true;
            const std::string seen = seen_by_migration(entry);
            one.observation = "migration from " + state->source.place + ": " +
                              (!seen.empty()               ? seen
                               : &entry == &run.entries[0] ? "a run begins"
                                                           : "the last step is done");
            for (const RuleId rule : entry.record.rules) {
                one.rules.push_back(rule_name(rule));
                one.reason.append(one.reason.empty() ? "" : "; ").append(because_of(rule));
            }
            // One line stands for all passes that follow each other.
            if (decisions.empty() || decisions.back().rules != one.rules || !seen.empty())
                decisions.push_back(std::move(one));
        }
    return decisions;
}

}  // namespace quorate::questions
