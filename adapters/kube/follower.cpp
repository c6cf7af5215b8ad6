#include "adapters/kube/follower.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"

namespace quorate::kube {
namespace {

constexpr Span follow_call_deadline = seconds(5);
// Watches that end sooner are started at growing intervals, whichever side ends them.
constexpr Span lasting_watch = seconds(10);
// A Role seldom changes.
constexpr Span forbidden_pause_max = minutes(5);

void pause_for(Span span, const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, std::chrono::microseconds(span.us),
                                           [] { return false; });
}

}  // namespace

Follower::Follower(std::shared_ptr<const Client> client, Resource resource, FollowPace pace,
                   Hooks hooks)
    : client_(std::move(client)),
      resource_(std::move(resource)),
      pace_(pace),
      hooks_(std::move(hooks)),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void Follower::run(const std::stop_token& stop) {
    Span wait = pace_.pause_min;
    bool was_forbidden = false;
    while (!stop.stop_requested() && hooks_.is_wanted()) {
        const Instant begun = clock::since_boot();
        const Result<Answer> ended = list_and_watch(stop);
        hooks_.interrupted();
        if (stop.stop_requested()) return;
        if (clock::since_boot() >= begun + lasting_watch) wait = pace_.pause_min;
        const bool is_forbidden = ended && ended->status == 403;
        if (!is_forbidden) wait = std::min(wait, pace_.pause_max);
        // 410: the version is too old, and the next list brings a newer one.
        const bool has_failed = !ended || (!ended->ok() && ended->status != 410);
        if (has_failed && !(is_forbidden && was_forbidden)) report(ended);
        was_forbidden = is_forbidden;
        if (is_forbidden && pace_.read_period)
            read_for(with_jitter(wait), stop);
        else
            pause_for(with_jitter(std::max(wait, ended ? ended->retry_after : Span{})), stop);
        wait = std::min(wait * 2, forbidden_pause_max);
    }
}

// Starts with a list: a watch can continue from its version even while there is no object.
Result<Answer> Follower::list_and_watch(const std::stop_token& stop) {
    const auto listed = client_->list(resource_, follow_call_deadline, stop);
    if (!listed || !listed->ok()) return listed;
    const Json& items = field(listed->body, "/items");
    hooks_.saw(items.is_array() && !items.empty() ? items.front() : Json());
    auto ended = watch_from(text_field(listed->body, "/metadata/resourceVersion"), stop);
    // A connection may break at any time. Only the next list shows whether the server is away.
    return ended ? ended : Answer{200, {}, {}};
}

Result<Answer> Follower::watch_from(std::string version, const std::stop_token& stop) {
    const auto on_change = [this, &version](Event event, const Json& object) {
        version = text_field(object, "/metadata/resourceVersion", version);
        if (event != Event::bookmark) hooks_.saw(event == Event::deleted ? Json() : object);
    };
    for (;;) {
        const Instant begun = clock::since_boot();
        auto ended =
            client_->watch(resource_, version, with_jitter(pace_.watch_length), stop, on_change);
        const bool has_lasted = clock::since_boot() >= begun + lasting_watch;
        if (!ended || !ended->ok() || !has_lasted || stop.stop_requested() || !hooks_.is_wanted())
            return ended;
    }
}

void Follower::read_for(Span span, const std::stop_token& stop) {
    const Instant until = clock::since_boot() + span;
    while (!stop.stop_requested() && clock::since_boot() < until) {
        const auto answer = client_->get(resource_, Read::quorum, follow_call_deadline);
        const bool has_answered = answer && (answer->ok() || answer->status == 404);
        if (has_answered)
            hooks_.saw(answer->ok() ? answer->body : Json());
        else
            report(answer);
        const Span period = with_jitter(has_answered ? *pace_.read_period : pace_.pause_max);
        pause_for(std::min(period, until - clock::since_boot()), stop);
    }
}

// No failure of a read says anything about the object.
void Follower::report(const Result<Answer>& answer) const {
    Failure failure = answer ? failure_of(*answer, resource_) : answer.error();
    failure.kind = FailureKind::unavailable;
    hooks_.failed(std::move(failure));
}

Span Follower::with_jitter(Span span) {
    return Span{std::uniform_int_distribution(span.us * 3 / 4, span.us * 5 / 4)(random_)};
}

}  // namespace quorate::kube
