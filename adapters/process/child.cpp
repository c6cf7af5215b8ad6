#include "adapters/process/child.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/reserve.hpp"
#include "adapters/process/classify.hpp"
#include "adapters/process/open_files.hpp"
#include "adapters/process/output_spool.hpp"
#include "adapters/process/pid_file.hpp"
#include "adapters/process/tail.hpp"

namespace quorate::process {
namespace {

constexpr std::size_t kReadSize = std::size_t{16} << 10;
constexpr int kDrainMax = 64;  // reads after its end; a grandchild may hold the pipe and write more
constexpr Span kSpoolPeriod = milliseconds(100);
constexpr Span kQuietSpoolPeriod = seconds(1);

struct Pipe {
    FileDescriptor read;
    FileDescriptor write;
};

std::string error_text(int error) { return std::generic_category().message(error); }

std::unexpected<Failure> cannot(const std::string& what, int error, const std::string& where) {
    return unavailable("cannot " + what + ": " + error_text(error), where);
}

Result<Pipe> make_pipe() {
    std::array<int, 2> fds{};
    if (::pipe2(fds.data(), O_CLOEXEC) != 0) return cannot("create a pipe", errno, "pipe2");
    return Pipe{FileDescriptor(fds[0]), FileDescriptor(fds[1])};
}

FileDescriptor open_pidfd(pid_t pid) {
    return FileDescriptor(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
}

// For execve: pointers into strings that outlive the call.
std::vector<char*> pointers(std::vector<std::string>& strings) {
    std::vector<char*> result;
    for (std::string& string : strings)
        result.push_back(string.data());
    result.push_back(nullptr);
    return result;
}

// Everything the child needs, made before the fork.
struct Launch {
    const char* program;
    char* const* arguments;
    char* const* environment;
    int input;
    int output;   // less than 0: the agent's own
    int failure;  // gets the errno of a failure; closed by a successful exec
    int gate;     // gets a byte when the child is recorded; closed without one if the parent ends
    int parents_gate;
    pid_t ends_with;  // the parent; 0: the child outlives it
    int signal_when_orphaned;
    rlimit open_files;
};

[[noreturn]] void report_and_exit(int fd, int error) {
    if (::write(fd, &error, sizeof error) < 0) ::_exit(126);
    ::_exit(127);
}

// In the child, between fork and exec: only async-signal-safe calls, no allocation.
[[noreturn]] void become(const Launch& launch) {
    if (launch.ends_with != 0) {
        if (::prctl(PR_SET_PDEATHSIG, launch.signal_when_orphaned) != 0)
            report_and_exit(launch.failure, errno);
        if (::getppid() != launch.ends_with) ::_exit(127);  // it ended before the line above
    }
    ::setsid();
    // No program runs that the next agent could not find.
    ::close(launch.parents_gate);
    char byte = 0;
    if (::read(launch.gate, &byte, 1) != 1) ::_exit(127);
    for (int number = 1; number < NSIG; ++number)
        ::signal(number, SIG_DFL);
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    if (::setrlimit(RLIMIT_NOFILE, &launch.open_files) != 0) report_and_exit(launch.failure, errno);
    if (::dup2(launch.input, STDIN_FILENO) < 0) report_and_exit(launch.failure, errno);
    if (launch.output >= 0 &&
        (::dup2(launch.output, STDOUT_FILENO) < 0 || ::dup2(launch.output, STDERR_FILENO) < 0))
        report_and_exit(launch.failure, errno);
    // For descriptors that a library opened without CLOEXEC. Older kernels cannot do this; our own
    // descriptors all have CLOEXEC.
    ::syscall(SYS_close_range, 3U, ~0U, 4U /* CLOSE_RANGE_CLOEXEC */);
    ::execve(launch.program, launch.arguments, launch.environment);
    report_and_exit(launch.failure, errno);
}

// Blocks all signals, so that none of our handlers runs in the child.
pid_t fork_quietly(const Launch& launch) {
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t pid = ::fork();
    if (pid == 0) become(launch);
    const int error = errno;
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    errno = error;
    return pid;
}

void kill_and_reap(pid_t pid) {
    ::kill(pid, SIGKILL);
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
    }
}

// 0 when the exec succeeded: the pipe closes without data.
int read_failure(const FileDescriptor& from) {
    int error = 0;
    ssize_t got = 0;
    do {
        got = ::read(from.get(), &error, sizeof error);
    } while (got < 0 && errno == EINTR);
    return got == ssize_t{sizeof error} ? error : 0;
}

struct Started {
    pid_t pid = 0;
    FileDescriptor pidfd;
    FileDescriptor output;
};

Result<void> record(const Spec& spec, pid_t pid) {
    if (spec.pid_file.empty()) return {};
    const auto process = identify(pid);
    if (!process) return refused("/proc does not list the child process", spec.program.string());
    return write_pid_file(spec.pid_file, *process);
}

Result<Pipe> output_of(const Spec& spec, const std::optional<OutputSpool>& spool) {
    if (!spool) return spec.output == Output::kept ? make_pipe() : Pipe{};
    FileDescriptor file(spool->open_for_process());
    if (!file) return cannot("create the file for the output", errno, spec.pid_file.parent_path());
    return Pipe{FileDescriptor(), std::move(file)};
}

Result<Started> start(Spec& spec, const std::optional<OutputSpool>& spool) {
    auto output = output_of(spec, spool);
    // A socket, because a write to a pipe raises SIGPIPE if the child was killed.
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return cannot("create a pipe", errno, "socketpair");
    const Pipe gate{FileDescriptor(ends[0]), FileDescriptor(ends[1])};
    auto failure = make_pipe();
    const FileDescriptor input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    if (!output) return std::unexpected<Failure>(output.error());
    if (!failure) return std::unexpected<Failure>(failure.error());
    if (!input) return cannot("open", errno, "/dev/null");

    std::vector<std::string> names = {spec.program.string()};
    names.insert(names.end(), spec.arguments.begin(), spec.arguments.end());
    const std::vector<char*> arguments = pointers(names);
    const std::vector<char*> environment = pointers(spec.environment);
    const pid_t pid =
        fork_quietly(Launch{spec.program.c_str(), arguments.data(), environment.data(), input.get(),
                            output->write.get(), failure->write.get(), gate.read.get(),
                            gate.write.get(), spec.outlives_agent ? 0 : ::getpid(),
                            spec.signal_when_orphaned, first_limit_of_open_files()});
    if (pid < 0) return cannot("fork", errno, spec.program.string());
    output->write.reset();
    failure->write.reset();

    if (auto recorded = record(spec, pid); !recorded) {
        kill_and_reap(pid);
        return std::unexpected(recorded.error());
    }
    ::send(gate.write.get(), "+", 1, MSG_NOSIGNAL);
    if (const int error = read_failure(failure->read); error != 0) {
        kill_and_reap(pid);
        return refused("cannot run: " + error_text(error), spec.program.string());
    }
    FileDescriptor pidfd = open_pidfd(pid);
    if (!pidfd) {
        const int error = errno;
        kill_and_reap(pid);
        return cannot("monitor the child process (requires Linux 5.4 or later)", error,
                      spec.program.string());
    }
    if (output->read) ::fcntl(output->read.get(), F_SETFL, O_NONBLOCK);
    return Started{pid, std::move(pidfd), std::move(output->read)};
}

}  // namespace

struct Child::Running : std::enable_shared_from_this<Child::Running> {
    Running(Loop& loop, const Spec& spec, OnExit callback)
        : pid_file(spec.pid_file),
          log(spec.log, spec.log_max),
          watch(loop),
          output(loop),
          spool_timer(loop),
          on_exit(std::move(callback)) {
        if (spec.outlives_agent) spool.emplace(pid_file);
    }

