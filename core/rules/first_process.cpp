#include "core/rules/first_process.hpp"

namespace quorate {
namespace {

// So many deaths by a signal in a row do not end a container in which no etcd runs. The kubelet may
// wait five minutes before it starts a container again, and a restore would wait with it.
constexpr std::uint32_t kills_hidden_max = 3;
// After SIGTERM, so many more agents may try to stop etcd in order.
constexpr std::uint32_t last_agents_max = 3;

}  // namespace

AfterAgent after_stop_without_agent(AgentEnds& ends, bool etcd_runs) {
    if (!etcd_runs) return AfterAgent::end_container;
    return ++ends.last_agents > last_agents_max ? AfterAgent::stop_etcd
                                                : AfterAgent::start_last_agent;
}

AfterAgent after_agent_end(AgentEnds& ends, const AgentEnd& end) {
    if (end.ran_well) ends = {};
    const bool kubelet_must_know =
        end.code != 0 && (end.code < 128 || ends.failures >= kills_hidden_max);
    if (end.code != 0) ++ends.failures;
    if (end.was_in_order) return AfterAgent::end_container;
    if (end.pod_is_ending) return after_stop_without_agent(ends, end.etcd_runs);
    return kubelet_must_know && !end.etcd_runs ? AfterAgent::end_container
                                               : AfterAgent::start_next_agent;
}

}  // namespace quorate
