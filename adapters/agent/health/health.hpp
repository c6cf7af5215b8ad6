// Checks what a probe over an open connection cannot show: that etcd accepts a new connection, that
// its files exist, that its disk takes a write, and that it stays up. The findings decide readiness
// and are reported to people, and a rolling restart waits for them. They never stop etcd or change
// the membership.
#pragma once

#include <optional>
#include <vector>

#include "adapters/agent/agent.hpp"
#include "adapters/agent/health/crash_loop.hpp"
#include "adapters/agent/members.hpp"
#include "adapters/agent/prober.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/process/usage.hpp"
#include "core/findings.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

// An agent or a disk that is silent for so long hangs. A busy one takes a few seconds at most.
inline constexpr Span hangs_after = seconds(10);

class Health {
  public:
    Health(Loop& loop, const AgentConfig& config, Members& members, const Prober& prober);

    // Call it every second.
    void tick(const State& state, pid_t etcd);
    // Call it after each decision of the core.
    void follow(const State& state);
    // Call it before the core gets the exit. Adds the cause if the kernel knows it.
    void etcd_exited(const State& state, ChildExit& exit);
    // Call it with the outcome of each StartEtcd. A process that cannot be spawned never exits.
    void start_ended(const CommandEnded& ended);

    // A rolling restart begins. A disk that has just begun to hang looks healthy, so only a full
    // check that begins after this call counts.
    void check_anew() { ++round_; }

    std::vector<Finding> problems(const State& state) const;
    bool storage_fails() const { return run_.storage.has_value(); }
    // Why the absence of problems proves nothing for now; empty: it does.
    std::string doubt(const State& state) const;

    // The median duration of the last test writes; 0 before the first.
    Span sync_time_so_far() const;
    std::optional<Span> sync_time() const;  // nullopt: there are too few of them yet
    std::optional<Bytes> disk_free() const { return disk_free_; }  // at the last full check

  private:
    struct Findings;
    // What is known of the etcd process that runs now.
    struct Run {
        pid_t pid = 0;
        Instant full_check_at;       // since boot: when the next one is due
        int failed_connections = 0;  // in a row
        std::optional<Finding> storage;
        std::optional<Finding> connections;
        std::optional<Finding> writes;
        std::optional<Finding> authentication;
    };

    struct OutOfMemory {
        Instant at;     // since boot
        Bytes allowed;  // the limit at that time
    };

    Bytes allowed_memory() const;  // 0: no limit
    void check(const State& state);
    void checked(const Findings& found);
    bool write_has_passed(const etcd::Answer<Done>& answer, Instant began);

    const AgentConfig& config_;
    Members& members_;
    const Prober& prober_;
    const process::MemoryGroup memory_;
    // An exit is compared with the count before the last: the last may include this kill already.
    std::uint64_t oom_kills_;
    std::uint64_t oom_kills_before_;
    CrashLoop crashes_;
    Instant first_crash_;  // wall time
    std::optional<Finding> last_exit_;
    std::optional<OutOfMemory> last_oom_;  // the cause of `last_exit_`, while it is shown
    std::optional<Finding> refused_start_;
    std::optional<Finding> split_;  // adapters/status/split_note.hpp
    Run run_;
    std::vector<Span> sync_times_;  // the oldest first
    std::optional<Bytes> disk_free_;
    std::uint64_t round_ = 0;         // counts the calls of check_anew()
    std::uint64_t passed_round_ = 0;  // in which the last full check began that found nothing
    // How long the present check has taken. Counted in ticks, so that a machine that was suspended
    // does not blame its disk.
    std::optional<Span> checking_for_;
    Tasks tasks_;  // its own thread, which may hang with the disk
};

}  // namespace quorate::agent
