// Checks the options that an adopted etcd would get at the next start of its unit. The owner's
// tools write the unit's EnvironmentFile, or etcd's configuration file, long before that start.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/base/file_stamps.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/config/systemd_syntax.hpp"
#include "adapters/ports/checks.hpp"

namespace quorate::servers {

// Runs etcd, without data or ports, only after one of the files has changed. One thread at a time
// may use it.
class OwnersOptionsCheck {
  public:
    // `unit_folders`: where systemd finds units, the one that prevails first.
    // `config_copy`: a file that this check may write.
    OwnersOptionsCheck(std::vector<std::filesystem::path> unit_folders,
                       std::filesystem::path config_copy)
        : unit_folders_(std::move(unit_folders)), config_copy_(std::move(config_copy)) {}

    // `running`: with the variables of the last start. Unknown: what has changed since the first
    // call can be tried only by a start.
    CheckOutcome run(const agent::OwnersEtcd& running);

  private:
    std::vector<std::filesystem::path> unit_folders_;
    std::filesystem::path config_copy_;
    std::optional<agent::OwnersEtcd> first_;  // with the configuration file as it was then
    agent::Assignments first_command_;
    std::set<std::string> names_from_files_;  // of variables; one that is taken out is unset
    std::map<std::filesystem::path, FileStamp> first_stamps_;
    std::optional<std::vector<FileStamp>> passed_stamps_;
};

}  // namespace quorate::servers
