#include "adapters/kube/watch.hpp"

#include <algorithm>
#include <chrono>
#include <random>

#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"

namespace quorate::kube {
namespace {

constexpr Span call_deadline = seconds(5);
constexpr Span watch_length = minutes(5);
constexpr Span desired_period = seconds(3);
constexpr Span first_pause = milliseconds(200);
constexpr Span longest_pause = seconds(10);

Failure failed(const Result<Answer>& answer, const Resource& resource) {
    return answer ? failure_of(*answer, resource) : answer.error();
}

}  // namespace

ObjectWatch::ObjectWatch(Loop& loop, std::shared_ptr<const Client> client, Names names,
                         std::shared_ptr<ApiStore> store)
    : loop_(loop),
      client_(std::move(client)),
      names_(std::move(names)),
      store_(std::move(store)),
      seed_(std::random_device{}()) {}

ObjectWatch::~ObjectWatch() {
    {
        const std::lock_guard guard(mutex_);
        stop_ = true;
    }
    stopped_.notify_all();
    if (record_.joinable()) record_.join();
    if (desired_.joinable()) desired_.join();
}

Result<void> ObjectWatch::start(StoreNews news) {
    news_ = std::make_shared<StoreNews>(std::move(news));
    record_ = std::thread([this] { follow_record(); });
    desired_ = std::thread([this] { look_at_desired(); });
    return {};
}

void ObjectWatch::deliver(Result<std::optional<Desired>> desired) {
    loop_.post([alive = std::weak_ptr(news_), desired = std::move(desired)] {
        if (const auto news = alive.lock()) news->desired(desired);
    });
}
void ObjectWatch::deliver(Result<std::optional<ClusterRecord>> record) {
    loop_.post([alive = std::weak_ptr(news_), record = std::move(record)] {
        if (const auto news = alive.lock()) news->record(record);
    });
}

bool ObjectWatch::pause(Span span) {
    std::unique_lock lock(mutex_);
    stopped_.wait_for(lock, std::chrono::microseconds(with_jitter(span).us),
                      [this] { return stop_.load(); });
    return !stop_;
}

// A random span from 3/4 to 5/4, so that the agents of many clusters do not ask at once.
Span ObjectWatch::with_jitter(Span span) {
    seed_ = seed_ * 6364136223846793005ULL + 1442695040888963407ULL;
    return Span{span.us * 3 / 4 + static_cast<std::int64_t>(
                                      (seed_ >> 33) % static_cast<std::uint64_t>(span.us / 2 + 1))};
}

void ObjectWatch::follow_record() {
    const Resource resource = record_of(names_);
    Span wait = first_pause;
    Span wait_to_watch = first_pause;
    while (!stop_) {
        // Starts with a list: a watch can continue from its version even while there is no record.
        auto listed = client_->list(resource, call_deadline);
        if (!listed || !listed->ok()) {
            Failure failure = failed(listed, resource);
            failure.kind = FailureKind::unavailable;
            deliver(Result<std::optional<ClusterRecord>>(tl::unexpected(std::move(failure))));
            if (!pause(wait)) return;
            wait = std::min(wait * 2, longest_pause);
            continue;
        }
        wait = first_pause;
        const Json& items = field(listed->body, "/items");
        deliver(store_->saw(items.empty() ? Json() : items.front()));
        std::string version = text_field(listed->body, "/metadata/resourceVersion");
        // Continues from the last version until the server has forgotten it.
        while (!stop_) {
            const Instant begun = clock::since_boot();
            auto ended = client_->watch(
                resource, version, with_jitter(watch_length), stop_,
                [this, &version](Event event, const Json& object) {
                    version = text_field(object, "/metadata/resourceVersion", version);
                    if (event == Event::bookmark) return;
                    deliver(store_->saw(event == Event::deleted ? Json() : object));
                });
            // After a watch that lasted, the next one starts at once. Watches that end early are
            // started at growing intervals, whichever side ends them.
            const bool lasted = clock::since_boot() >= begun + longest_pause;
            if (lasted) wait_to_watch = first_pause;
            if (ended && ended->ok() && lasted) continue;
            // The next list helps after a version that is too old, and after a broken connection.
            // If the API refuses the watch, only the lists continue, and the log says why.
            Span wanted;
            if (ended && !ended->ok() && ended->status != 410) {
                Failure failure = failure_of(*ended, resource);
                failure.kind = FailureKind::unavailable;
                deliver(Result<std::optional<ClusterRecord>>(tl::unexpected(std::move(failure))));
                wanted = ended->retry_after;
            }
            if (!pause(std::max(wait_to_watch, wanted))) return;
            wait_to_watch = std::min(wait_to_watch * 2, longest_pause);
            if (!ended || !ended->ok()) break;
        }
    }
}

void ObjectWatch::look_at_desired() {
    const Resource resource = statefulset_of(names_);
    std::string uid;
    std::int64_t generation = 0;
    Span wait = desired_period;
    while (!stop_) {
        auto answer =
            client_->get(resource, generation == 0 ? Read::quorum : Read::cached, call_deadline);
        if (answer && answer->ok()) {
            wait = desired_period;
            const std::string now = text_field(answer->body, "/metadata/uid");
            const std::int64_t at = number_field(answer->body, "/metadata/generation");
            // This answer may come from an older cache than the one before.
            if (now != uid || at > generation) {
                uid = now;
                generation = at;
                auto desired = desired_in(answer->body, names_);
                deliver(desired ? Result<std::optional<Desired>>(*desired)
                                : Result<std::optional<Desired>>(tl::unexpected(desired.error())));
            }
        } else if (!answer || answer->status != 404) {
            Failure failure = failed(answer, resource);
            failure.kind = FailureKind::unavailable;
            deliver(Result<std::optional<Desired>>(tl::unexpected(std::move(failure))));
            wait = std::min(wait * 2, longest_pause * 3);
        }
        if (!pause(wait)) return;
    }
}

}  // namespace quorate::kube
