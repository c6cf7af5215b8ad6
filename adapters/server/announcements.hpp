// What a running server says about itself, in its log and to systemd.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "adapters/log/priority.hpp"
#include "adapters/questions/questions.hpp"
#include "core/consensus/protocol.hpp"

namespace quorate::servers {

class Announcements {
  public:
    using PrintLine = std::function<void(const std::string&)>;

    // `name`: of this server. `print_line` writes to stdout.
    Announcements(std::string name, PrintLine print_line);

    // A disk that fails does so every second, so the same line is printed once a minute.
    void warn(const std::string& line);
    void note(const std::string& line);  // the same for a line that reports no trouble
    void stopping();
    // Each announces only what has changed since its last call.
    void follow(const consensus::ServerView& view);
    void follow(const questions::MemberService& service);

  private:
    void print(log::Priority priority, const std::string& line) const;
    bool is_news(const std::string& line);

    const std::string name_;
    const PrintLine print_line_;
    std::map<std::string, Instant> printed_;  // until when each is not repeated
    std::string trouble_;
    std::string agent_trouble_;
    bool stop_waits_ = false;
    std::uint32_t voters_ = 0;  // as last printed
};

// "3 servers. One may fail."
std::string tolerance_of(std::uint32_t voters);

}  // namespace quorate::servers
