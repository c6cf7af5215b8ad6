// Keeps `quorate migrate run` running while the directory of a server has a request of `migrate
// apply` or `migrate abort`.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/process/child.hpp"

namespace quorate::servers {

class MigrationProcess {
  public:
    using PrintLine = std::function<void(const std::string& line)>;
    MigrationProcess(Loop& loop, machine::Layout layout, PrintLine print_line);

    // Starts the process if it is needed and does not run. To be called every second.
    void tend();
    // Lets it open the old store again, and kills it after the grace period, or at the second call.
    // It is not started again.
    void stop(std::function<void()> then);

  private:
    void exited(const ChildExit& exit);

    Loop& loop_;
    const machine::Layout layout_;
    const PrintLine print_line_;
    std::function<void()> stopped_;  // set once it is to stop
    Timer kill_timer_;
    std::unique_ptr<process::Child> child_;
};

}  // namespace quorate::servers
