// What `quorate up` is going to run: its arguments, joined with what the directory has kept from
// earlier runs, after all checks. Nothing here writes to the directory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "adapters/seed/former_identity.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/setup.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

// The arguments as given. What is missing keeps its earlier value in this directory, or gets the
// default.
struct UpArguments {
    std::optional<std::int64_t> replicas;
    std::string dir = working_dir;
    std::string etcd;
    std::optional<std::int64_t> port_base;
    bool detach = false;
    bool no_tls = false;
    std::vector<std::string> set;
    std::vector<std::string> unset;
    std::string backup;
    Source from;
    MomentArguments moment;
    bool begins_empty = false;
};

struct UpPlan {
    machine::Layout layout;                // of the server that has the newest copies
    std::optional<machine::Setup> before;  // nullopt: there is no server, and a cluster is founded
    machine::Setup setup = {};
    std::uint32_t replicas = 0;
    machine::BackupPlan backup = {};
    Version etcd_version = {};                         // of `setup.etcd`
    std::optional<agent::FormerIdentity> former = {};  // that a new cluster takes from --from
};

// Does nothing unless the directory has an older format (adapters/formats/conversion).
Result<void> convert_older_directory(const UpArguments& arguments);

// Makes all checks that are possible while another `up` may still run in the directory.
Result<UpPlan> plan_up(const UpArguments& arguments);

// --from, with what is left of a cluster that has lost its volumes.
Source source_of_from(const UpArguments& arguments, const machine::Layout& layout);

}  // namespace quorate::cli
