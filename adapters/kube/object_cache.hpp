// Answers repeated reads of an object from a watch on it, so that they cost the API server nothing.
// While there is no open watch, a read goes to the API server. Thread-safe.
//
// An answer may be late, so it is no evidence for a claim and no ground for a destructive step. A
// write that starts from it has its resourceVersion, and the API server refuses an old one.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "adapters/kube/follower.hpp"

namespace quorate::kube {

class ObjectCache {
  public:
    explicit ObjectCache(std::shared_ptr<const Client> client) : client_(std::move(client)) {}

    // As Client::get. The first read of an object starts its watch, which ends once the object is
    // no longer read.
    Result<Answer> get(const Resource& resource, Span deadline);

  private:
    struct Entry {
        std::optional<Json> object;  // nullopt: no watch is open; null: there is no such object
        Instant read_at;
        bool has_ended = false;
        std::optional<Follower> follower;
    };
    std::optional<Json> watched(const Resource& resource);
    void follow(Entry& entry, const Resource& resource);

    const std::shared_ptr<const Client> client_;
    std::mutex mutex_;
    std::map<std::string, Entry> entries_;  // last, because their threads use the mutex
};

// A quorum read if `cache` is null.
Result<Answer> read_through(ObjectCache* cache, const Client& client, const Resource& resource,
                            Span deadline);

}  // namespace quorate::kube
