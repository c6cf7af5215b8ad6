#include "adapters/questions/program_line.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "adapters/base/spawn.hpp"
#include "adapters/base/units.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"

namespace quorate::questions {
namespace {

constexpr Span exit_patience = seconds(2);
constexpr int exit_poll_milliseconds = 2;
constexpr std::size_t errors_size_max = std::size_t{16} << 10;

}  // namespace

Result<std::unique_ptr<ProgramLine>> ProgramLine::start(AnsweringProgram program) {
    std::unique_ptr<ProgramLine> line(new ProgramLine(std::move(program)));
    const AnsweringProgram& how = line->program_;
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return failed("create a socket", errno, how.command.front());
    line->socket_ = FileDescriptor(ends[0]);
    const FileDescriptor theirs(ends[1]);
    line->errors_ = FileDescriptor(::memfd_create("errors", MFD_CLOEXEC));
    if (!line->errors_) return failed("keep its errors", errno, how.command.front());
    const auto pid = spawn({.command = how.command,
                            .input = theirs.get(),
                            .output = theirs.get(),
                            .errors = line->errors_.get(),
                            .variables = how.environment.value_or(std::vector<std::string>()),
                            .inherits_variables = !how.environment});
    if (!pid) return failed("start", pid.error().value(), how.command.front());
    line->pid_ = *pid;
    return line;
}

// A process that waits for a failed disk survives even SIGKILL, and must not hold up this one.
ProgramLine::~ProgramLine() {
    ::shutdown(socket_.get(), SHUT_WR);
    if (ends_within(is_working_ ? Span{} : exit_patience)) return;
    for (const int signal : {SIGTERM, SIGKILL}) {
        ::kill(pid_, signal);
        if (ends_within(exit_patience)) return;
    }
}

bool ProgramLine::ends_within(Span wait) {
    const Instant end = clock::since_boot() + wait;
    while (pid_ != 0 && ::waitpid(pid_, nullptr, WNOHANG) == 0) {
        if (clock::since_boot() >= end) return false;
        ::poll(nullptr, 0, exit_poll_milliseconds);
    }
    pid_ = 0;
    return true;
}

Failure ProgramLine::why_it_ended() {
    ends_within(exit_patience);
    std::string errors(errors_size_max, '\0');
    const ssize_t size = ::pread(errors_.get(), errors.data(), errors.size(), 0);
    errors.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    if (program_.failure_in) return program_.failure_in(errors);
    return {FailureKind::unknown,
            errors.empty() ? "ended without an answer" : without_line_ends(errors),
            "quorate answer"};
}

Result<std::string> ProgramLine::call(const std::string& request, Span work) {
    send(request);
    const Span deadline = program_.patience + work;
    if (auto reply = QUORATE_TRY(receive(deadline))) return std::move(*reply);
    return failure_of(
        FailureCause::unreachable,
        {FailureKind::unknown, "timed out after " + to_text(deadline), program_.command.front()});
}

// The socket's buffer holds a whole request. If the program has ended, receive() says why.
void ProgramLine::send(const std::string& request) {
    is_working_ = true;
    const std::string line = request + "\n";
    ::send(socket_.get(), line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

Result<std::optional<std::string>> ProgramLine::receive(Span wait) {
    const Instant end = clock::since_boot() + wait;
    while (!received_.ends_with('\n')) {
        const std::int64_t left = (end - clock::since_boot()).us / 1000;
        if (left <= 0) return std::optional<std::string>();
        pollfd waiting{socket_.get(), POLLIN, 0};
        if (::poll(&waiting, 1, static_cast<int>(std::min<std::int64_t>(left, INT32_MAX))) <= 0)
            continue;
        char buffer[65536];
        const ssize_t size = ::recv(socket_.get(), buffer, sizeof buffer, 0);
        if (size <= 0) return std::unexpected(why_it_ended());
        received_.append(buffer, static_cast<std::size_t>(size));
        if (received_.size() > reply_size_max + 1) return std::unexpected(reply_is_too_large());
    }
    is_working_ = false;
    received_.pop_back();
    return std::optional(std::exchange(received_, {}));
}

}  // namespace quorate::questions
