#include "tools/quorate/restart.hpp"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>

#include "adapters/clock/clock.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/process/pid_file.hpp"
#include "tools/quorate/merge.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

// An etcd that fails to start so often in a row will not start by itself.
constexpr int failed_starts_max = 5;
// An etcd that rejects its data or its arguments exits sooner.
constexpr Span has_started_after = seconds(5);

pid_t agent_of(const machine::Layout& layout, Ordinal ordinal) {
    const auto agent = process::read_pid_file(layout.agent_pid(ordinal));
    return agent && process::identify(agent->pid) == *agent ? agent->pid : 0;
}

// What this agent says of itself; null while it does not answer.
nlohmann::json answer_of(const machine::Layout& layout, Ordinal ordinal) {
    for (nlohmann::json& answer : ask_status(layout))
        if (answer["self"]["ordinal"] == ordinal.value) return std::move(answer);
    return nullptr;
}

// The state of the agent that was started after `before`.
Outcome look(const machine::Layout& layout, Ordinal ordinal, pid_t before) {
    const pid_t now = agent_of(layout, ordinal);
    if (now == 0 || now == before) return {};
    const nlohmann::json answer = answer_of(layout, ordinal);
    if (!answer.is_object() || answer["self"]["agent_pid"] != now) return {};
    const nlohmann::json& parked = answer["view"]["parked"];
    if (parked.is_object() && parked["replica"] == ordinal.value)
        return {Came::parked, parked["reason"].get<std::string>() +
                                  "; next step: " + parked["next_step"].get<std::string>()};
    const nlohmann::json exit = answer["self"].value("etcd_exit", nlohmann::json());
    if (exit.is_string() && answer["self"].value("etcd_failures", 0) >= failed_starts_max)
        return {Came::parked, exit.get<std::string>()};
    if (answer["self"]["ready"] != true) return {};
    return {Came::serves, {}};
}

bool some_serves(const nlohmann::json& status) {
    return std::ranges::any_of(status["members"], serves_clients) ||
           std::ranges::any_of(status["members"], disk_stalls);
}

// Without a quorum, a good etcd does not serve either. It only keeps running.
class WaitForQuorum {
  public:
    explicit WaitForQuorum(const machine::Layout& layout) : layout_(layout) {}

    bool is_all_that_remains(Ordinal ordinal, pid_t agent_before) {
        const nlohmann::json status = cluster_status(layout_);
        nlohmann::json etcd;
        for (const nlohmann::json& member : status["members"])
            if (member["ordinal"] == ordinal.value && member["agent_pid"] != agent_before)
                etcd = member["etcd_pid"];
        const Instant now = clock::since_boot();
        if (etcd.is_null() || etcd != etcd_ || some_serves(status)) since_ = now;
        etcd_ = etcd;
        return now >= since_ + has_started_after;
    }

  private:
    const machine::Layout& layout_;
    nlohmann::json etcd_;  // its pid
    Instant since_;        // since boot
};

}  // namespace

Exit await_safe_restart(const machine::Layout& layout, std::uint32_t replicas, Span timeout) {
    const Instant asked = clock::wall();
    const Awaited steady{"steady", replicas};
    if (const Exit came = await(layout, steady, timeout); came != Exit::ok) return came;
    const Instant deadline = clock::since_boot() + timeout;
    for (std::uint32_t replica = 0; replica < replicas;) {
        const nlohmann::json answer = answer_of(layout, Ordinal{replica});
        // An agent of an older release makes no such checks.
        if (answer.is_object() && answer["self"].value("checked_us", asked.us) >= asked.us)
            ++replica;
        else if (clock::since_boot() < deadline)
            std::this_thread::sleep_for(look_period);
        else
            return fail(Exit::timed_out,
                        "replica " + std::to_string(replica) +
                            " did not pass a health check within " + agent::to_text(timeout) +
                            ", so it is not safe to restart a member; see quorate status");
    }
    return await(layout, steady, timeout);
}

Exit await_safe_restart_of(const machine::Layout& layout, std::uint32_t replicas, Ordinal ordinal,
                           Span timeout) {
    // Where authentication denies the agents, members serve although none is ready.
    const auto serves = [&](const nlohmann::json& member) {
        return member["ordinal"] == ordinal.value &&
               (member["ready"] == true || member.value("denies_agent", false));
    };
    for (const Instant deadline = clock::since_boot() + timeout;;) {
        const nlohmann::json status = cluster_status(layout);
        if (std::ranges::any_of(status["members"], serves))
            return await_safe_restart(layout, replicas, timeout);
        if (!quorum_depends_on(status, ordinal)) return Exit::ok;
        if (clock::since_boot() >= deadline)
            return fail(Exit::timed_out,
                        "replica " + std::to_string(ordinal.value) +
                            " was not restarted: too few other replicas are ready to keep the "
                            "quorum; see quorate status");
        std::this_thread::sleep_for(look_period);  // agents send no events
    }
}

Outcome restart(const machine::Layout& layout, Ordinal ordinal, Span timeout, Until until) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(timeout.us);
    const pid_t before = agent_of(layout, ordinal);
    std::optional<WaitForQuorum> waiting;
    if (until == Until::it_runs && !some_serves(cluster_status(layout))) waiting.emplace(layout);
    if (before > 1) ::kill(before, SIGTERM);
    for (;;) {
        Outcome outcome = look(layout, ordinal, before);
        if (outcome.came != Came::not_yet) return outcome;
        if (waiting && waiting->is_all_that_remains(ordinal, before))
            return {Came::awaits_quorum, "its etcd is running, but the cluster has no quorum"};
        if (std::chrono::steady_clock::now() >= deadline)
            return {Came::not_yet, "it is still not serving after " + agent::to_text(timeout) +
                                       "; see quorate status and " +
                                       layout.etcd_log(ordinal).string()};
        std::this_thread::sleep_for(look_period);  // agents answer questions, and send no events
    }
}

}  // namespace quorate::cli