    // False: the child has written nothing since the last time.
    bool read_spool() {
        bool wrote = false;
        spool->take([&](std::string_view bytes) {
            wrote = true;
            take(bytes);
        });
        return wrote;
    }
    // An idle etcd is silent, and its agent should not wake ten times a second for it.
    void follow_spool(Span waited = {}) {
        const Span wait =
            read_spool() ? kSpoolPeriod : std::min(waited + kSpoolPeriod, kQuietSpoolPeriod);
        spool_timer.set(wait, [this, wait] { follow_spool(wait); });
    }

    void take(std::string_view bytes) {
        log.append(bytes);
        tail.add(bytes);
    }

    // Waits until there is output, then reads it at once: none is pending when the exit is
    // reported.
    void read_output() {
        output.when_readable([self = shared_from_this()] {
            if (self->alive && self->read_some() != Reading::closed) self->read_output();
        });
    }

    enum class Reading { got, nothing_yet, closed };
    Reading read_some() {
        const ssize_t size = ::read(output.number(), buffer.data(), buffer.size());
        if (size < 0)
            return errno == EAGAIN || errno == EINTR ? Reading::nothing_yet : Reading::closed;
        take({buffer.data(), static_cast<std::size_t>(size)});
        return size == 0 ? Reading::closed : Reading::got;
    }

    void wait_for_end() {
        watch.when_readable([self = shared_from_this()] {
            if (!self->alive) return;
            // Asio may still report the state of an earlier descriptor with the same number.
            if (self->has_ended())
                self->end();
            else
                self->wait_for_end();
        });
    }

