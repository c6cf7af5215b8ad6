#include "adapters/process/recorded_process.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>

#include "adapters/base/reserve.hpp"
#include "adapters/process/pid_file.hpp"

namespace quorate::process {
namespace {

constexpr Span wait_after_kill = seconds(10);

}  // namespace

Result<std::optional<RecordedProcess>> RecordedProcess::find(
    const std::filesystem::path& pid_file) {
    const auto recorded = read_pid_file(pid_file);
    if (!recorded) return std::nullopt;
    // The pidfd comes first: after that, a pid that passes to another process is noticed.
    const int pidfd = static_cast<int>(::syscall(SYS_pidfd_open, recorded->pid, 0));
    // The last two mean that the pid now names a thread.
    if (pidfd < 0 && (errno == ESRCH || errno == EINVAL || errno == ENOENT)) return std::nullopt;
    if (pidfd < 0) return failed("inspect the recorded process", errno, pid_file);
    RecordedProcess process(recorded->pid, std::make_shared<FileDescriptor>(pidfd));
    if (identify(recorded->pid) != recorded || process.ends_within(Span{})) return std::nullopt;
    return process;
}

bool RecordedProcess::signal(int number) const {
    return ::syscall(SYS_pidfd_send_signal, pidfd(), number, nullptr, 0) == 0 || errno == ESRCH;
}

bool RecordedProcess::ends_within(Span patience) const {
    const auto milliseconds = static_cast<int>(std::clamp(patience, Span{}, hours(24)).us / 1000);
    pollfd watched{pidfd(), POLLIN, 0};
    int ready = 0;
    do {
        ready = ::poll(&watched, 1, milliseconds);
    } while (ready < 0 && errno == EINTR);
    return ready > 0;
}

std::optional<bool> RecordedProcess::has_open(const std::filesystem::path& path) const {
    struct stat wanted {};
    if (::stat(path.c_str(), &wanted) != 0)
        return errno == ENOENT ? std::optional(false) : std::nullopt;
    const std::filesystem::path descriptors = "/proc/" + std::to_string(pid_) + "/fd";
    const auto names = names_in(descriptors);
    if (!names) return std::nullopt;
    for (const std::string& name : *names) {
        struct stat open {};
        if (::stat((descriptors / name).c_str(), &open) != 0 && errno == EACCES)
            return std::nullopt;
        if (open.st_dev == wanted.st_dev && open.st_ino == wanted.st_ino) return true;
    }
    return false;
}

std::optional<RecordedProcess> running_process(const std::filesystem::path& pid_file) {
    return RecordedProcess::find(pid_file).value_or(std::nullopt);
}

Result<bool> stop_leftover(const std::filesystem::path& pid_file, Span grace) {
    const auto process = QUORATE_TRY(RecordedProcess::find(pid_file));
    if (process && !(grace > Span{} && process->signal(SIGTERM) && process->ends_within(grace))) {
        const std::string where = "process " + std::to_string(process->pid());
        if (!process->signal(SIGKILL)) return failed("stop the leftover process", errno, where);
        if (!process->ends_within(wait_after_kill))
            return unavailable(
                "the leftover process still exists after SIGKILL; it may be stuck in I/O", where);
    }
    std::error_code error;
    return_to_reserve(pid_file);
    std::filesystem::remove(pid_file, error);
    if (error) return unavailable("cannot remove: " + error.message(), pid_file.string());
    return process.has_value();
}

}  // namespace quorate::process
