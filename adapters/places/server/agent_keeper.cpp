#include "adapters/places/server/agent_keeper.hpp"

#include <algorithm>
#include <csignal>

#include "adapters/base/environment.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/places/machine/generations.hpp"
#include "adapters/questions/ask_status.hpp"
#include "core/rules/slow_disks.hpp"

namespace quorate::servers {
namespace {

constexpr Span lived_well = seconds(10);   // running this long resets the back-off
constexpr Span started_well = seconds(1);  // a sooner exit is no planned restart
constexpr Span probe_pause = seconds(1);
static_assert(probe_pause + agent::ask_deadline < AgentKeeper::service_age_max);
constexpr std::int64_t probes_per_tuning = 60;

agent::Choices choices_in(const machine::Layout& layout) {
    return kept_setup(layout).value_or(machine::Setup()).choices;
}

// A server's name must be looked up in the hosts file alone. gRPC's own resolver would also ask DNS
// for the other family of addresses, and etcd's Go runtime may use the machine's resolver.
std::vector<std::string> agent_environment() {
    std::vector<std::string> all = whole_environment();
    std::erase_if(all, [](const std::string& one) {
        return one.starts_with("NOTIFY_SOCKET=") || one.starts_with("ETCD_");
    });
    all.emplace_back("GRPC_DNS_RESOLVER=native");
    if (std::getenv("GODEBUG") == nullptr) all.emplace_back("GODEBUG=netdns=go");
    return all;
}

}  // namespace

AgentKeeper::AgentKeeper(Loop& loop, machine::Layout layout, Ordinal self, Hooks hooks)
    : loop_(loop),
      layout_(std::move(layout)),
      self_(self),
      hooks_(std::move(hooks)),
      timer_(loop),
      probe_timer_(loop),
      tasks_(loop, 1) {}

void AgentKeeper::start() {
    if (std::exchange(has_started_, true)) return;
    spawn();
    probe();
}

void AgentKeeper::restart() {
    if (agent_ && !stopped_) is_restarting_ = agent_->signal(SIGKILL).has_value();
}

void AgentKeeper::spawn() {
    process::Spec spec;
    spec.program = own_program();
    spec.arguments = {"run", "--dir", layout_.root(), "--ordinal", std::to_string(self_.value)};
    spec.environment = agent_environment();
    spec.pid_file = layout_.agent_pid(self_);
    spec.output = process::Output::inherited;
    spawned_at_ = clock::since_boot();
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { exited(exit); });
    if (child) {
        agent_ = std::move(*child);
        return;
    }
    hooks_.print_line("cannot start the agent: " + text_of(child.error()));
    timer_.set(choices_in(layout_).agent_backoff_max, [this] { spawn(); });
}

void AgentKeeper::exited(const ChildExit& exit) {
    const bool is_orderly = exit.signal == 0 && exit.status == 0;
    const std::string how = exit.signal != 0
                                ? "was terminated by signal " + std::to_string(exit.signal)
                                : "exited with code " + std::to_string(exit.status);
    agent_.reset();
    if (stopped_) return stopped_();
    const Span lived = clock::since_boot() - spawned_at_;
    if (std::exchange(is_restarting_, false) || (is_orderly && lived >= started_well))
        return spawn();

    const agent::Choices choices = choices_in(layout_);
    backoff_ = lived >= lived_well || backoff_ == Span{}
                   ? choices.agent_backoff_min
                   : std::min(backoff_ * 2, choices.agent_backoff_max);
    hooks_.print_line("the agent " + how + "; restarting it in " + to_text(backoff_));
    timer_.set(backoff_, [this] { spawn(); });
}

void AgentKeeper::stop(std::function<void()> then) {
    has_started_ = true;
    timer_.cancel();
    const bool is_second = std::exchange(stopped_, std::move(then)) != nullptr;
    if (!agent_ || !agent_->signal(is_second ? SIGKILL : SIGTERM)) return stopped_();
    timer_.set(choices_in(layout_).grace_period, [this] { stop(stopped_); });
}

void AgentKeeper::kill() {
    has_started_ = true;
    timer_.cancel();
    agent_.reset();
    tuner_.reset();
    tasks_.stop();
}

// In a process of its own, since it acts as a person would, and may watch a rollout for minutes.
void AgentKeeper::tune() {
    if (tuner_ || stopped_ || clock::since_boot() < tunes_again_at_) return;
    process::Spec spec;
    spec.program = own_program();
    spec.arguments = {"server", "tune", "--dir", layout_.root()};
    spec.environment = agent_environment();
    spec.output = process::Output::inherited;
    tunes_again_at_ =
        clock::since_boot() + choices_in(layout_).policy.probe_period * probes_per_tuning;
    auto child =
        process::Child::spawn(loop_, std::move(spec), [this](const ChildExit&) { tuner_.reset(); });
    if (child) tuner_ = std::move(*child);
}

void AgentKeeper::probe() {
    tasks_.run([this] {
        Service service;
        const auto status = agent::ask_status(layout_, self_);
        if (status && status->self.ready && status->self.role == agent::Role::voter)
            service = {status->self.member_id, status->view.voters,
                       status->self.leader && status->self.agent->sync_time >= sync_is_slow_from};
        if (status && service.voters == 0) {
            service.denies_agent = status->self.agent->denies_agent;
            for (const Finding& finding : status->view.diagnosis.findings)
                if (finding.replica == self_ && service.trouble.empty())
                    service.trouble = finding.what;
        }
        return std::function<void()>([this, service] {
            hooks_.probed(service);
            if (service.leads_from_a_slow_disk) tune();
            // Until this server is an acceptor, the record survives fewer failures than etcd.
            const Span pause = service.voter == MemberId{} ? milliseconds(200) : probe_pause;
            probe_timer_.set(pause, [this] { probe(); });
        });
    });
}

}  // namespace quorate::servers
