// Both ends of the line to the replica of another server: POSTs to its door, which passes them on
// to a `quorate answer` of its own. In a child process, a large or damaged database cannot take the
// server's memory or end it, and a reload does not wait for a survey.
//
// A door limits the age of a connection, and a survey may take longer. So each POST waits only
// briefly, and the asker repeats it until the reply is there. A repeated POST is harmless: the door
// knows it by its number.
//
// A question for the agent needs none of this. Its request is the body of a single POST, which the
// door passes on to the agent's socket.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "adapters/questions/line.hpp"

namespace quorate::questions {

class DoorLine final : public Line {
  public:
    // Returns the body of the door's response, which may have reply_size_max bytes.
    using Post = std::function<Result<std::string>(std::string body, Span deadline)>;

    explicit DoorLine(Post post);
    ~DoorLine() override;  // closes the line at the door

    Result<std::string> call(const std::string& request, Span work) override;

  private:
    const Post post_;
    const std::uint64_t id_;
    std::uint64_t requests_ = 0;
    bool door_answers_ = false;
};

// The lines that are open at a door. Several threads may call; each call may block for seconds,
// or for the work of a question for the agent.
class OpenLines {
  public:
    static constexpr std::size_t lines_max = 16;
    // An asker that is silent for this long has gone.
    static constexpr Span silence_max = minutes(1);

    // `command` starts `quorate answer`.
    OpenLines(std::vector<std::string> command, std::filesystem::path agent_socket)
        : command_(std::move(command)), agent_socket_(std::move(agent_socket)) {}

    // The response to one POST of a DoorLine. Empty: the reply is not there yet. An empty
    // body only asks whether the door answers, and gets an empty response.
    std::string respond(const std::string& body);
    // Closes the lines that have not been used for this long.
    void close_silent(Span silence);

  private:
    struct Open;
    Result<std::shared_ptr<Open>> find_or_open(std::uint64_t id, bool is_new);
    void close_where(const std::function<bool(std::uint64_t id, const Open&)>& is_over);

    const std::vector<std::string> command_;
    const std::filesystem::path agent_socket_;
    std::mutex mutex_;
    std::map<std::uint64_t, std::shared_ptr<Open>> lines_;
};

}  // namespace quorate::questions
