#include "tools/quorate/print/records.hpp"

#include <algorithm>
#include <deque>
#include <system_error>

#include "adapters/base/replica_name.hpp"
#include "adapters/journal/export.hpp"
#include "adapters/journal/journal.hpp"
#include "adapters/status/explained_of.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"

namespace quorate::cli {
namespace {

tl::unexpected<Failure> unreadable(EventSeq seq, const std::string& what) {
    return refused("record " + std::to_string(seq.value) + " cannot be read: " + what, "journal");
}

Result<api::Explained> explained(EventSeq seq, std::string_view bytes) {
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
void forget_repeated(std::deque<api::Explained>& kept, const api::Explained& next) {
    for (std::size_t back = 1; back <= std::min<std::size_t>(2, kept.size()); ++back) {
        const auto earlier = kept.end() - static_cast<std::ptrdiff_t>(back);
        if (earlier->reason != next.reason) continue;
        kept.erase(earlier);
        return;
    }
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
                             const std::function<void(const api::Explained&)>& visit) {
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
    if (failure) return tl::unexpected(*failure);
    return {};
}

Result<std::vector<api::Explained>> last_decisions(const journal::Source& source, std::size_t count,
                                                   Decisions which) {
    std::deque<api::Explained> last;
    QUORATE_TRY(for_each_record(source, source.first(), [&](const api::Explained& record) {
        if (which == Decisions::main ? !record.is_main : record.reason.empty()) return;
        if (which == Decisions::main) forget_repeated(last, record);
        last.push_back(record);
        if (last.size() > count) last.pop_front();
    }));
    return std::vector<api::Explained>(last.begin(), last.end());
}

Result<api::Explained> decision_at(const journal::Source& source, EventSeq seq) {
    const std::string range = "this journal holds events " + std::to_string(source.first().value) +
                              " to " + std::to_string(source.last().value);
    std::optional<Result<api::Explained>> found;
    QUORATE_TRY(source.for_each(seq, [&](EventSeq at, std::string_view bytes) {
        if (at == seq) found = explained(at, bytes);
        return false;
    }));
    if (!found) return refused("no such event; " + range, "--event");
    return std::move(*found);
}

std::optional<Ordinal> replica_of(const journal::Source& source) {
    const auto owner = parse_replica_name(source.owner());
    return owner ? std::optional(owner->ordinal) : std::nullopt;
}

}  // namespace quorate::cli
