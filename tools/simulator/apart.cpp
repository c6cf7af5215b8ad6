#include "tools/simulator/apart.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <string>
#include <system_error>
#include <type_traits>
#include <utility>

namespace quorate::cli {
namespace {

using sim::Figures;
using sim::RunVerdict;

// Both ends run the same program, so numbers are sent as they are in memory.
static_assert(std::is_trivially_copyable_v<Figures>);

bool send_all(int fd, const void* bytes, std::size_t size) {
    const char* at = static_cast<const char*>(bytes);
    while (size > 0) {
        const ssize_t sent = ::send(fd, at, size, MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) continue;
        if (sent <= 0) return false;
        at += sent;
        size -= static_cast<std::size_t>(sent);
    }
    return true;
}

bool receive_all(int fd, void* bytes, std::size_t size) {
    char* at = static_cast<char*>(bytes);
    while (size > 0) {
        const ssize_t got = ::recv(fd, at, size, 0);
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return false;
        at += got;
        size -= static_cast<std::size_t>(got);
    }
    return true;
}

bool send_text(int fd, const std::string& text) {
    const std::size_t size = text.size();
    return send_all(fd, &size, sizeof size) && send_all(fd, text.data(), size);
}

bool receive_text(int fd, std::string& text) {
    std::size_t size = 0;
    if (!receive_all(fd, &size, sizeof size)) return false;
    text.resize(size);
    return receive_all(fd, text.data(), size);
}

bool send_verdict(int fd, const RunVerdict& verdict) {
    const Figures& figures = verdict;
    const std::size_t count = verdict.violations.size();
    bool sent = send_all(fd, &figures, sizeof figures) && send_text(fd, verdict.what) &&
                send_all(fd, &count, sizeof count);
    for (const Violation& violation : verdict.violations)
        sent = sent && send_text(fd, violation.id) && send_text(fd, violation.what);
    return sent;
}

std::optional<RunVerdict> receive_verdict(int fd) {
    RunVerdict verdict;
    Figures& figures = verdict;
    std::size_t count = 0;
    if (!receive_all(fd, &figures, sizeof figures) || !receive_text(fd, verdict.what) ||
        !receive_all(fd, &count, sizeof count))
        return std::nullopt;
    verdict.violations.resize(count);
    for (Violation& violation : verdict.violations)
        if (!receive_text(fd, violation.id) || !receive_text(fd, violation.what))
            return std::nullopt;
    return verdict;
}

// noexcept: an exception ends the process here. It must not reach the stack frames that were copied
// from the parent.
[[noreturn]] void serve(int fd, const LifeProcess::Live& live) noexcept {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::signal(SIGINT, SIG_IGN);  // the parent handles Ctrl-C: it waits for running lives
    std::uint64_t seed = 0;
    while (receive_all(fd, &seed, sizeof seed) && send_verdict(fd, live(seed))) {
    }
    ::_exit(0);
}

void flush() {
    std::cout.flush();
    std::fflush(nullptr);
}

// Flushes first, or parent and child would both print what is still buffered.
pid_t fork_flushed() {
    flush();
    return ::fork();
}

int status_of(pid_t pid) {
    int status = 0;
    while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

std::string how_it_ended(int status) {
    if (!WIFSIGNALED(status))
        return "the simulation process exited with status " + std::to_string(WEXITSTATUS(status));
    const int signal = WTERMSIG(status);
    return "the simulation process was killed by signal " + std::to_string(signal) + " (" +
           ::strsignal(signal) + ")";
}

}  // namespace

void LifeProcess::start() {
    int ends[2] = {-1, -1};
    pid_ = -1;
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0) {
        pid_ = fork_flushed();
        if (pid_ == 0) {
            ::close(ends[0]);
            serve(ends[1], live_);
        }
    }
    error_ = errno;
    if (ends[1] >= 0) ::close(ends[1]);
    fd_ = ends[0];
}

int LifeProcess::await() {
    ::close(std::exchange(fd_, -1));
    return status_of(std::exchange(pid_, -1));
}

LifeProcess::~LifeProcess() {
    if (pid_ <= 0) return;
    ::kill(pid_, SIGKILL);
    await();
}

void LifeProcess::begin(std::uint64_t seed) {
    seed_ = seed;
    if (pid_ <= 0) start();
    send_all(fd_, &seed, sizeof seed);  // end() notices a process that is gone
}

bool LifeProcess::is_over() const {
    pollfd life{fd_, POLLIN, 0};
    return fd_ < 0 || ::poll(&life, 1, 0) > 0;
}

RunVerdict LifeProcess::end() {
    if (pid_ > 0)
        if (auto verdict = receive_verdict(fd_)) return std::move(*verdict);
    RunVerdict verdict;
    verdict.seed = seed_;
    verdict.ending = pid_ > 0 ? sim::Ending::crashed : sim::Ending::simulator_fault;
    verdict.what =
        pid_ > 0 ? how_it_ended(await())
                 : "cannot start a simulation process: " + std::generic_category().message(error_);
    return verdict;
}

RunVerdict run_apart(const sim::Tape& tape, const sim::LifeOptions& options) {
    LifeProcess process([&](std::uint64_t) { return sim::run_tape(tape, options); });
    process.begin(tape.seed);
    return process.end();
}

std::optional<int> do_apart(const std::function<int()>& work) {
    const pid_t pid = fork_flushed();
    if (pid == 0) {
        const int code = [&]() noexcept { return work(); }();
        flush();
        ::_exit(code);
    }
    if (pid < 0) return std::nullopt;
    const int status = status_of(pid);
    if (!WIFEXITED(status)) return std::nullopt;
    return WEXITSTATUS(status);
}

}  // namespace quorate::cli
