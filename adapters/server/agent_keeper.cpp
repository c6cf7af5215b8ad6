#include "adapters/server/agent_keeper.hpp"

#include <algorithm>
#include <csignal>

#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/reserve.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/questions/agent_socket.hpp"
#include "adapters/questions/ask_status.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/waiting_stop.hpp"

namespace quorate::servers {
namespace {

constexpr Span probe_pause = seconds(1);
static_assert(probe_pause + agent::ask_deadline < AgentKeeper::service_age_max);

agent::Choices choices_in(const machine::Layout& layout) {
    return kept_setup(layout).value_or(machine::Setup()).choices;
}

// A server's name must be looked up in the hosts file alone. gRPC's own resolver would also ask DNS
// for the other family of addresses, and etcd's Go runtime may use the machine's resolver.
std::vector<std::string> agent_environment() {
    std::vector<std::string> all = whole_environment();
    std::erase_if(all, [](const std::string& one) {
        return one.starts_with("NOTIFY_SOCKET=") || one.starts_with("ETCD_") ||
               one.starts_with("GODEBUG=") || one.starts_with("GRPC_DNS_RESOLVER=");
    });
    all.emplace_back("GRPC_DNS_RESOLVER=native");
    if (std::string waits = variable_of_waiting_stop(); !waits.empty())
        all.push_back(std::move(waits));
    const char* given = std::getenv("GODEBUG");
    all.push_back("GODEBUG=netdns=go" + (given == nullptr ? "" : "," + std::string(given)));
    return all;
}

process::KeptProgram agent_program(const machine::Layout& layout, Ordinal self) {
    process::KeptProgram agent = own_child("the agent", {"run"}, layout);
    agent.environment = agent_environment();
    agent.pid_file = layout.agent_pid(self);
    return agent;
}

std::filesystem::path agent_failure_file(const machine::Layout& layout) {
    return layout.cluster() / "agent-failure";
}

}  // namespace

process::KeptProgram own_child(std::string name, std::vector<std::string> verb,
                               const machine::Layout& layout) {
    const agent::Choices choices = choices_in(layout);
    verb.insert(verb.end(), {"--dir", layout.root()});
    return {.name = std::move(name),
            .program = own_program(),
            .arguments = std::move(verb),
            .environment = whole_environment(),
            .grace = choices.grace_period,
            .backoff = {choices.agent_backoff_min, choices.agent_backoff_max},
            .may_exit = true};
}

AgentKeeper::AgentKeeper(Loop& loop, machine::Layout layout, Ordinal self, Hooks hooks)
    : layout_(std::move(layout)),
      self_(self),
      hooks_(std::move(hooks)),
      agent_(loop, agent_program(layout_, self),
             {.warn = hooks_.print_line,
              .before_start = [this] { release_room(reserve_in(layout_.root())); }}),
      probe_timer_(loop),
      tasks_(loop, 1) {
    probe();
}

void AgentKeeper::read_settings() { agent_.program() = agent_program(layout_, self_); }

void AgentKeeper::probe() {
    tasks_.run([this] {
        questions::AgentLine line(layout_.of_replica(self_).socket(self_));
        const auto service = ask(line, questions::Serving{}).value_or(questions::MemberService());
        return std::function<void()>([this, service] {
            if (!service.stop_waits_for.empty()) agent_.renew_grace();
            hooks_.probed(service);
            // Until this server is an acceptor, the record survives fewer failures than etcd.
            const Span pause = service.voter == MemberId{} ? milliseconds(200) : probe_pause;
            probe_timer_.set(pause, [this] { probe(); });
        });
    });
}

void note_agent_failure(const machine::Layout& layout, const std::string& error) {
    if (error == last_agent_failure(layout)) return;
    const std::filesystem::path file = agent_failure_file(layout);
    // The caller prints the error too.
    std::ignore = error.empty() ? remove_tree(file) : replace_file(file, error);
}

std::string last_agent_failure(const machine::Layout& layout) {
    return read_file(agent_failure_file(layout)).value_or(std::nullopt).value_or("");
}

}  // namespace quorate::servers
