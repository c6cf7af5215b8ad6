// A line is a connection to one replica, on which a command asks questions (questions.hpp) one
// after the other. There are three: a call in this process (answerer.hpp), the door of a server
// (door_line.hpp), and a program such as `kubectl exec POD -- quorate answer` (program_line.hpp).
// Each passes a question for the agent on to its socket (agent_socket.hpp).
//
// A request and its reply are each one line of JSON. A failure keeps its kind and its cause.
//
//     {"question":"etcd-log","arguments":{"lines":50}}
//     {"answer":"..."}
//     {"failure":{"kind":"refused","cause":"unsupported","what":"...","where":"..."}}
#pragma once

#include <cstddef>
#include <string>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::questions {

// A longer request or reply is a failure with FailureCause::too_large.
inline constexpr std::size_t request_size_max = std::size_t{64} << 10;
// Holds 100,000 usual lines of etcd's log, or a piece that ends with the largest journal record.
inline constexpr std::size_t reply_size_max = std::size_t{32} << 20;
// Files travel in pieces of about this size, so that neither side holds one in memory.
inline constexpr std::size_t piece_size = std::size_t{1} << 20;

class Line {
  public:
    virtual ~Line() = default;

    // Returns the reply. `work`: see questions.hpp. After a failure the line is of no more use.
    virtual Result<std::string> call(const std::string& request, Span work) = 0;
};

// For each type of questions.hpp.
template <class Asked>
Result<typename Asked::Answer> ask(Line& line, const Asked& question);

std::string reply_with(const Failure& failure);
Failure failure_in_reply(const std::string& reply);
Failure reply_is_too_large();

}  // namespace quorate::questions
