// Executes the core's commands through the adapters. Blocking ones run on workers; etcd itself is
// started and stopped on the main thread, which lives as long as the agent. Each command that has
// an outcome posts exactly one CommandEnded.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/agent/agent.hpp"
#include "adapters/agent/backup.hpp"
#include "adapters/agent/comparison.hpp"
#include "adapters/agent/etcd_stop.hpp"
#include "adapters/agent/members.hpp"
#include "adapters/agent/prober.hpp"
#include "adapters/base/file_stamps.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/process/child.hpp"
#include "adapters/process/ready_socket.hpp"
#include "adapters/seed/former_data.hpp"
#include "adapters/seed/restorer.hpp"
#include "core/engine/ports.hpp"

namespace quorate::agent {

class Outbox final : public OutboxPort {
  public:
    using Post = std::function<void(Observation)>;
    struct Hooks {
        Post post;
        std::function<void(Instant)> wake_at;
        std::function<void(std::string)> exit;
        std::function<void(const std::vector<Ordinal>&)> ask_peers;
        std::function<std::optional<Desired>()> desired;       // as the core knows it; main thread
        std::function<std::optional<ClusterRecord>()> record;  // the same
        // First ends what must not outlive etcd, then calls back on the main thread, perhaps at
        // once.
        std::function<void(std::function<void()>)> before_etcd_stops;
        std::function<void(const std::string&)> log;  // a line for people
        std::function<void(bool)> run_backup;         // true: from now on; false: no longer
        std::function<void(Backup::Question)> ask_backup;
        std::function<AskForHash(Ordinal)> agent_of;                    // on any thread
        std::function<bool()> etcd_shares_port = [] { return false; };  // asked at each start
        std::function<void(CommandId, const BreakTie&, Span within)> break_tie = {};
    };

    Outbox(Loop& loop, const AgentConfig& config, const Settings& settings, RecordStore& store,
           Tasks& tasks, Members& members, Prober& prober, Hooks hooks);
    ~Outbox() override;

    void release(std::span<const Command> commands) override;

    // Supervises the etcd that an earlier agent has left running; the core decides whether it
    // stays. nullopt: there is none. Call it once, before any command.
    Result<std::optional<RunningEtcd>> find_running_etcd();

    // The core judges an upgrade by the release that the agent found at its start. So while no etcd
    // runs, another release in that path ends the agent, and the next one judges it. True: it ends.
    bool exit_for_other_release();

    // The first half of another agent's RemoveMember (EtcdStop::drain).
    void drain_etcd(std::function<void()> drained);

    std::int32_t etcd_pid() const;
    // Fingerprints of the authorities that the running etcd trusts: it reads ca.crt once, when it
    // starts [v3.5.35 client/pkg/transport/listener.go, ServerConfig and ClientConfig]. Empty: etcd
    // does not run, or does not use TLS.
    const std::vector<std::string>& etcd_trusts() const { return etcd_trusts_; }
    FormerDataKeeper& former_data() { return former_data_; }
    const FormerDataKeeper& former_data() const { return former_data_; }
    // The agent ends. An etcd that still runs is left to the next agent.
    void abandon_etcd();

  private:
    struct Execute;  // one overload per command

    using Work = std::function<CommandEnded(CommandId)>;
    void on_worker(const Command& command, Work work);
    void at_store(const Command& command, Work work);
    void in(Tasks& tasks, const Command& command, Work work);
    void ended(CommandEnded outcome);
    void start_etcd(const Command& command, const StartEtcd& start);
    void stop_etcd(const Command& command, const StopEtcd& stop);
    std::optional<Ordinal> replica_to_drain(const RemoveMember& remove) const;
    void etcd_exited(const ChildExit& exit);
    void acquired(const Command& command, const AcquireLease& acquire);
    void renew_after(Span pause);
    bool still_fenced(Fence fence) const;
    std::optional<std::string> doubt_of_desired(const std::optional<Desired>& assumed) const;

    Loop& loop_;
    const AgentConfig& config_;
    std::vector<FileStamp> etcd_stamps_;  // when its release was last seen to be the same
    const Settings& settings_;
    RecordStore& store_;
    disk::Volume volume_;
    FormerDataKeeper former_data_;
    Restorer restorer_;
    // The store's own threads, so that a slow etcd does not delay the renewal of the lease.
    Tasks store_tasks_;
    // Work on the volume, one task at a time. Storage that hangs delays nothing else.
    Tasks volume_tasks_;
    std::atomic<std::uint64_t> examination_ = 0;  // the newest command to examine
    Tasks& tasks_;
    Members& members_;
    Prober& prober_;
    Hooks hooks_;
    std::unique_ptr<process::Child> etcd_;
    std::vector<std::string> etcd_trusts_;
    std::unique_ptr<process::ReadySocket> etcd_ready_;
    bool passed_initial_check_ = false;  // holds for the next start only
    bool stop_waits_ = false;            // for what must end before etcd
    EtcdStop etcd_stop_;
    Timer renew_timer_;
    Fence held_;
    Span ttl_;
};

}  // namespace quorate::agent
