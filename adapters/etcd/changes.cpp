#include "adapters/etcd/changes.hpp"

#include <thread>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/etcd/methods.hpp"

namespace quorate::etcd {
namespace {

constexpr Span next_revision_deadline = minutes(1);
constexpr std::size_t batches_size_max = 32 << 20;  // bytes

struct WatchPlan {
    Revision from;
    Span during;
    Revision known = {};  // its deletions are left out, and it is no news
    // etcd takes quadratic time to split an answer, so this is only for one that is too large.
    bool in_fragments = false;
    bool ends_at_news = false;
    bool ends_when_caught_up = false;  // with the member's revision at the start, if that is news
};

// One watch that has ended, with what it delivered.
class EndedWatch {
  public:
    EndedWatch(Link& link, const WatchPlan& plan) : plan_(plan) {
        pb::WatchRequest request;
        pb::WatchCreateRequest& create = *request.mutable_create_request();
        create.set_key(std::string(1, '\0'));
        create.set_range_end(std::string(1, '\0'));
        create.set_start_revision(plan.from.value);
        create.set_fragment(plan.in_fragments);
        ended_ =
            link.read(methods::watch.path, request.SerializeAsString(), deadline_after(plan.during),
                      [&](const std::string& message) { return take(message); });
    }

    // The watch has no end of its own: it ends by the deadline, or because there is enough.
    bool is_good() const { return newest_ && std::holds_alternative<Unknown>(ended_); }
    // gRPC has only its words for this.
    bool was_too_large() const {
        const auto* no = std::get_if<Refused>(&ended_);
        return no != nullptr && no->text.find("larger than max") != std::string::npos;
    }
    bool has_news() const { return whole_ > 0 && all_[whole_ - 1].revision > plan_.known; }
    bool member_was_ahead() const { return newest_ > plan_.known; }

    Answer<NextChanges> answer() && {
        all_.resize(whole_);
        if (is_good() || (was_too_large() && has_news()))
            return NextChanges{std::move(all_), *newest_};
        return then<NextChanges>(std::move(ended_), [](const Done&) -> Answer<NextChanges> {
            return Unknown{"the member ended the watch"};
        });
    }

  private:
    static constexpr std::size_t size_max = 64 << 20;

    std::optional<NotDone> take(const std::string& message) {
        pb::WatchResponse response;
        if (!response.ParseFromString(message)) return Unknown{"a watch event is malformed"};
        if (!newest_) newest_ = Revision{response.header().revision()};
        if (response.compact_revision() != 0)
            return Refused{Refusal::compacted, "compacted up to revision " +
                                                   std::to_string(response.compact_revision())};
        if (response.canceled())
            return Refused{Refusal::not_possible,
                           "the watch was canceled: " + response.cancel_reason()};
        for (const pb::Event& event : response.events())
            add(event);
        if (!response.fragment()) whole_ = all_.size();
        if (size_ > size_max || (plan_.ends_at_news && has_news())) return Unknown{"enough"};
        if (plan_.ends_when_caught_up && has_news() && all_[whole_ - 1].revision >= *newest_)
            return Unknown{"enough"};
        return std::nullopt;
    }

    void add(const pb::Event& event) {
        Change change;
        change.revision = Revision{event.kv().mod_revision()};
        change.deletes = event.type() == pb::Event::DELETE;
        if (change.deletes && change.revision == plan_.known) return;
        const bool same = !all_.empty() && all_.back().revision == change.revision;
        change.number = same ? all_.back().number + 1 : 0;
        if (!same) whole_ = all_.size();
        change.key = event.kv().key();
        change.lease = event.kv().lease();
        pb::KeyValue key_alone;
        key_alone.set_key(change.key);
        change.record = (change.deletes ? key_alone : event.kv()).SerializeAsString();
        size_ += change.key.size() + change.record.size();
        all_.push_back(std::move(change));
    }

    WatchPlan plan_;
    Answer<Done> ended_;
    std::optional<Revision> newest_;  // of the member; nullopt: the watch did not begin
    std::vector<Change> all_;
    std::size_t whole_ = 0;  // so many of them belong to revisions that are complete
    std::size_t size_ = 0;
};

Answer<NextChanges> read_late_revision(Link& link, Revision known, bool in_fragments) {
    EndedWatch watch(link, {.from = known,
                            .during = next_revision_deadline,
                            .known = known,
                            .in_fragments = in_fragments,
                            .ends_at_news = true});
    if (watch.was_too_large() && !in_fragments) return read_late_revision(link, known, true);
    if (!watch.is_good() || watch.has_news()) return std::move(watch).answer();
    const std::string next = "the changes after revision " + std::to_string(known.value);
    if (in_fragments) return Refused{Refusal::compacted, next + " are too large to be read"};
    return Unknown{next + " did not arrive"};
}

}  // namespace

Answer<std::vector<Change>> read_changes(Link& link, Revision from, Span during) {
    EndedWatch watch(link, {from, during});
    if (watch.was_too_large() && !watch.has_news())
        watch = EndedWatch(link, {.from = from, .during = during, .in_fragments = true});
    return then<std::vector<Change>>(std::move(watch).answer(),
                                     [](NextChanges next) { return std::move(next.changes); });
}

// It begins AT the known revision: when a compaction ends at the next one, 3.4.23 drops the
// deletions of that one without a word.
Answer<NextChanges> read_changes_after(Link& link, Revision known, Span during) {
    EndedWatch watch(link, {.from = known, .during = during, .known = known});
    if (watch.has_news()) return std::move(watch).answer();
    const bool is_large = watch.was_too_large();
    if (is_large && !watch.member_was_ahead()) {
        // The known revision may be the large one. A watch of the future has no such gap.
        EndedWatch future(link, {Revision{known.value + 1}, during, known});
        if (!future.member_was_ahead() && !future.was_too_large())
            return std::move(future).answer();
    }
    if (is_large)
        watch = EndedWatch(link,
                           {.from = known, .during = during, .known = known, .in_fragments = true});
    if (watch.is_good() && !watch.has_news() && watch.member_was_ahead())
        return read_late_revision(link, known, is_large);
    return std::move(watch).answer();
}

// Whatever is unusual ends the batches. The next read begins there, and deals with it.
Answer<NextChanges> read_changes_in_batches(Link& link, Revision known, Span during, Span pause) {
    const Instant end = clock::since_boot() + during;
    std::optional<NextChanges> all;
    std::size_t size = 0;
    while (size < batches_size_max) {
        const Span left = std::max(end - clock::since_boot(), pause);
        EndedWatch watch(
            link, {.from = known, .during = left, .known = known, .ends_when_caught_up = true});
        if (!watch.is_good() || !watch.has_news()) break;
        auto batch = std::get<NextChanges>(std::move(watch).answer());
        const bool is_first = !all;
        if (is_first) all = NextChanges{{}, batch.newest};
        for (Change& change : batch.changes) {
            if (!is_first && change.revision == known) continue;
            size += change.record.size();
            all->changes.push_back(std::move(change));
        }
        known = all->changes.back().revision;
        if (clock::since_boot() >= end) break;
        std::this_thread::sleep_for(std::chrono::microseconds(pause.us));  // changes gather
    }
    if (all) return std::move(*all);
    return read_changes_after(link, known, std::max(end - clock::since_boot(), pause));
}

}  // namespace quorate::etcd
