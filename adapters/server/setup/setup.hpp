// cluster/setup.json: the settings that all servers of a cluster share. A rolling restart changes
// them (generations.hpp), and so does `quorate up` before it starts its servers.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>

#include "adapters/base/result.hpp"
#include "adapters/config/settings.hpp"

namespace quorate::machine {

using Assignments = std::map<std::string, std::string>;  // values of settings, by key

struct Setup {
    std::filesystem::path etcd;  // absolute
    // Replicas that run another etcd, in the middle of an upgrade.
    std::map<std::uint32_t, std::filesystem::path> etcd_of;
    bool tls = true;
    std::uint16_t port_base = 2379;
    agent::Choices choices;
    Assignments assigned;  // the choices from `set` and --set, which the next `up` keeps
    bool operator==(const Setup&) const = default;
};

// The etcd that this replica runs.
const std::filesystem::path& etcd_of(const Setup& setup, Ordinal ordinal);

// From words of the form KEY=VALUE. Refused: a key or a value is wrong. The values of several
// etcd_arguments add up.
Result<Assignments> parse_assignments(const std::vector<std::string>& words);
// Refuses values that are valid one by one but not together, and flags that Quorate manages.
Result<void> check_choices(const agent::Choices& choices);
// Refused: these new assignments name a quota in etcd_arguments, which the setting `quota` of
// `choices` would override.
Result<void> check_quota_is_named_once(const Assignments& given, const agent::Choices& choices);
// Refused: `after` names a larger quota than `before`, and the disk that holds or will hold the
// cluster directory `data` is not twice as large. It would be full before etcd raises its alarm.
Result<void> check_quota_fits_disk(const agent::Choices& before, const agent::Choices& after,
                                   std::filesystem::path data);

// The content of the file. `file` names it in a refusal.
Result<Setup> parse_setup(const std::string& text, const std::filesystem::path& file);
std::string setup_text(const Setup& setup);

// nullopt: there is no such file.
Result<std::optional<Setup>> read_setup(const std::filesystem::path& file);

}  // namespace quorate::machine
