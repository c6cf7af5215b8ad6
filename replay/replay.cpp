#include "replay/replay.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <variant>
#include <vector>

#include "core/explain.hpp"
#include "core/step.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/digest.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "core/wire/state.hpp"
#include "replay/resume.hpp"

namespace quorate::replay {
namespace {

using wire::WireError;

std::string numbered(EventSeq seq) { return "event " + std::to_string(seq.value); }

std::string hex_of(std::uint64_t number) {
    char text[17];
    std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(number));
    return text;
}

std::string picture(const Decision& decision) {
    std::string text = decision.hits.empty() ? "nothing decided" : quorate::explain(decision);
    for (const Command& command : decision.commands)
        text +=
            "; #" + std::to_string(command.id.value) + " " + std::string(quorate::explain(command));
    return text;
}

std::string picture(std::string_view bytes) {
    const auto decoded = wire::decode_decision(bytes);
    if (const auto* error = std::get_if<WireError>(&decoded)) return error->what;
    return picture(std::get<Decision>(decoded));
}

// Two decisions may read alike and differ in a precondition: then the place of the first byte.
std::string first_difference(std::string_view expected, std::string_view got) {
    const auto [at, unused] =
        std::mismatch(expected.begin(), expected.end(), got.begin(), got.end());
    return " (" + std::to_string(expected.size()) + " and " + std::to_string(got.size()) +
           " bytes, first difference at byte " + std::to_string(at - expected.begin()) + ")";
}

// What becomes of the events that another release has decided.
enum class OtherReleases : std::uint8_t { decide_again, follow_only };

class Fold {
  public:
    Fold(std::string_view release, OtherReleases others) : release_(release), others_(others) {}

    Resumed over(const Source& source) && {
        begin(source.snapshot());
        if (!verdict_.divergence)
            verdict_.unreadable = source.for_each(
                [this](EventSeq seq, std::string_view payload) { add(seq, payload); });
        start_over();
        return {std::move(verdict_), std::move(state_)};
    }

  private:
    void begin(const std::optional<Snapshot>& snapshot) {
        if (!snapshot) return;
        auto decoded = wire::decode_state(snapshot->bytes);
        if (const auto* error = std::get_if<WireError>(&decoded)) {
            diverge(snapshot->at, "the snapshot cannot be read", "a state", error->what);
            return;
        }
        state_ = std::move(std::get<State>(decoded));
        if (state_.seq != snapshot->at)
            diverge(snapshot->at, "the snapshot was taken at a different event",
                    numbered(snapshot->at), numbered(state_.seq));
    }

    void add(EventSeq seq, std::string_view payload) {
        if (verdict_.divergence) return;
        const EventSeq due{state_.seq.value + 1};
        if (seq != due) {
            diverge(due, "the journal record is missing or out of order", numbered(due),
                    numbered(seq));
            return;
        }
        const auto entry = wire::view_entry(payload);
        if (const auto* error = std::get_if<WireError>(&entry)) {
            diverge(due, "the journal record cannot be read", "a journal entry", error->what);
            return;
        }
        const auto& record = std::get<wire::JournalEntryView>(entry);
        if (!record.release.empty()) name_writer(due, record.release);
        if (record.taken_over.empty() || take_over(due, record.taken_over)) decide(due, record);
    }

    void name_writer(EventSeq at, std::string_view release) {
        if (verdict_.writers.empty() || verdict_.writers.back().release != release)
            verdict_.writers.push_back({at, std::string(release)});
    }
    bool is_of_another_release() const {
        return (verdict_.writers.empty() ? "" : verdict_.writers.back().release) != release_;
    }

    // The state that a release began with where another had written before.
    bool take_over(EventSeq due, std::string_view bytes) {
        auto decoded = wire::decode_state(bytes);
        const auto* state = std::get_if<State>(&decoded);
        if (state == nullptr || state->seq.value + 1 != due.value) {
            diverge(due, "the state inherited from the previous release cannot be used",
                    "the state before " + numbered(due),
                    state == nullptr ? std::get<WireError>(decoded).what : numbered(state->seq));
            return false;
        }
        start_over();
        state_ = std::get<State>(std::move(decoded));
        return true;
    }

