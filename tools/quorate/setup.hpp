// cluster/setup.json: what `quorate up` decided for this directory and every agent needs. Agents
// read no other settings, so all of them use the same ones until the next `up`.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>

#include "adapters/base/result.hpp"
#include "adapters/config/settings.hpp"

namespace quorate::cli {

using Assignments = std::map<std::string, std::string>;  // values of settings, by key

struct Setup {
    std::filesystem::path etcd;  // absolute
    // Replicas that run another etcd, in the middle of an upgrade.
    std::map<std::uint32_t, std::filesystem::path> etcd_of;
    bool tls = true;
    std::uint16_t port_base = 2379;
    agent::Choices choices;
    Assignments assigned;  // the choices that came from --set, which the next `up` keeps
};

// The etcd that this replica runs.
const std::filesystem::path& etcd_of(const Setup& setup, Ordinal ordinal);

// nullopt: `up` was never called here.
Result<std::optional<Setup>> read_setup(const std::filesystem::path& file);
Result<void> write_setup(const std::filesystem::path& file, const Setup& setup);

}  // namespace quorate::cli
