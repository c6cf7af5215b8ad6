// Does the work of a StatefulSet controller and a kubelet on one machine: it runs one agent process
// for each desired replica. It starts missing agents, restarts agents that ended (with a back-off
// unless they decided to), and stops surplus agents, with SIGTERM first and SIGKILL after the grace
// period. It reads the desired replicas from cluster/desired.json as soon as that file changes. It
// never waits for changes of membership, which the agents make.
//
// etcd outlives its agent. While a replica has none, the supervisor keeps etcd's log, and stops
// etcd when the replica is no longer to run.
//
// A surplus replica that is still a voter runs until its member is removed, and `up` starts such a
// replica too: the removal needs a quorum, which may need its vote.
//
// ordered: starts replicas one after the other, each when the one before is ready, and stops them
// one at a time, the highest first. parallel: all at once. Under both policies a replica that
// crashed does not wait for the others.
//
// While `quorate migrate` has a request, it also runs the process that carries that out.
//
// Everything happens on the thread that calls run(), which must be the main thread and must have
// blocked SIGTERM, SIGINT and SIGCHLD before any other thread was made: agents get SIGTERM when the
// thread that started them ends (PR_SET_PDEATHSIG).
#pragma once

#include <sys/types.h>

#include <array>
#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "adapters/machine/layout.hpp"
#include "adapters/places/machine/setup.hpp"
#include "core/base/limits.hpp"
#include "core/model/policy.hpp"

namespace quorate::machine {

class Supervisor {
  public:
    struct Hooks {
        std::function<void(const std::string& line)> print_line;  // what it did, in a line
        // Clients are now to use so many replicas, from 0 on. A new one counts once it is a voter.
        std::function<void(std::uint32_t replicas)> endpoints_changed;
        std::function<void()> started;     // the first agents are there
        std::function<void()> stopping;    // a signal has asked for the end
        std::function<bool()> is_deleted;  // neither the cluster's files nor an etcd are left
    };

    Supervisor(Layout layout, Setup setup, Hooks hooks);

    // Runs until SIGTERM or SIGINT has arrived, or the cluster is deleted, and all agents have
    // ended.
    void run();

  private:
    using Clock = std::chrono::steady_clock;
    struct Slot {
        pid_t pid = 0;         // 0: does not run
        bool created = false;  // runs, or ended by itself and is to run again
        bool ending = false;   // was asked to end
        bool killed = false;
        bool votes = false;  // surplus, and a voter until its member is removed
        Clock::time_point started_at;
        Clock::time_point restart_at;
        Clock::time_point kill_at;
        Clock::duration backoff{};
        bool etcd_is_alone = false;  // runs without an agent
        Clock::time_point etcd_log_at;
        std::optional<Clock::time_point> etcd_kill_at;
    };

    void read_desired();
    void read_settings();
    void take_signals();
    void end_if_deleted();
    void reap();
    void ended(std::uint32_t ordinal, int status);
    void reconcile();
    void find_leader();
    bool waits_for_followers(std::uint32_t ordinal) const;
    void end_surplus();
    void start_missing();
    void start(std::uint32_t ordinal);
    void ask_to_end(std::uint32_t ordinal);
    void kill_overdue();
    void update_endpoints();
    void tend_etcd_without_agent(std::uint32_t ordinal);
    void tend_migration();
    bool may_follow(std::uint32_t ordinal);
    bool all_gone() const;
    int wait_ms() const;
    std::uint32_t wanted() const;
    bool is_to_run(std::uint32_t ordinal) const;
    bool may_be_signalled(std::uint32_t ordinal) const;

    Layout layout_;
    Setup setup_;
    Hooks hooks_;
    std::optional<Desired> desired_;
    std::string desired_fault_;  // reported once
    std::array<Slot, limits::replicas_max> slots_;
    Slot migration_;
    int stops_ = 0;  // how many stop signals came: the second one kills the agents
    std::optional<std::uint32_t> leader_;  // at the first stop signal
    Clock::time_point leader_stops_at_;
    std::uint32_t endpoints_ = 0;  // how many replicas clients are to use
    bool announced_start_ = false;
    int signals_ = -1;
    int changes_ = -1;
};

// Whether the record still lists its member, and the data is on the volume.
bool is_still_member(const Layout& layout, Ordinal ordinal);

// Blocks the signals that a Supervisor reads; call it before other threads start.
void block_signals();

// Kills agents that still run because their `up` was killed. Their etcds keep running.
Result<void> end_leftover_agents(const Layout& layout);
// The same, and stops every etcd. True: one was running.
Result<bool> end_leftovers(const Layout& layout);

}  // namespace quorate::machine
