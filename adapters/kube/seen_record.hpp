// The record's object as this agent last saw it. A write can start from it without a read. The API
// server compares its version, so an outdated object costs one more read and nothing else.
#pragma once

#include <mutex>
#include <optional>

#include "adapters/kube/client.hpp"
#include "core/base/ids.hpp"

namespace quorate::kube {

class SeenRecord {
  public:
    // null: there is no object, and the revision is 0.
    void is(Json object, RecordRevision revision) {
        const std::lock_guard guard(mutex_);
        object_ = std::move(object);
        revision_ = revision;
    }
    void is_unknown() {
        const std::lock_guard guard(mutex_);
        object_.reset();
    }
    // nullopt: the object has another revision, or was never seen.
    std::optional<Json> at(RecordRevision revision) const {
        const std::lock_guard guard(mutex_);
        return revision_ == revision ? object_ : std::nullopt;
    }

  private:
    mutable std::mutex mutex_;
    std::optional<Json> object_;
    RecordRevision revision_;
};

}  // namespace quorate::kube
