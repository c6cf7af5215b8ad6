// Writes an agent's notices to the journal of systemd, each as one line with its priority. Unlike
// the agent's log, that journal outlasts the data disk, and is where operators look.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "adapters/clock/clock.hpp"
#include "adapters/ports/notices.hpp"

namespace quorate::log {

class SystemdNotices final : public Notices {
  public:
    // A step that is repeated within this time, such as each start of an etcd that keeps exiting,
    // is written only once.
    static constexpr Span repeat_period = minutes(1);

    // `stream`: the socket of the journal. `with_names` puts the names of servers into a text.
    SystemdNotices(int stream, std::function<std::string(const std::string&)> with_names,
                   std::function<Instant()> now = clock::since_boot);

    void report(Notice notice) override;

  private:
    bool repeats(const Notice& notice);

    const int stream_;
    const std::function<std::string(const std::string&)> with_names_;
    const std::function<Instant()> now_;
    std::map<std::string, Instant> last_reported_;  // by text
};

}  // namespace quorate::log
