#include "tools/quorate/remote/await.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include "adapters/config/settings.hpp"
#include "adapters/status/findings.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {
namespace {

using Clock = std::chrono::steady_clock;

void print_problems(const Target& target, nlohmann::json problems) {
    if (const auto& cluster = target.cluster())
        spell_steps(problems, cluster->spoken().name, cluster->spoken().flags);
    std::cerr << render_problems(problems, Colour::none);
}

// Prints what a long wait is for, whenever that changes.
class Progress {
  public:
    void show(const Target& target, const nlohmann::json& status) {
        if (Clock::now() < next_) return;
        for (const nlohmann::json& problem : status["problems"]) {
            const Finding one = agent::finding_in(problem);
            const std::string line = "waiting: " + agent::headline_of(one) +
                                     (one.topic == Topic::work ? "; Quorate " + one.doing : "");
            if (!shown_.insert(line).second) continue;
            // Most problems pass by themselves, as in any restart, and need no next step.
            if (one.topic < Topic::quorum)
                std::cerr << line << std::endl;
            else
                print_problems(target, nlohmann::json::array({problem}));
            next_ = Clock::now() + quiet_for;
        }
    }

  private:
    static constexpr std::chrono::seconds quiet_for{3};

    Clock::time_point next_ = Clock::now() + quiet_for;
    std::set<std::string> shown_;
};

Exit did_not_come(const Target& target, const Awaited& awaited, const nlohmann::json& status,
                  Span timeout) {
    std::string line = "not " + awaited.state;
    if (awaited.replicas) line += " with " + std::to_string(*awaited.replicas) + " replicas";
    line += " after " + agent::to_text(timeout) + ": phase is " + plain_text(status["phase"]) +
            ", desired " + plain_text(status["desired"]) + ", ready:";
    const std::size_t before = line.size();
    for (const auto& member : status["members"])
        if (member["ready"] == true) line += " " + plain_text(member["ordinal"]);
    if (line.size() == before) line += " none";
    const Exit exit = fail(status["parked"].is_null() ? Exit::timed_out : Exit::refused, line);
    print_problems(target, status["problems"]);
    return exit;
}

}  // namespace

bool has_come(const Awaited& awaited, const nlohmann::json& status) {
    if (awaited.replicas && status["desired"] != *awaited.replicas) return false;
    // A cluster that is parked because it lost its quorum counts too.
    if (awaited.state == "quorum-lost") return status["quorum_lost"] == true;
    // One parked replica counts, although the cluster is only degraded.
    if (awaited.state == "parked") return !status["parked"].is_null();
    // An agent that still runs, but does not answer, is among the problems.
    if (awaited.state == "paused")
        return status["phase"] == "paused" && status["members"].empty() &&
               status["problems"].empty();
    return status["phase"] == awaited.state;
}

Exit await(const machine::Layout& layout, const Awaited& awaited, Span timeout) {
    Target target(layout);
    return await(target, awaited, timeout);
}

Exit await(Target& target, const Awaited& awaited, Span timeout) {
    Progress progress;
    const auto began = Clock::now();
    const auto deadline = began + std::chrono::microseconds(timeout.us);
    const auto& home = target.home();
    for (;;) {
        const auto status = target.status();
        if (status && has_come(awaited, *status)) return Exit::ok;
        if (home && !running_up(*home))
            return fail(Exit::unreachable,
                        home->root().string() +
                            ": the cluster is no longer running; start it with quorate up");
        if (status) progress.show(target, *status);
        // An API server that fails for a moment does not end the wait.
        if (Clock::now() >= deadline)
            return status ? did_not_come(target, awaited, *status, timeout)
                          : target.print_failure(status.error());
        // A short wait must not end a whole period late.
        const auto pause =
            std::clamp<Clock::duration>((Clock::now() - began) / 50, look_period / 10, look_period);
        std::this_thread::sleep_for(home ? pause : kubectl_period);
    }
}

}  // namespace quorate::cli
