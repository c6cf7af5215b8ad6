// Runs a child process (etcd, the control plane) that never gets the agent's Ctrl-C. Its exit is
// reported once, with its class.
//
// - Unless it is to outlive the agent, the kernel sends it SIGKILL when the *thread* that started
//   it ends (PR_SET_PDEATHSIG). So call spawn from the main thread, which lives as long as the
//   agent.
// - It has its own session, /dev/null as input, exactly the given environment, no other open file
//   of the agent, and the limit of open files that the agent was started with.
// - Its output goes into a log file and a short tail for classification, or to the agent's own
//   output.
// - Processes that it started end with it, unless they left its process group.
// - Its pid, start time and boot are recorded before its program runs. So a later agent can
// reattach
//   or end it (recorded_process.hpp), and never mistakes another process that got the same pid.
//
// Needs Linux 5.4 (pidfd). To be used only on the thread that runs the loop.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/base/loop.hpp"
#include "adapters/base/result.hpp"
#include "adapters/process/log_file.hpp"
#include "adapters/process/recorded_process.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/child.hpp"

namespace quorate::process {

enum class Output { kept, inherited };

struct Spec {
    std::filesystem::path program;         // a path; PATH is not searched
    std::vector<std::string> arguments;    // after the program's name
    std::vector<std::string> environment;  // exactly these, NAME=value
    std::filesystem::path log;             // stdout and stderr; empty: not kept
    std::filesystem::path pid_file;        // empty: not recorded
    Bytes log_max = kLogMax;
    Output output = Output::kept;  // inherited: there is no log and nothing to classify by
    // It keeps running when the agent ends or the Child is destroyed. Needs a `pid_file`.
    bool outlives_agent = false;
    int signal_when_orphaned = SIGKILL;  // otherwise it gets this when its parent ends
};

using OnExit = std::function<void(const ChildExit&)>;

class Child {
  public:
    // `on_exit` is called once, from the loop, unless the Child is destroyed before; it may
    // destroy the Child.
    static Result<std::unique_ptr<Child>> spawn(Loop& loop, Spec spec, OnExit on_exit);

    // Supervises a process that an earlier agent spawned with this log and pid file to outlive it.
    // Only a parent learns an exit status, so the class of the exit is read from the output alone.
    static Result<std::unique_ptr<Child>> reattach(Loop& loop, RecordedProcess process, Spec spec,
                                                   OnExit on_exit);

    Child(const Child&) = delete;
    Child& operator=(const Child&) = delete;
    ~Child();  // unless it outlives the agent: SIGKILL, and waits until it is gone

    pid_t pid() const;
    bool running() const;
    std::vector<std::string> last_lines() const;

    // SIGTERM and SIGINT ask it to stop. Refused when it has ended.
    Result<void> signal(int number);

  private:
    struct Running;
    explicit Child(std::shared_ptr<Running> running);

    std::shared_ptr<Running> running_;  // shared with the handlers that wait in the loop
};

}  // namespace quorate::process
