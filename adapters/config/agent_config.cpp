#include "adapters/config/agent_config.hpp"

namespace quorate::agent {

AgentConfig config_with(const Choices& choices) {
    AgentConfig config;
    config.snapshot_count = choices.snapshot_count;
    config.extra_arguments = extra_arguments_of(choices);
    config.policy = choices.policy;
    config.journal_bytes_max = choices.journal_bytes_max.value;
    config.desired_wait = choices.desired_wait;
    config.local_backup = choices.local_backup;
    config.leader_site = choices.leader_site.name;
    return config;
}

std::vector<std::string> arguments_in_force(const Choices& choices,
                                            const std::optional<OwnersEtcd>& adopted) {
    std::vector<std::string> arguments = extra_arguments_of(choices);
    if (!adopted) return arguments;
    const std::vector<std::string> owners = adopted->storage_arguments();
    arguments.insert(arguments.begin(), owners.begin(), owners.end());
    if (choices.snapshot_count != Choices().snapshot_count)
        arguments.push_back("--snapshot-count=" + std::to_string(choices.snapshot_count));
    return arguments;
}

// etcd's default was 100,000 before 3.6.
void use_owners_snapshot_count(AgentConfig& config) {
    if (config.snapshot_count != Choices().snapshot_count) return;
    const std::string count = config.adopted->option(
        "snapshot-count", config.etcd_version < Version{3, 6, 0} ? "100000" : "10000");
    config.snapshot_count = static_cast<std::uint32_t>(std::atol(count.c_str()));
}

}  // namespace quorate::agent