    bool has_ended() const {
        if (reattached) return reattached->ends_within(Span{});
        siginfo_t info{};
        return ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
               info.si_pid == pid;
    }

    // The child is the leader of its process group. Until it is reaped, its pid names the group.
    void kill_group() const {
        if (!reattached) ::kill(-pid, SIGKILL);
    }

    // Reads what the child wrote just before its end.
    void drain() {
        for (int i = 0; i < kDrainMax && read_some() == Reading::got; ++i) {
        }
    }

    // Waits by pid, which belongs to the child until this call. Asio made the pidfd non-blocking,
    // so a wait on that would return at once.
    Ending reap() {
        alive = false;
        if (reattached) return Ending{unknown_status, 0, asked_to_stop};
        siginfo_t info{};
        while (::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED) < 0 && errno == EINTR) {
        }
        const bool exited = info.si_code == CLD_EXITED;
        return Ending{exited ? info.si_status : 0, exited ? 0 : info.si_status, asked_to_stop};
    }

    void stop_watching() {
        alive = false;
        watch.close();
        output.close();
        spool_timer.cancel();
    }

    void close() {
        stop_watching();
        if (pid_file.empty()) return;
        return_to_reserve(pid_file);
        std::error_code gone;
        std::filesystem::remove(pid_file, gone);
    }

    void end() {
        kill_group();
        const Ending ending = reap();
        if (output.is_open()) drain();
        if (spool) read_spool();
        close();
        const OnExit callback = std::move(on_exit);
        if (callback) callback(classify(ending, tail.lines()));
    }

    void kill() {
        kill_group();
        reap();
        close();
    }

    pid_t pid = 0;
    bool alive = true;  // not reaped: until then no other process gets its pid
    bool asked_to_stop = false;
    std::filesystem::path pid_file;
    LogFile log;
    Tail tail;
    Descriptor watch;
    Descriptor output;
    std::optional<OutputSpool> spool;  // instead of `output`, if the process outlives the agent
    Timer spool_timer;
    std::optional<RecordedProcess> reattached;
    std::array<char, kReadSize> buffer{};
    OnExit on_exit;
};

Result<std::unique_ptr<Child>> Child::spawn(Loop& loop, Spec spec, OnExit on_exit) {
    auto running = std::make_shared<Running>(loop, spec, std::move(on_exit));
    // What the previous process wrote last must not explain the exit of this one.
    if (running->spool)
        running->spool->take([&](std::string_view old) { running->log.append(old); });
    auto started = start(spec, running->spool);
    if (!started) {
        running->close();
        return std::unexpected<Failure>(started.error());
    }
    running->pid = started->pid;

    int error = running->watch.open(started->pidfd.release());
    if (error == 0 && started->output) error = running->output.open(started->output.release());
    if (error != 0) {
        kill_and_reap(started->pid);
        running->close();
        return cannot("monitor the child process", error, spec.program.string());
    }
    if (running->output.is_open()) running->read_output();
    if (running->spool) running->follow_spool();
    running->wait_for_end();
    return std::unique_ptr<Child>(new Child(std::move(running)));
}

Result<std::unique_ptr<Child>> Child::reattach(Loop& loop, RecordedProcess process, Spec spec,
                                               OnExit on_exit) {
    spec.outlives_agent = true;
    auto running = std::make_shared<Running>(loop, spec, std::move(on_exit));
    running->pid = process.pid();
    const int pidfd = ::fcntl(process.pidfd(), F_DUPFD_CLOEXEC, 0);
    if (const int error = pidfd < 0 ? errno : running->watch.open(pidfd); error != 0)
        return cannot("monitor the running process", error, spec.pid_file.string());
    running->reattached = std::move(process);
    running->follow_spool();
    running->wait_for_end();
    return std::unique_ptr<Child>(new Child(std::move(running)));
}

Child::Child(std::shared_ptr<Running> running) : running_(std::move(running)) {}

Child::~Child() {
    running_->on_exit = nullptr;
    if (running_->spool)
        running_->stop_watching();
    else if (running_->alive)
        running_->kill();
}

pid_t Child::pid() const { return running_->pid; }

bool Child::running() const { return running_->alive; }

std::vector<std::string> Child::last_lines() const { return running_->tail.lines(); }

Result<void> Child::signal(int number) {
    const std::string where = "process " + std::to_string(running_->pid);
    if (!running_->alive) return refused("has already exited", where);
    if (running_->reattached ? !running_->reattached->signal(number)
                             : ::kill(running_->pid, number) != 0)
        return cannot("send signal " + std::to_string(number), errno, where);
    if (number == SIGTERM || number == SIGINT) running_->asked_to_stop = true;
    return {};
}

}  // namespace quorate::process
