// The state that all agents of a cluster share: files on one machine (adapters/server/setup), or
// objects of the Kubernetes API (adapters/places/pod). Both pass the same tests
// (tests/contract/store).
//
// Every call asks the store itself, never a copy that may be old. It blocks until the store answers
// or the call times out. Any thread may call. A Failure of kind `unavailable`: nothing was changed.
#pragma once

#include <functional>
#include <optional>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/command.hpp"
#include "core/model/policy.hpp"
#include "core/model/record.hpp"

namespace quorate {

// The result of a write of the record. `conflict`: the record has changed since; `now` is its
// content.
struct Swapped {
    bool conflict = false;
    std::optional<ClusterRecord> now;
};

class RecordStore {
  public:
    virtual ~RecordStore() = default;

    // nullopt: no number of replicas is set yet.
    virtual Result<std::optional<Desired>> desired() = 0;

    // nullopt: there is no record. A Failure of kind `refused` says why the record cannot be read.
    virtual Result<std::optional<ClusterRecord>> record() = 0;
    // Compare-and-swap on the revision. A fence older than the newest one is a conflict too (S11).
    virtual Result<Swapped> swap(const WriteRecord& write) = 0;

    // Takes the lease over the membership. Refused while another agent holds it. Each grant has a
    // higher fence than all earlier ones. An agent that already holds the lease gets a new grant.
    virtual Result<Fence> acquire(Span ttl) = 0;
    // Refused when another agent has taken the lease since.
    virtual Result<void> renew(Fence fence, Span ttl) = 0;
    // Does nothing when this agent no longer holds the lease.
    virtual Result<void> release(Fence fence) = 0;
    // Whether this agent holds the lease with this fence for at least `margin` longer.
    virtual Result<bool> holds(Fence fence, Span margin) = 0;
    // The holder, as far as known without a request; for people. nullopt: no agent holds the lease.
    virtual std::optional<Ordinal> holder() = 0;
};

// Called with the content of the store whenever it may have changed. The same content may come
// twice. Older content never follows newer content of the same kind.
struct StoreNews {
    std::function<void(Result<std::optional<Desired>>)> desired;
    std::function<void(Result<std::optional<ClusterRecord>>)> record;
};

class StoreWatch {
  public:
    virtual ~StoreWatch() = default;  // no calls after it
    // The calls are made on the thread that runs the agent's loop.
    virtual Result<void> start(StoreNews news) = 0;
};

}  // namespace quorate