    void decide(EventSeq due, const wire::JournalEntryView& entry) {
        const auto decoded = wire::decode_event(entry.event);
        if (const auto* error = std::get_if<WireError>(&decoded)) {
            diverge(due, "the event cannot be read", "an event", error->what);
            return;
        }
        const Event& event = std::get<Event>(decoded);
        if (event.seq != due) {
            diverge(due, "the journal record contains a different event", numbered(due),
                    numbered(event.seq));
            return;
        }
        if (is_of_another_release())
            follow_it(event, entry.decision);
        else
            compare(due, entry, advance(state_, event));
    }

    void follow_it(const Event& event, std::string_view bytes) {
        const auto decoded = wire::decode_decision(bytes);
        if (const auto* error = std::get_if<WireError>(&decoded)) {
            diverge(event.seq, "the decision cannot be read", "a decision", error->what);
            return;
        }
        const Decision& then = std::get<Decision>(decoded);
        if (others_ == OtherReleases::decide_again && !verdict_.changed) {
            Step now = step(state_, event);
            if (now.decision == then) {
                state_ = std::move(now.next);
                ++verdict_.events;
                return;
            }
            verdict_.changed = {event.seq, "this release decides differently", picture(then),
                                picture(now.decision)};
        }
        follow(state_, event, then);
    }

    void compare(EventSeq at, const wire::JournalEntryView& entry, const Decision& decision) {
        const std::string bytes = wire::encode(decision);
        if (bytes != entry.decision) {
            diverge(at, "the decision differs", picture(entry.decision),
                    picture(decision) + first_difference(entry.decision, bytes));
            return;
        }
        digests_.add(state_);
        awaited_.push_back({at, entry.digest});
        if (digests_.full()) start_over();
    }

    // Compares the states that wait for it.
    void start_over() {
        const auto digests = digests_.take();
        for (std::size_t i = 0; i < digests.size() && !verdict_.divergence; ++i) {
            const auto& [at, expected] = awaited_[i];
            if (digests[i] == expected)
                ++verdict_.events;
            else
                verdict_.divergence = {at, "the resulting state differs",
                                       "digest " + hex_of(expected),
                                       "digest " + hex_of(digests[i])};
        }
        awaited_.clear();
    }

    // Unless it is a state before it that was another one.
    void diverge(EventSeq at, std::string what, std::string expected, std::string got) {
        start_over();
        if (verdict_.divergence) return;
        verdict_.divergence = {at, std::move(what), std::move(expected), std::move(got)};
    }

    struct Awaited {
        EventSeq at;
        std::uint64_t digest;
    };

    const std::string_view release_;
    const OtherReleases others_;
    State state_;
    wire::Digests digests_;
    std::vector<Awaited> awaited_;  // by the journal, of the states in digests_
    Verdict verdict_;
};

}  // namespace

Verdict replay(const Source& source, std::string_view release) {
    return Fold(release, OtherReleases::decide_again).over(source).verdict;
}

Resumed resume(const Source& source, std::string_view release) {
    return Fold(release, OtherReleases::follow_only).over(source);
}

std::string explain(const Verdict& verdict) {
    std::string text = std::to_string(verdict.events) + " events agree with the journal";
    for (const Writer& writer : verdict.writers)
        if (verdict.writers.size() > 1 || verdict.changed)
            text += "; release " + writer.release + " starts at " + numbered(writer.at);
    if (verdict.changed)
        text += "; " + numbered(verdict.changed->at) + " is from another release, and " +
                verdict.changed->what + "\n  then: " + verdict.changed->expected +
                "\n  now:  " + verdict.changed->got;
    if (verdict.divergence) {
        const Divergence& divergence = *verdict.divergence;
        text += "; " + numbered(divergence.at) + " does not agree: " + divergence.what +
                "\n  journal: " + divergence.expected + "\n  now:     " + divergence.got;
    }
    if (!verdict.unreadable.empty()) text += "; reading stopped: " + verdict.unreadable;
    return text;
}

}  // namespace quorate::replay
