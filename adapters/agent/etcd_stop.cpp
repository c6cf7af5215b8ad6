#include "adapters/agent/etcd_stop.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/etcd/held_watch.hpp"
#include "adapters/process/port_users.hpp"
#include "core/rules/client_port.hpp"

namespace quorate::agent {
namespace {

constexpr Span status_limit = seconds(1);
// No further successor is tried after this long.
constexpr Span handover_limit = seconds(3);
constexpr Span drain_period = seconds(1);
constexpr Span port_check_period = milliseconds(200);
// Requests that were proposed before the removal are applied before it.
constexpr Span settle_period = milliseconds(300);
constexpr Span hold_limit = seconds(10);  // etcd ends the watch before

process::PortUsers users_of_client_port(const AgentConfig& config) {
    const std::string& url = config.network.own_client_url;
    return process::users_of_port(
        static_cast<std::uint16_t>(std::atoi(url.c_str() + url.rfind(':') + 1)));
}

// The voters other than `own`, `preferred` first.
std::vector<ListedMember> successors(etcd::Client& client, MemberId own, MemberId preferred) {
    auto answer = client.members(Freshness::local, status_limit);
    auto* list = std::get_if<MemberList>(&answer);
    if (list == nullptr) return {};
    std::erase_if(list->members, [&](const auto& one) { return one.learner || one.id == own; });
    std::stable_partition(list->members.begin(), list->members.end(),
                          [&](const auto& one) { return one.id == preferred; });
    return list->members;
}

// False: the member still leads, although another voter serves.
bool give_up_leadership(const AgentConfig& config, Members& members, MemberId preferred) {
    const Instant given_up = clock::since_boot() + handover_limit;
    const auto client = members.client(config.self);
    const MemberStatus own = client->status(status_limit);
    if (!own.answers || own.leader != own.member_id) return true;
    bool another_serves = false;
    const auto& addresses = config.network.members;
    for (const ListedMember& voter : successors(*client, own.member_id, preferred)) {
        const auto address = std::ranges::find(addresses, voter.name, &ReplicaAddress::name);
        if (address == addresses.end() || clock::since_boot() >= given_up) continue;
        // A member that is stopping itself no longer answers.
        const Ordinal ordinal{static_cast<std::uint32_t>(address - addresses.begin())};
        if (!members.client(ordinal)->status(status_limit).serves) continue;
        another_serves = true;
        const auto moved = client->move_leader(voter.id, transfer_limit);
        const auto* refusal = std::get_if<Refused>(&moved);
        if (std::holds_alternative<Done>(moved) ||
            (refusal != nullptr && refusal->refusal == Refusal::not_leader))
            return true;
    }
    return !another_serves;
}

}  // namespace

EtcdStop::EtcdStop(Loop& loop, const AgentConfig& config, Members& members)
    : loop_(loop),
      config_(config),
      members_(members),
      tasks_(loop, 2),
      drain_timer_(loop),
      kill_timer_(loop),
      settle_timer_(loop) {}

void EtcdStop::begin(process::Child& etcd, const StopEtcd& stop, const MemberStatus& last) {
    if (std::exchange(etcd_, &etcd) != nullptr) return;
    ++stops_;
    // Neither of these leads, and the question would take its whole deadline: a learner whose port
    // is closed, and a member without a quorum.
    const bool has_no_leader = last.answers && !last.serves && last.leader == MemberId{};
    if (last.published_after != Span{} || has_no_leader) return terminate(stop.grace, false);
    tasks_.run([this, stop, number = stops_] {
        const bool still_leads = !give_up_leadership(config_, members_, stop.successor);
        return std::function<void()>([this, stop, number, still_leads] {
            if (etcd_ != nullptr && number == stops_) terminate(stop.grace, still_leads);
        });
    });
}

void EtcdStop::drain(process::Child& etcd, std::function<void()> drained) {
    if (etcd_ != nullptr || std::exchange(draining_, &etcd) != nullptr) return;
    const auto close_port = [this, drained = std::move(drained), number = stops_] {
        if (draining_ == nullptr || number != stops_) return;
        static_cast<void>(draining_->signal(SIGTERM).has_value());
        settle_timer_.set(settle_period, drained);
    };
    tasks_.run([this, close_port] {
        etcd::hold_watch(config_.network.own_client_url, members_.tls(), hold_limit,
                         [&] { loop_.post(close_port); });
        return std::function<void()>([] {});
    });
}

void EtcdStop::terminate(Span grace, bool still_leads) {
    const std::size_t addresses = users_of_client_port(config_).listeners.size();
    static_cast<void>(etcd_->signal(SIGTERM).has_value());
    kill_timer_.set(grace, [this] { kill(); });
    // A leader that is killed costs an election. One that is left alone hands over by itself.
    if (!still_leads) cut_streams_at(clock::since_boot() + drain_period, addresses);
}

void EtcdStop::cut_streams_at(Instant due, std::size_t addresses) {
    drain_timer_.set(addresses > 1 ? port_check_period : drain_period, [this, due, addresses] {
        const process::PortUsers users = users_of_client_port(config_);
        const Instant now = clock::since_boot();
        const bool serves_loopback = users.has_loopback_clients &&
                                     process::has_one_open(etcd_->pid(), users.loopback_listeners);
        const StopStep step = next_stop_step(
            {addresses, users.listeners.size(), users.has_clients, serves_loopback, now >= due});
        if (step == StopStep::wait_anew) return cut_streams_at(now + drain_period, addresses);
        if (step == StopStep::wait) return cut_streams_at(due, addresses);
        streams_were_cut_ = step == StopStep::cut_streams;
        if (streams_were_cut_) kill();
    });
}

void EtcdStop::kill() { static_cast<void>(etcd_->signal(SIGKILL).has_value()); }

ChildExit EtcdStop::exited(ChildExit exit) {
    drain_timer_.cancel();
    kill_timer_.cancel();
    etcd_ = draining_ = nullptr;
    ++stops_;
    if (std::exchange(streams_were_cut_, false) && exit.exit_class != ExitClass::removed) {
        exit.exit_class = ExitClass::stopped;
        exit.last_line = "the agent ended the planned stop without waiting for watches";
    }
    return exit;
}

void EtcdStop::abandon() {
    tasks_.stop();
    exited({});
}

}  // namespace quorate::agent
