// What a server remembers of the others outside of its directory, in CONFIG/others.json. When the
// directory goes back to a copy from before they joined, only this file shows that they exist.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "core/consensus/contacts.hpp"

namespace quorate::servers {

struct RememberedServers {
    std::string cluster;
    consensus::GrowthCounts growth;  // of a proposal that was chosen
    std::vector<std::string> names;  // sorted
    std::vector<std::string> addresses;
    bool operator==(const RememberedServers&) const = default;
};

std::filesystem::path others_file(const std::filesystem::path& config_dir);

// nullopt: `self` is the only server.
std::optional<RememberedServers> others_in(const std::string& cluster,
                                           const consensus::Proposal& chosen, Ordinal self,
                                           const consensus::Addresses& addresses);

// nullopt: there is no such file, or it is damaged, or of another cluster.
std::optional<RememberedServers> read_others(const std::filesystem::path& config_dir,
                                             const std::string& cluster);
// nullopt removes the file. Does nothing if `config_dir` is empty.
Result<void> write_others(const std::filesystem::path& config_dir,
                          const std::optional<RememberedServers>& others);

// The servers that this one waits for, because its directory is from before they joined.
std::optional<RememberedServers> awaited_others(const machine::Layout& layout);
// Why it waits, as a clause.
std::string describe_awaited(const RememberedServers& others);

}  // namespace quorate::servers
