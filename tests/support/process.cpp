#include "tests/support/process.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <stdexcept>
#include <string_view>
#include <thread>

#include "tests/support/environment.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::test {
namespace fs = std::filesystem;
namespace {

// etcd and etcdctl read ETCD_* and ETCDCTL_* variables as flags.
std::vector<char*> environment() {
    std::vector<char*> kept;
    for (char** entry = environ; *entry != nullptr; ++entry)
        if (!std::string_view(*entry).starts_with("ETCD")) kept.push_back(*entry);
    kept.push_back(nullptr);
    return kept;
}

// Makes only async-signal-safe calls between fork and exec, because gRPC's threads are running.
// posix_spawn cannot let a child die with its parent.
pid_t spawn(std::vector<std::string> command, int out, int err) {
    std::vector<char*> argv;
    for (std::string& word : command)
        argv.push_back(word.data());
    argv.push_back(nullptr);
    const auto envp = environment();
    const pid_t pid = ::fork();
    if (pid < 0) throw std::runtime_error("fork failed");
    if (pid > 0) return pid;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::dup2(out, STDOUT_FILENO);
    ::dup2(err, STDERR_FILENO);
    ::execvpe(argv[0], argv.data(), envp.data());
    ::_exit(127);
}

// Collects in memory what a program prints.
class Output {
  public:
    Output() : file_(::memfd_create("output", MFD_CLOEXEC)) {
        if (file_ < 0) throw std::runtime_error("memfd_create failed");
    }
    ~Output() { ::close(file_); }
    Output(const Output&) = delete;
    Output& operator=(const Output&) = delete;

    int file() const { return file_; }
    std::string text() const { return text_of("/proc/self/fd/" + std::to_string(file_)); }

  private:
    const int file_;
};

}  // namespace

bool eventually(const std::function<bool()>& condition, std::chrono::milliseconds pause) {
    const auto until = std::chrono::steady_clock::now() + patience;
    auto next = std::chrono::milliseconds(1);
    while (!condition()) {
        if (std::chrono::steady_clock::now() > until) return false;
        next = std::min(2 * next, pause);
        std::this_thread::sleep_for(next);  // no event announces what other processes do
    }
    return true;
}

Ran run(const std::vector<std::string>& command) {
    const Output out;
    const Output err;
    const int status = Process(spawn(command, out.file(), err.file())).await_exit();
    return {status, out.text(), err.text()};
}

std::string quorate_binary() {
    const std::string given = variable("QUORATE_BINARY");
    return given.empty() ? "quorate" : given;
}

Ran type(const std::string& line) {
    return run({"/bin/sh", "-c",
                "PATH=" + fs::path(quorate_binary()).parent_path().string() + ":$PATH; " + line});
}

void Process::start(const std::vector<std::string>& command, const fs::path& log) {
    const int file = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0) throw std::runtime_error("cannot open " + log.string());
    *this = Process(spawn(command, file, file));
    ::close(file);
}

void Process::signal(int number) const {
    if (pid_ > 0) ::kill(pid_, number);
}

void Process::suspend() const {
    signal(SIGSTOP);
    if (pid_ > 0) ::waitpid(pid_, nullptr, WUNTRACED);
}

void Process::resume() const { signal(SIGCONT); }
void Process::kill() { stop(SIGKILL); }

int Process::stop(int number) {
    signal(number);
    return await_exit();
}

int Process::await_exit() { return reap(0).value_or(-1); }
std::optional<int> Process::ended() { return reap(WNOHANG); }

std::optional<int> Process::reap(int options) {
    if (pid_ <= 0) return std::nullopt;
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(pid_, &status, options)) < 0 && errno == EINTR) {
    }
    if (ended == 0) return std::nullopt;
    pid_ = 0;
    if (ended < 0) return std::nullopt;  // reaped elsewhere
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static bool has_thread_other_than(std::string_view states, pid_t pid) {
    // Every thread counts: the first one may be a zombie while others still end, and until then the
    // process holds its files and locks.
    std::error_code gone;
    fs::directory_iterator threads("/proc/" + std::to_string(pid) + "/task", gone);
    for (; !gone && threads != fs::directory_iterator(); threads.increment(gone)) {
        // "PID (NAME) STATE ...": the name may contain anything, so the last parenthesis ends it.
        const std::string stat = text_of(threads->path() / "stat");
        const std::size_t name_end = stat.rfind(')');
        if (name_end != std::string::npos && name_end + 2 < stat.size() &&
            states.find(stat[name_end + 2]) == std::string_view::npos)
            return true;
    }
    return false;
}

bool alive(pid_t pid) { return has_thread_other_than("ZX", pid); }
bool stands_still(pid_t pid) { return !has_thread_other_than("TZX", pid); }

std::vector<pid_t> processes_about(const std::string& text) {
    std::vector<pid_t> pids;
    for (const auto& entry : fs::directory_iterator("/proc")) {
        const std::string name = entry.path().filename();
        pid_t pid = 0;
        const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), pid);
        if (error != std::errc() || end != name.data() + name.size() || pid == ::getpid()) continue;
        if (text_of(entry.path() / "cmdline").find(text) != std::string::npos && alive(pid))
            pids.push_back(pid);
    }
    return pids;
}

}  // namespace quorate::test
