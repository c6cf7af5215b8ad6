// Tells a pod that got SIGTERM whether it may keep its etcd until the quorum can spare it. It may
// while the StatefulSet controller would create it again. It needs no right beyond those of the
// store. docs/development/decisions/rollouts-in-kubernetes.md has the observations behind this.
#pragma once

#include <memory>
#include <optional>

#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/ports/stop_terms.hpp"

namespace quorate::kube {

// To be used by one thread at a time.
class Termination {
  public:
    // `patience`: how long a refusal of the API server, or a missing pod, may be a passing one.
    Termination(std::shared_ptr<const Client> client, Names names, Ordinal self, Span patience);

    // Asks the API server; blocks for a few seconds at most. A Failure: it gave no answer.
    Result<StopTerms> terms();

  private:
    Result<StopTerms> without_rights(Failure refusal);
    bool namespace_is_being_deleted() const;
    Result<Json> read_pod(std::uint32_t ordinal) const;
    Result<bool> lower_pod_must_go_first() const;
    bool blocks_missing_pod(const Json& statefulset, const Desired& desired);

    const std::shared_ptr<const Client> client_;
    const Names names_;
    const Ordinal self_;
    const Span patience_;
    // Both since boot.
    std::optional<Instant> answered_at_;
    std::optional<Instant> pod_missing_since_;
};

}  // namespace quorate::kube
