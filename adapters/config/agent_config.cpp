#include "adapters/config/agent_config.hpp"

namespace quorate::agent {

AgentConfig config_with(const Choices& choices) {
    AgentConfig config;
    config.snapshot_count = choices.snapshot_count;
    config.extra_arguments = extra_arguments_of(choices);
    config.policy = choices.policy;
    config.journal_bytes_max = choices.journal_bytes_max.value;
    config.desired_wait = choices.desired_wait;
    return config;
}

}  // namespace quorate::agent
