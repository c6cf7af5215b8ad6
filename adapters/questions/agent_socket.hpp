// Both ends of an agent's unix socket, on which it answers the questions of AgentQuestion
// (questions.hpp). Each request (line.hpp) is the body of one POST. Only the agent's user may open
// the socket.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/questions/line.hpp"
#include "adapters/questions/questions.hpp"

namespace quorate::questions {

// The `work` of the question in this request. nullopt: it is not for an agent.
std::optional<Span> work_of_agent(const std::string& request);

// A call is `unavailable` when no agent listens, and `unknown` when no reply has come within
// `work`. It is refused when the socket is another user's. Several threads may call, also after a
// failure: each call has a connection of its own.
class AgentLine final : public Line {
  public:
    explicit AgentLine(std::filesystem::path socket) : socket_(std::move(socket)) {}

    Result<std::string> call(const std::string& request, Span work) override;

  private:
    const std::filesystem::path socket_;
};

// The agent's reply, or one with the failure of AgentLine.
std::string pass_to_agent(const std::filesystem::path& socket, const std::string& request,
                          Span work);

// The threads of an AgentSocket call these, several at once, until its destructor returns.
struct AgentAnswers {
    std::function<Status::Answer(const Status&)> status = {};
    std::function<Serving::Answer()> serving = {};  // must not block
    std::function<Result<RecoveryPlan::Answer>(const RecoveryPlan&)> recovery_plan = {};
    std::function<Result<void>(const std::string& token)> approve = {};
    // These two wait for the record. They take turns, since the core keeps only the last request.
    std::function<Result<Request::Answer>(const Operation&)> request = {};
    std::function<Result<Cancel::Answer>(OperationId)> cancel = {};
    // The recent decisions, oldest first. The thread that takes all questions calls it.
    std::function<std::vector<Explained>()> decisions = {};
    std::function<Result<void>(const RepairApproved&)> allow_repair = {};
    // It waits for the record, and takes turns with `request`.
    std::function<Result<RequestMaintenance::Answer>(const MaintenanceRequested&)> maintenance = {};
};

// Has threads of its own, so that an agent whose main thread is stuck can still say so.
class AgentSocket {
  public:
    // Requests and cancellations that run or wait for their turn. One more is `unavailable`.
    static constexpr std::size_t requests_max = 16;

    // Replaces a stale socket. Refused: another process listens on it.
    static Result<std::unique_ptr<AgentSocket>> start(const std::filesystem::path& socket,
                                                      AgentAnswers answers);
    ~AgentSocket();  // sends the answers that are being made, and removes the socket

    // Answers each DecisionsAfter that waits. Any thread may call it.
    void note_decision();

  private:
    struct Running;
    explicit AgentSocket(std::unique_ptr<Running> running);

    std::unique_ptr<Running> running_;
};

}  // namespace quorate::questions
