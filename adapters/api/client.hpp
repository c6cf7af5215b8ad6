// Calls one agent over its unix socket. Every call ends at its deadline. A call is `unavailable`
// when no agent listens, `unknown` when no answer came in time, and `refused`, with the agent's
// message, when the agent refused it. May be used from several threads at once.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/api/explained.hpp"
#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::api {

class Client {
  public:
    explicit Client(std::filesystem::path socket);
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;
    ~Client();

    Result<std::string> status(Span deadline);
    Result<std::string> recover_plan(Span deadline);
    Result<void> approve_recovery(const std::string& token, Span deadline);
    // Each returns the reason for which the agent refuses it; empty: the record has it.
    Result<std::string> request_operation(const std::string& json, Span deadline);
    Result<std::string> cancel_operation(OperationId id, Span deadline);

    // Calls `on_decision` for each decision after event `after`. Returns when the agent ends or
    // when any thread calls stop_following(). After stop_following(), every further call returns at
    // once.
    Result<void> follow(EventSeq after, const std::function<void(const Explained&)>& on_decision);
    void stop_following();

  private:
    struct Wire;
    std::unique_ptr<Wire> wire_;
};

}  // namespace quorate::api
