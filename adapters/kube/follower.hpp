// Follows one object of the API server on a thread of its own: a list, then watches that continue
// from its version. The list is a quorum read, so a state is never older than the one before it.
//
// If the API server is down, slow or refuses, it is asked again at growing intervals.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <stop_token>
#include <thread>

#include "adapters/kube/client.hpp"

namespace quorate::kube {

// Each span varies by a quarter, so that the agents of many clusters do not ask at once.
struct FollowPace {
    // Also the time for which a server that hangs with its connections open can go unnoticed.
    Span watch_length;
    Span pause_min;  // after a failure; it doubles with each one in a row
    Span pause_max;
    // While the Role allows no list or no watch, the object is read this often. nullopt: it is not.
    std::optional<Span> read_period = {};
};

class Follower {
  public:
    // All are called on the thread of the Follower.
    struct Hooks {
        std::function<void(const Json&)> saw;  // null: there is no such object
        std::function<void(Failure)> failed = [](const Failure&) {};
        // Until the next state arrives, a change would be missed.
        std::function<void()> interrupted = [] {};
        // Asked before each request. False ends the thread.
        std::function<bool()> is_wanted = [] { return true; };
    };
    Follower(std::shared_ptr<const Client> client, Resource resource, FollowPace pace, Hooks hooks);

  private:
    void run(const std::stop_token& stop);
    // Both return the answer that ended the last request.
    Result<Answer> list_and_watch(const std::stop_token& stop);
    Result<Answer> watch_from(std::string version, const std::stop_token& stop);
    void read_for(Span span, const std::stop_token& stop);
    void report(const Result<Answer>& answer) const;
    Span with_jitter(Span span);

    const std::shared_ptr<const Client> client_;
    const Resource resource_;
    const FollowPace pace_;
    const Hooks hooks_;
    std::minstd_rand random_{std::random_device{}()};
    std::jthread thread_;  // last, because it uses all of the above
};

}  // namespace quorate::kube
