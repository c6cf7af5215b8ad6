// Keeps one child running: it starts the child again after an exit, with a back-off, and stops it
// with SIGTERM and then SIGKILL. An agent keeps its backup and its control plane with this, a
// server its agent and its migration, `quorate up` its servers, and the first process of a pod
// its agent.
#pragma once

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/base/loop.hpp"
#include "core/model/child.hpp"
#include "core/rules/backoff.hpp"

namespace quorate::process {

class Child;

struct KeptProgram {
    std::string name;  // in the log
    std::filesystem::path program;
    std::vector<std::string> arguments;
    std::vector<std::string> environment;  // exactly these, NAME=value
    std::filesystem::path log = {};        // for its output; empty: it shares this process's output
    std::filesystem::path pid_file = {};   // empty: it has none
    Span grace = seconds(20);              // from SIGTERM to SIGKILL
    BackoffBounds backoff{milliseconds(200), seconds(30)};
    bool may_exit = false;  // exit status 0 is no failure, and asks for a new start
    int signal_when_orphaned = SIGKILL;
};

// To be used on the thread that runs the loop, which must be the main thread.
class Keeper {
  public:
    struct Hooks {
        std::function<void(const std::string& line)> warn;
        std::function<void(const std::string& line)> note = [](const std::string&) {};
        // running() or exits() has changed. Called before the next start is decided.
        std::function<void()> changed = [] {};
        std::function<void()> before_start = [] {};
        // The child has ended without stop(), or could not be started, which counts as status 1.
        // False: there is no failure and no back-off, and only allow_start() starts it again.
        std::function<bool(const ChildExit&)> starts_again = [](const ChildExit&) { return true; };
    };

    Keeper(Loop& loop, KeptProgram program, Hooks hooks);  // starts no process
    ~Keeper();                                             // SIGKILL if it still runs

    // A change takes effect at the next start or stop.
    KeptProgram& program() { return program_; }
    // True starts the child unless it runs or waits after a failure. False leaves it running.
    void allow_start(bool allowed);
    // Forbids a start, and sends SIGTERM, and SIGKILL after the grace period. Calls `then` when the
    // child has ended; at once when there is none.
    void stop(std::function<void()> then);
    // While the child stops, its grace period begins anew.
    void renew_grace();
    // As stop(), but it is never started again.
    void leave(std::function<void()> then);
    // Does nothing when there is no child.
    void signal(int number);
    void forget_failures() { failures_in_a_row_ = 0; }

    bool running() const { return child_ != nullptr && !stopping_; }
    pid_t pid() const;                              // 0: there is no child
    std::uint32_t exits() const { return exits_; }  // failures, also to start
    const std::string& last_exit() const { return last_exit_; }

  private:
    void start();
    void ended(const ChildExit& exit);
    void fail(const std::string& why);
    void start_after(Span pause);

    Loop& loop_;
    KeptProgram program_;
    const Hooks hooks_;
    Timer start_timer_;
    Timer kill_timer_;
    bool may_start_ = false;
    bool leaving_ = false;
    bool stopping_ = false;
    bool backing_off_ = false;
    Instant started_at_;  // since boot
    std::uint32_t exits_ = 0;
    std::string last_exit_;
    std::uint32_t failures_in_a_row_ = 0;
    std::vector<std::function<void()>> when_away_;
    std::unique_ptr<Child> child_;
};

}  // namespace quorate::process
