#include <signal.h>

#include <iostream>

#include "adapters/places/machine/setup.hpp"
#include "adapters/places/machine/supervisor.hpp"
#include "core/findings.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr Span margin = seconds(30);  // on top of the agents' grace period
constexpr Span usual_stop_time = seconds(5);

Span patience_of(const machine::Layout& layout) {
    const auto setup = machine::read_setup(layout.setup());
    const agent::Choices choices = setup && *setup ? (*setup)->choices : agent::Choices();
    return choices.grace_period + margin;
}

// An agent or an etcd whose disk hangs cannot even be killed.
void print_what_remains(const machine::Layout& layout) {
    std::vector<Ordinal> running;
    std::string causes;
    for (const AgentStatus& answer : ask_status(layout)) {
        const Ordinal replica = answer.self.ordinal;
        running.push_back(replica);
        if (disk_stalls(answer.self))
            causes += "waiting: " + named({replica}) +
                      " cannot stop, because its disk is not responding; check the storage of " +
                      layout.replica(replica).string() + "\n";
    }
    if (causes.empty())
        causes = "waiting: " + (running.empty() ? "quorate up" : named(running)) +
                 (running.size() > 1 ? " have" : " has") + " not stopped yet\n";
    std::cerr << causes << std::flush;
}

// `up` releases the lock when it and all its agents have ended.
bool gone_in_time(const machine::Layout& layout, pid_t pid, Span patience) {
    return Polling(patience, milliseconds(50)).until([&] { return running_up(layout) != pid; });
}

Result<void> down(const std::string& dir) {
    const machine::Layout layout = home_at(dir);
    QUORATE_TRY(must_not_be_in_a_pod(layout, "use kubectl scale statefulset --replicas 0"));
    QUORATE_TRY(must_be_home(layout));
    const auto pid = running_up(layout);
    if (pid) {
        if (*pid <= 1 || ::kill(*pid, SIGTERM) != 0)
            return failure_of(FailureCause::other,
                              layout.up_lock().string() +
                                  ": quorate up cannot be stopped; does it belong to "
                                  "another user?");
        if (!gone_in_time(layout, *pid, usual_stop_time)) print_what_remains(layout);
        if (!gone_in_time(layout, *pid, patience_of(layout)))
            return failure_of(FailureCause::timed_out, "quorate up (pid " + std::to_string(*pid) +
                                                           ") has not exited; see " +
                                                           layout.up_log().string());
    }
    // Agents and etcds may still run because their `up` was killed.
    const auto etcd_ran = QUORATE_TRY(end_leftovers(layout));
    std::cout << (pid || etcd_ran ? "stopped" : "nothing was running") << "; all data is kept in "
              << layout.root().string() << std::endl;
    if (is_installed(layout))
        std::cout << "this server starts again at the next boot, or with " << start_command(layout)
                  << std::endl;
    return {};
}

}  // namespace

void add_down(const Verb& program) {
    auto dir = std::make_shared<std::string>(default_dir());
    const Verb verb = program.add_verb("down", "stops all replicas and keeps their data");
    verb.add_option("--dir", *dir, "directory of the cluster").show_default();
    verb.runs([dir] { return down(*dir); });
}

}  // namespace quorate::cli
