// The backup beside this replica's etcd. Its program runs only while the core wants it here; it
// writes its state to a file, which the agent shows to people.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/host/backup_report.hpp"
#include "adapters/host/side_program.hpp"
#include "adapters/log/log.hpp"

namespace quorate::host {

struct BackupSpec {
    std::string store;  // for people
    SideProgramSpec program;
    std::filesystem::path report;  // the program writes its state there, as JSON
};

class Backup {
  public:
    // To be used on the thread that runs the loop. `tasks` must be stopped before this ends.
    Backup(Loop& loop, Tasks& tasks, BackupSpec spec,
           std::function<void(log::Level, const std::string&)> log_line);

    void run(bool wanted);
    // Reads the program's state anew, if it runs; report() shows it later.
    void read_state();
    BackupReport report() const { return {spec_.store, wanted_, state_}; }

  private:
    Tasks& tasks_;
    const BackupSpec spec_;
    SideProgram program_;
    bool wanted_ = false;
    std::string state_;  // as BackupSpec::report was last read
};

}  // namespace quorate::host
