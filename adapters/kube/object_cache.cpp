#include "adapters/kube/object_cache.hpp"

#include <utility>

#include "adapters/clock/clock.hpp"

namespace quorate::kube {
namespace {

// An agent has four such watches or more, so they are long. While one is not open the reads go to
// the API server, so there is no hurry to open it again.
constexpr FollowPace cache_pace{
    .watch_length = minutes(30), .pause_min = seconds(5), .pause_max = minutes(2)};
// Agents read each object once a minute.
constexpr Span unread_for_max = minutes(5);

}  // namespace

Result<Answer> ObjectCache::get(const Resource& resource, Span deadline) {
    std::optional<Json> object = watched(resource);
    if (!object) return client_->get(resource, Read::quorum, deadline);
    return Answer{object->is_null() ? 404 : 200, std::move(*object), {}};
}

std::optional<Json> ObjectCache::watched(const Resource& resource) {
    const std::lock_guard guard(mutex_);
    // The thread of such an entry does not take the mutex again.
    std::erase_if(entries_, [](const auto& one) { return one.second.has_ended; });
    Entry& entry = entries_[to_text(resource)];
    entry.read_at = clock::since_boot();
    if (!entry.follower) follow(entry, resource);
    return entry.object;
}

void ObjectCache::follow(Entry& entry, const Resource& resource) {
    const auto keep = [this, &entry](std::optional<Json> object) {
        const std::lock_guard guard(mutex_);
        entry.object = std::move(object);
    };
    const auto is_wanted = [this, &entry] {
        const std::lock_guard guard(mutex_);
        // With an object, the watch is still open and `interrupted` is yet to be called.
        const bool is_read = clock::since_boot() < entry.read_at + unread_for_max;
        entry.has_ended = !is_read && !entry.object;
        return is_read;
    };
    entry.follower.emplace(
        client_, resource, cache_pace,
        Follower::Hooks{
            .saw = [keep](const Json& object) { keep(std::optional<Json>(std::in_place, object)); },
            .interrupted = [keep] { keep(std::nullopt); },
            .is_wanted = is_wanted});
}

Result<Answer> read_through(ObjectCache* cache, const Client& client, const Resource& resource,
                            Span deadline) {
    return cache != nullptr ? cache->get(resource, deadline)
                            : client.get(resource, Read::quorum, deadline);
}

}  // namespace quorate::kube
