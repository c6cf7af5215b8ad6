// An optional program beside etcd: a control plane that keeps its objects in etcd, or the backup.
// It is started when etcd is usable, has ended before etcd is stopped, and is started again when it
// ends by itself. Its exit never affects etcd. While etcd is down it keeps running and reconnects
// by itself.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/log/log.hpp"
#include "adapters/process/child.hpp"
#include "adapters/status/control_plane_report.hpp"
#include "core/base/instant.hpp"
#include "core/rules/backoff.hpp"

namespace quorate::agent {

enum class EtcdUse { usable, not_usable };

class SideProgram {
  public:
    struct Hooks {
        std::function<void(log::Level, const std::string&)> log_line;
        std::function<void()> changed;  // running() or exits() changed
    };

    // Starts no process by itself. To be used on the thread that runs the loop.
    SideProgram(Loop& loop, SideProgramSpec spec, Hooks hooks);
    ~SideProgram();  // SIGKILL if it still runs
    SideProgram(const SideProgram&) = delete;
    SideProgram& operator=(const SideProgram&) = delete;

    // Takes effect at the next start.
    void set_command(std::vector<std::string> arguments, std::vector<std::string> environment);
    // Starts the program if etcd is usable and it does not run.
    void etcd_is(EtcdUse use);
    // Sends SIGTERM, and SIGKILL after the grace period. Calls `then` when the process has ended,
    // at once when there is none. It is started again when etcd is usable again.
    void stop(std::function<void()> then);
    // The same, but it is never started again.
    void leave(std::function<void()> then);
    // Sends it this signal. Does nothing when it does not run.
    void signal(int number);

    bool running() const { return child_ != nullptr && !stopping_; }
    std::uint32_t exits() const { return exits_; }  // exits by itself, and failed starts
    ControlPlaneReport report() const;

  private:
    void start();
    void ended(const ChildExit& exit);
    void start_later(const std::string& why);

    Loop& loop_;
    SideProgramSpec spec_;
    const Hooks hooks_;
    Timer start_timer_;
    Timer kill_timer_;
    EtcdUse etcd_ = EtcdUse::not_usable;
    bool leaving_ = false;
    bool stopping_ = false;
    bool backing_off_ = false;
    Instant started_at_;  // since boot
    std::uint32_t exits_ = 0;
    std::string last_exit_;
    std::uint32_t failures_in_a_row_ = 0;
    std::vector<std::function<void()>> when_away_;
    std::unique_ptr<process::Child> child_;
};

}  // namespace quorate::agent
