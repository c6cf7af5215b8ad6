// Programs that a test runs: started, awaited, and ended by their process id.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorate::test {

// Enough for anything on a slow machine; no test waits for it to pass.
inline constexpr std::chrono::seconds patience{180};

// Polls until the condition holds. False: it did not hold within `patience`. The pauses grow up to
// `pause`, because many conditions start a program and would otherwise keep a core busy.
bool eventually(const std::function<bool()>& condition,
                std::chrono::milliseconds pause = std::chrono::milliseconds(200));

struct Ran {
    int status = -1;  // 128 + signal when one ended it
    std::string out;
    std::string err;
};

// Runs a program to its end.
Ran run(const std::vector<std::string>& command);

// QUORATE_BINARY, else quorate from the PATH.
std::string quorate_binary();

// A command line as quorate printed it for a person.
Ran type(const std::string& line);

// A child of this program. It is killed together with the object.
class Process {
  public:
    Process() = default;  // none
    Process(const std::vector<std::string>& command, const std::filesystem::path& log) {
        start(command, log);
    }
    explicit Process(pid_t forked) : pid_(forked) {}
    ~Process() { kill(); }
    Process(Process&& other) noexcept : pid_(std::exchange(other.pid_, 0)) {}
    Process& operator=(Process&& other) noexcept {
        std::swap(pid_, other.pid_);
        return *this;
    }

    // What it prints is appended to `log`. It dies with the thread that started it.
    void start(const std::vector<std::string>& command, const std::filesystem::path& log);
    pid_t pid() const { return pid_; }  // 0: there is none, or it has ended
    void signal(int number) const;
    void suspend() const;  // returns when every thread is stopped
    void resume() const;
    void kill();           // returns when it is gone
    int stop(int signal);  // sends it, and awaits the exit
    // The exit status as in Ran; -1: there is no process.
    int await_exit();
    std::optional<int> ended();  // the same, if it has ended

  private:
    std::optional<int> reap(int options);

    pid_t pid_ = 0;
};

// Also for a process that is not a child of this program. A zombie has ended.
bool alive(pid_t pid);
// All its threads are stopped or have ended. A thread inside fsync delays the effect of SIGSTOP.
bool stands_still(pid_t pid);

// Every living process that has `text` in its command line, except this program.
std::vector<pid_t> processes_about(const std::string& text);

}  // namespace quorate::test
