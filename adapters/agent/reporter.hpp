// All that an agent tells people and their programs: the log of decisions, the API socket, the
// pages for probes and metrics, and the notices and conditions of its place. Nothing here decides.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/agent/problem_ends.hpp"
#include "adapters/agent/service.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/http/shared_page.hpp"
#include "adapters/log/log.hpp"
#include "adapters/metrics/metrics.hpp"
#include "adapters/places/place.hpp"
#include "adapters/status/findings.hpp"
#include "adapters/status/health_conditions.hpp"
#include "adapters/status/notices_of.hpp"
#include "adapters/status/status.hpp"

namespace quorate::agent {

class Reporter {
  public:
    struct Hooks {
        std::function<const State&()> state;
        std::function<StatusExtras()> extras;
        std::function<ClaimChecks&()> checks;
        std::function<void(Observation)> post;     // what a person has asked for
        std::function<http::Page()> etcd_metrics;  // blocks, and is called on a worker thread
    };
    Reporter(Loop& loop, const AgentConfig& config, const Settings& settings, const Place& place,
             log::Log& log, Hooks hooks);

    metrics::Metrics& metrics() { return metrics_; }

    // The agent can run without its HTTP pages. Without its API, `wait` and `status` cannot find
    // it, so only that is a Failure.
    Result<void> start();
    void stop();

    void decided(const Record& record);
    void peer_reported(Ordinal peer);
    void publish();
    // Call it every second. Announces problems, their ends, and jumps of the system clock.
    void tick(Instant now);

  private:
    StatusExtras extras() const;
    std::vector<ClaimVerdict> claims(StatusExtras extras) const;
    void judge_health(const std::vector<Finding>& findings, const Prompt& prompt, Instant now);
    void publish_conditions(const StatusExtras& now);
    void answer(const http::Call& call, http::Respond respond);
    http::Page page(std::string_view path);

    Loop& loop_;
    const AgentConfig& config_;
    const Settings& settings_;
    const Place& place_;
    log::Log& log_;
    const Hooks hooks_;
    metrics::Metrics metrics_;
    Announcer announcer_;
    ProblemEnds problem_ends_;
    SlowMessage problem_;
    std::optional<Condition> summary_;
    clock::JumpWatch jumps_;
    std::string last_step_;                      // step_in()
    Epoch epoch_;                                // of the last state that was published
    std::optional<std::uint32_t> size_reached_;  // StatusExtras::size_reached
    // Since boot: when another agent last reported, or when no report was expected.
    Instant peer_reported_at_ = clock::since_boot();
    http::SharedPage etcd_metrics_;
    Tasks etcd_metrics_tasks_;
    std::unique_ptr<http::Server> pages_;
    std::unique_ptr<Service> service_;
};

}  // namespace quorate::agent
