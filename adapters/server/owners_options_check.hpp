// Checks the options that an adopted etcd would get at the next start of its unit. The owner's
// tools write the unit's EnvironmentFile, or etcd's configuration file, long before that start.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/base/file_stamps.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/ports/checks.hpp"

namespace quorate::servers {

// Runs etcd, without data or ports, only after one of the files has changed. One thread at a time
// may use it.
class OwnersOptionsCheck {
  public:
    // `unit_folders`: where systemd finds units, the one that prevails first.
    // `folder`: where this check keeps its files.
    OwnersOptionsCheck(std::vector<std::filesystem::path> unit_folders,
                       const std::filesystem::path& folder)
        : unit_folders_(std::move(unit_folders)),
          noted_start_(folder / "unit-start.json"),
          config_copy_(folder / "tried-options.yaml") {}

    // Notes what the owner's files hold now, unless that was done in this run of the unit. Agents
    // restart and the server reloads within one run, while the unit's variables stay as they were.
    Result<void> note_start(const agent::OwnersEtcd& starting) const;

    // `running`: with the variables of the last start. Unknown: what has changed since
    // note_start() can be tried only by a start.
    CheckOutcome run(const agent::OwnersEtcd& running);

  private:
    std::vector<std::filesystem::path> unit_folders_;
    std::filesystem::path noted_start_;
    std::filesystem::path config_copy_;
    std::optional<std::vector<FileStamp>> passed_stamps_;
};

}  // namespace quorate::servers
