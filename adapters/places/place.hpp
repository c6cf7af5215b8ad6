// The place in which an agent runs: all that differs for it between one machine and a pod. The
// agent never asks which one it is. Both pass the same tests (tests/contract/store).
//
//                   machine_place.hpp         pod_place.hpp
//     paths         the cluster's directory   the volume, and the pod's /run
//     network       ports on 127.0.0.1        names of the headless Service
//     store         files                     StatefulSet, ConfigMap, Lease
//     a stop        begins at once            waits until the quorum can spare the member
//     people read   only the log              also Events and the pod's conditions
#pragma once

#include <memory>

#include "adapters/base/conditions.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/notices.hpp"
#include "adapters/base/record_store.hpp"
#include "adapters/base/stop_terms.hpp"
#include "adapters/config/paths.hpp"

namespace quorate::agent {

class Place {
  public:
    virtual ~Place() = default;

    virtual Paths paths() const = 0;
    virtual Network network() const = 0;

    virtual std::shared_ptr<RecordStore> store() const = 0;
    // Reports the changes of the store on this loop.
    virtual std::unique_ptr<StoreWatch> watch(Loop& loop) const = 0;

    // What a SIGTERM means now. Blocks for a few seconds at most, and may be called by any one
    // thread at a time. A Failure: the meaning is unknown for now.
    virtual Result<StopTerms> stop_terms() = 0;
    // The place waits for a stopping agent much longer than a stop takes. So the agent may wait for
    // the quorum, and must limit the stop itself.
    virtual bool has_long_grace() const = 0;

    // Null: the place has no such channel to people.
    virtual std::shared_ptr<Notices> notices() const = 0;
    virtual std::shared_ptr<Conditions> conditions() const = 0;
};

}  // namespace quorate::agent
