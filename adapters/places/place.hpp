// The place in which an agent runs: all that differs for it between a server and a pod, from its
// configuration to the meaning of SIGTERM. The agent never asks which one it is. Both pass the same
// tests (tests/contract/store).
//
//                   server/server_place.hpp     pod/pod_place.hpp
//     settings      cluster/setup.json          the chart's ConfigMap
//     paths         the server's directory      the volume, and the pod's /run
//     network       names of a hosts file       names of the headless Service
//     CA            the agreement of servers    a Secret
//     store         the agreement of servers    StatefulSet, ConfigMap, Lease
//     a stop        under systemd, as in a pod  waits until the quorum can spare the member
//     people read   also systemd's journal      also Events and the pod's conditions
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "adapters/base/exit_code.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/ports/checks.hpp"
#include "adapters/ports/conditions.hpp"
#include "adapters/ports/notices.hpp"
#include "adapters/ports/record_store.hpp"
#include "adapters/ports/stop_terms.hpp"

namespace quorate::agent {

// Why an agent did not start or did not end by its own decision, and the exit code of its process.
struct AgentFailure {
    Exit exit = Exit::failed;
    Failure cause;
};
using AgentResult = std::expected<void, AgentFailure>;

inline std::unexpected<AgentFailure> ends_with(Exit exit, Failure cause) {
    return std::unexpected(AgentFailure{exit, std::move(cause)});
}

class Place {
  public:
    virtual ~Place() = default;

    // What the agent is started with, as far as that is known without waiting.
    virtual AgentConfig config() const = 0;
    // Completes it, except for `self`, `paths` and the size of the journal. It may wait for the
    // network; the agent holds its lock by then, and opens its journal meanwhile.
    virtual AgentResult prepare(AgentConfig& config) = 0;
    // Called last, however far the agent came. Returns how its process is to end.
    virtual AgentResult finish(AgentResult ended) = 0;

    virtual std::shared_ptr<RecordStore> store() const = 0;
    // Reports the changes of the store on this loop.
    virtual std::unique_ptr<StoreWatch> watch(Loop& loop) const = 0;

    // What a SIGTERM means now. Blocks for a few seconds at most, and may be called by any one
    // thread at a time. A Failure: the meaning is unknown for now.
    virtual Result<StopTerms> stop_terms() = 0;
    // The place waits for a stopping agent much longer than a stop takes. So the agent may wait for
    // the quorum, and must limit the stop itself.
    virtual bool has_long_grace() const = 0;

    // Check::settings and Check::record, and in a pod Check::volume_claim.
    virtual std::vector<PlaceCheck> checks() const = 0;
    // The node of Kubernetes that runs this replica; empty: none, or not known yet. For any thread.
    virtual std::string node() const { return {}; }

    // Null: the place has no such channel to people.
    virtual std::shared_ptr<Notices> notices() const = 0;
    virtual std::shared_ptr<Conditions> conditions() const = 0;
};

}  // namespace quorate::agent
