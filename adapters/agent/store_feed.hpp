// Turns what the shared store reports into observations for the core: the desired replicas and
// the cluster record.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapters/log/log.hpp"
#include "adapters/ports/record_store.hpp"
#include "core/findings.hpp"
#include "core/model/observation.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class StoreFeed {
  public:
    struct Hooks {
        std::function<void(Observation)> post;
        std::function<const Facts&()> facts;  // as the core has them now
    };

    StoreFeed(std::unique_ptr<StoreWatch> watch, log::Log& log, Hooks hooks);

    Result<void> start();
    void stop();

    // Also takes what another part of the agent has read.
    void desired_is(const Result<std::optional<Desired>>& incoming);

    // Why etcd is not started, if the store has refused or missed every read so far. The core knows
    // only that it has no answer.
    std::optional<Finding> problem() const;

  private:
    void record_is(const Result<std::optional<ClusterRecord>>& incoming);
    struct FailedRead {
        Instant since;  // wall time
        std::string cause;
    };
    void note(std::optional<FailedRead>& last, const Failure& failure);

    log::Log& log_;
    Hooks hooks_;
    std::unique_ptr<StoreWatch> watch_;
    std::optional<Desired> desired_;
    std::optional<RecordSeen> posted_record_;
    // nullopt: the last read has succeeded.
    std::optional<FailedRead> failed_desired_;
    std::optional<FailedRead> failed_record_;
};

}  // namespace quorate::agent
