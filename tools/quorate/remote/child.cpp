#include "tools/quorate/remote/child.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <system_error>

#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/config/settings.hpp"

namespace quorate::cli::kubectl {
namespace {

// A file without a name: a child that writes more than a pipe holds is not blocked, and no file is
// left behind.
class Memory final {
  public:
    explicit Memory(const char* name) : file_(::memfd_create(name, MFD_CLOEXEC)) {}

    int fd() const { return file_.get(); }

    bool fill(std::string_view text) const {
        for (; !text.empty();) {
            const ssize_t written = ::write(fd(), text.data(), text.size());
            if (written <= 0) return false;
            text.remove_prefix(static_cast<std::size_t>(written));
        }
        return ::lseek(fd(), 0, SEEK_SET) == 0;
    }

    std::string content() const {
        std::string text;
        char buffer[65536];
        ::lseek(fd(), 0, SEEK_SET);
        for (ssize_t n = 0; (n = ::read(fd(), buffer, sizeof buffer)) > 0;)
            text.append(buffer, static_cast<std::size_t>(n));
        return text;
    }

  private:
    FileDescriptor file_;
};

std::string last_error() { return std::generic_category().message(errno); }

// True when it ended before the deadline; it is not reaped.
bool ends_in_time(pid_t pid, Span deadline) {
    const int watched = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
    if (watched < 0) return true;  // waitpid then waits without a deadline
    const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(deadline.us);
    int ready = 0;
    do {
        const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
            until - std::chrono::steady_clock::now());
        pollfd waiting{watched, POLLIN, 0};
        ready = ::poll(&waiting, 1, left.count() > 0 ? static_cast<int>(left.count()) : 0);
    } while (ready < 0 && errno == EINTR);
    ::close(watched);
    return ready > 0;
}

// 0 for what is no file.
off_t size_of(int descriptor) {
    struct stat file {};
    return ::fstat(descriptor, &file) == 0 ? file.st_size : 0;
}

int reap(pid_t pid) {
    int status = 0;
    while (::waitpid(pid, &status, 0) < 0)
        if (errno != EINTR) return -1;
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace

const std::vector<std::string>& environment_of_kubectl() {
    static const std::vector<std::string> first = whole_environment();
    return first;
}

Result<Ran> run(const Child& child, Span deadline) {
    const std::string& program = child.command.front();
    const Memory in("in");
    const Memory out("out");
    const Memory err("err");
    if (in.fd() < 0 || out.fd() < 0 || err.fd() < 0 || !in.fill(child.input))
        return refused("cannot allocate memory for its output: " + last_error(), program);
    const auto pid = spawn({.command = child.command,
                            .input = child.in >= 0 ? child.in : in.fd(),
                            .output = child.out >= 0 ? child.out : out.fd(),
                            .errors = err.fd(),
                            .variables = environment_of_kubectl(),
                            .inherits_variables = false});
    if (!pid)
        return refused("cannot be started (" + pid.error().message() +
                           "); specify a working kubectl with --kubectl PATH",
                       program);
    bool ended = false;
    for (off_t seen = -1; !ended && seen < size_of(child.out);) {
        seen = size_of(child.out);
        ended = ends_in_time(*pid, deadline);
    }
    if (!ended) ::kill(*pid, SIGKILL);
    const int status = reap(*pid);
    if (!ended) return unavailable("timed out after " + agent::to_text(deadline), program);
    return Ran{status, out.content(), err.content()};
}

}  // namespace quorate::cli::kubectl
