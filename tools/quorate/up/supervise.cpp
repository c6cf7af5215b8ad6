#include "tools/quorate/up/supervise.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <functional>
#include <iostream>
#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/places/machine/client_env.hpp"
#include "adapters/places/machine/supervisor.hpp"
#include "adapters/process/log_file.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/print/live.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/up/checks.hpp"

namespace quorate::cli {
namespace {

void supervise(const UpPlan& plan, const std::function<void(const std::string&)>& print_line,
               const std::function<void()>& started, const std::function<void()>& stopping) {
    // A folder that was only moved or unmounted may come back, and still has its links.
    const FileDescriptor folder(::open(plan.layout.cluster().c_str(), O_PATH | O_CLOEXEC));
    const auto is_deleted = [&] {
        struct stat status {};
        return ::fstat(folder.get(), &status) == 0 && status.st_nlink == 0 &&
               is_nothing_left(plan.layout, plan.setup);
    };
    machine::Supervisor supervisor(plan.layout, plan.setup,
                                   {print_line,
                                    [&](std::uint32_t replicas) {
                                        const auto done =
                                            write_client_env(plan.layout, plan.setup, replicas);
                                        if (!done) print_line(text_of(done.error()));
                                    },
                                    started, stopping, is_deleted});
    supervisor.run();
}

void print_first_commands(const UpPlan& plan) {
    const std::string dir = in_dir(plan.layout);
    std::cout << "quorate is running " << plan.desired.replicas
              << (plan.desired.replicas == 1 ? " replica in " : " replicas in ")
              << plan.layout.root().string() << "\n  quorate wait --for steady" << dir
              << "\n  quorate status" << dir << "\n  . "
              << as_word(plan.layout.client_env().string()) << "; etcdctl member list"
              << "\n  quorate down" << dir << std::endl;
}

}  // namespace

Result<void> supervise_attached(const UpPlan& plan) {
    Live live(plan.layout, "Ctrl-C stops, data is kept",
              [&] { return cluster_status(plan.layout); });
    supervise(
        plan, [&](const std::string& line) { live.print_line(line); }, [] {},
        [&] { live.note_stop(); });
    return {};
}

Result<void> supervise_detached(const UpPlan& plan, const machine::FileLock& lock) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
        return failure_of(FailureCause::other, "cannot create a pipe");
    const pid_t pid = ::fork();
    if (pid < 0) return failure_of(FailureCause::other, "cannot start a process in the background");
    if (pid > 0) {
        ::close(ends[1]);
        char word = 0;
        const bool started = ::read(ends[0], &word, 1) == 1;
        if (!started)
            return failure_of(
                FailureCause::other,
                "the background process exited before starting the agents; the reason is in " +
                    plan.layout.up_log().string());
        print_first_commands(plan);
        return {};
    }
    ::setsid();
    const int null = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    const int errors = ::open(plan.layout.up_log().c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    ::dup2(null, STDIN_FILENO);
    ::dup2(errors, STDOUT_FILENO);
    ::dup2(errors, STDERR_FILENO);
    ::close(ends[0]);
    note_pid(lock);
    process::LogFile log(plan.layout.up_log(), process::kLogMax);
    supervise(
        plan,
        [&](const std::string& line) { log.append(utc_text(clock::wall()) + " " + line + "\n"); },
        [&] {
            if (::write(ends[1], "+", 1) < 0)
                warn("the command that started this background process has exited");
        },
        [] {});
    return {};
}

Result<machine::FileLock> lock_for_up(const machine::Layout& layout) {
    Result<machine::FileLock> held = unavailable("is not locked yet", layout.up_lock());
    Polling(milliseconds(500), milliseconds(25)).until([&] {
        held = machine::FileLock::attempt(layout.up_lock());
        return held.has_value();
    });
    return held;
}

void note_pid(const machine::FileLock& lock) {
    const std::string text = std::to_string(::getpid()) + "\n";
    if (::ftruncate(lock.descriptor(), 0) != 0 ||
        ::pwrite(lock.descriptor(), text.data(), text.size(), 0) < 0)
        warn(
            "the pid could not be written to the lock file; quorate down will not find this "
            "process");
}

}  // namespace quorate::cli
