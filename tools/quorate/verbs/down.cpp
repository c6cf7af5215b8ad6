#include <signal.h>

#include <iostream>

#include "adapters/formats/conversion/survey.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/setup/setup.hpp"
#include "adapters/server/waiting_stop.hpp"
#include "core/findings.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/replica_names.hpp"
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
                      layout.of_replica(replica).replica(replica).string() + "\n";
    }
    if (causes.empty())
        causes = "waiting: " + (running.empty() ? subject_of(layout) : named(running)) +
                 (running.size() > 1 ? " have" : " has") + " not stopped yet\n";
    std::cerr << with_names(causes) << std::flush;
}

// Its holder releases the lock when all that it runs has ended. False: nothing held it.
Result<bool> stop_holder(const std::filesystem::path& lock, const machine::Layout& layout) {
    const auto pid = machine::holder_of(lock);
    if (!pid) return false;
    const auto gone_within = [&](Span patience) {
        return Polling(patience, milliseconds(50)).until([&] {
            return machine::holder_of(lock) != pid;
        });
    };
    if (*pid <= 1 || (::kill(*pid, SIGTERM) != 0 && errno != ESRCH))
        return failure_of(FailureCause::other,
                          "its holder cannot be stopped; does that belong to another user?", lock);
    if (!gone_within(usual_stop_time)) print_what_remains(layout);
    if (gone_within(patience_of(layout))) return true;
    return failure_of(FailureCause::timed_out,
                      "process " + std::to_string(*pid) + " has not exited; see " +
                          (layout.is_of_up() ? layout.up_log().string() : "its log"));
}

Result<Outcome> down(const std::string& dir) {
    const machine::Layout layout = home_at(dir);
    QUORATE_TRY(must_not_be_in_a_pod(layout, "use kubectl scale statefulset --replicas 0"));
    name_servers(layout);
    // All formats have the same locks and pid files.
    if (!running_up(layout) && !formats::needs_conversion(layout))
        QUORATE_TRY(must_be_home(layout));
    if (is_installed(layout)) servers::let_stop_at_once(layout);
    bool something_ran = QUORATE_TRY(stop_holder(layout.up_lock(), layout));
    // Servers, agents and etcds may still run because their parent was killed.
    for (const machine::Layout& server : servers_beside(layout)) {
        something_ran |= QUORATE_TRY(stop_holder(server.run_lock(), server));
        something_ran |= QUORATE_TRY(servers::end_leftovers(server));
    }
    std::cout << (something_ran ? "stopped" : "nothing was running") << "; all data is kept in "
              << layout.home().string() << std::endl;
    if (is_installed(layout))
        std::cout << "this server starts again at the next boot, or with " << start_command(layout)
                  << std::endl;
    return Outcome{something_ran};
}

}  // namespace

void add_down(const Verb& program) {
    auto dir = std::make_shared<std::string>(default_dir());
    const Verb verb = program.add_verb("down", "stops all replicas and keeps their data");
    verb.add_option("--dir", *dir, "directory of the cluster").show_default();
    runs_change(verb, [dir] { return down(*dir); });
}

}  // namespace quorate::cli
