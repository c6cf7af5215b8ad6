// The agent's gRPC service, on a unix socket that only the agent's user may open. It has no state
// of the agent: the handlers supply all answers.
//
// gRPC's threads call the handlers, several at once, from start() until the destructor returns.
// Handlers must be thread-safe and return within the client's deadline, about a second for most.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/api/explained.hpp"
#include "adapters/base/result.hpp"

namespace quorate::api {

inline constexpr std::size_t followers_max = 8;         // live views at once
inline constexpr std::size_t follower_queue_max = 256;  // a slower view loses the oldest

// A call whose handler is empty is refused.
struct Handlers {
    std::function<std::string()> status = {};             // JSON
    std::function<std::vector<Explained>()> recent = {};  // for a new live view, the oldest first
    std::function<Result<std::string>()> recover_plan = {};  // JSON
    std::function<Result<void>(const std::string& token)> approve_recovery = {};
    // These two wait for the record, and return the agent's refusal; empty: there is none.
    std::function<Result<std::string>(const std::string& json)> request_operation = {};
    std::function<Result<std::string>(OperationId id)> cancel_operation = {};
};

class Server {
  public:
    // Replaces a stale socket. Refused when another process listens on it.
    static Result<std::unique_ptr<Server>> start(const std::filesystem::path& socket,
                                                 Handlers handlers);
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;
    ~Server();  // ends open calls and removes the socket

    // Sends a decision to the live views. Any thread may call it; it never blocks for long.
    void publish(const Explained& explained);

  private:
    struct Running;
    explicit Server(std::unique_ptr<Running> running);

    std::unique_ptr<Running> running_;
};

}  // namespace quorate::api
