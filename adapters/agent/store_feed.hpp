// Turns what the shared store reports into observations for the core: the desired replicas, the
// cluster record, and a stop request together with the number of replicas that explains it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/base/record_store.hpp"
#include "adapters/log/log.hpp"
#include "core/model/observation.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class StoreFeed {
  public:
    struct Hooks {
        std::function<void(Observation)> post;
        std::function<const Facts&()> facts;  // as the core has them now
    };

    // `desired_wait`: how long a stop request waits for a store that does not answer.
    StoreFeed(Loop& loop, RecordStore& store, std::unique_ptr<StoreWatch> watch, log::Log& log,
              Span desired_wait, Hooks hooks);

    Result<void> start();
    void stop();

    void request_stop();                                      // of the agent; call it once
    Instant stop_asked_at() const { return stop_asked_at_; }  // since boot; zero: not asked

  private:
    static constexpr Span stop_ask_period = seconds(1);

    void desired_is(const Result<std::optional<Desired>>& incoming);
    void record_is(const Result<std::optional<ClusterRecord>>& incoming);
    void complain(const Failure& failure);
    void learn_what_a_stop_means();

    RecordStore& store_;
    log::Log& log_;
    Span desired_wait_;
    Hooks hooks_;
    std::unique_ptr<StoreWatch> watch_;
    Tasks tasks_;
    Timer ask_again_;
    std::optional<Desired> desired_;
    std::optional<RecordSeen> posted_record_;
    std::string complained_;
    Instant stop_asked_at_;
};

}  // namespace quorate::agent
