#include "adapters/object_store/program_filter.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/opened_files.hpp"
#include "adapters/base/spawn.hpp"

namespace quorate::store {
namespace {

constexpr std::size_t complaint_max = 4096;

// A pair of connected sockets: unlike a pipe, one whose reader has ended raises no signal.
struct Channel {
    bool open() {
        int ends[2];
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return false;
        own.emplace(ends[0]);
        programs.emplace(ends[1]);
        return true;
    }
    int fd() const { return own ? own->get() : -1; }  // -1: closed

    std::optional<FileDescriptor> own;
    std::optional<FileDescriptor> programs;
};

}  // namespace

struct ProgramFilter::Parts {
    Result<void> spawn(const std::vector<std::string>& command,
                       const std::vector<std::string>& environment, int descriptor_9 = -1) {
        program = command.front();
        if (!input.open() || !output.open() || !errors.open())
            return failed("create a communication channel", errno, program);
        const auto started = quorate::spawn({.command = command,
                                             .input = input.programs->get(),
                                             .output = output.programs->get(),
                                             .errors = errors.programs->get(),
                                             .descriptor_9 = descriptor_9,
                                             .variables = environment});
        if (!started)
            return refused(started.error().message() + "; install it, or put it in PATH", program);
        pid = *started;
        for (Channel* channel : {&input, &output, &errors})
            channel->programs.reset();
        return {};
    }

    // Gives the program these bytes, and passes on what it has made meanwhile. `until_end`: all
    // that it makes.
    Result<void> turn(std::string_view& bytes, bool until_end) {
        while (!bytes.empty() || (until_end && output.fd() >= 0)) {
            std::array<pollfd, 3> ready{pollfd{output.fd(), POLLIN, 0},
                                        pollfd{errors.fd(), POLLIN, 0},
                                        pollfd{bytes.empty() ? -1 : input.fd(), POLLOUT, 0}};
            if (::poll(ready.data(), ready.size(), -1) < 0) {
                if (errno == EINTR) continue;
                return failed("wait for the process", errno, program);
            }
            if (ready[1].revents != 0) read_complaint();
            if (ready[0].revents != 0) QUORATE_TRY(pass_on());
            if (ready[2].revents != 0 && !give(bytes)) return ended_early();
        }
        return {};
    }

    bool give(std::string_view& bytes) {
        const ssize_t sent =
            ::send(input.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0) return errno == EAGAIN || errno == EINTR;
        bytes.remove_prefix(static_cast<std::size_t>(sent));
        return true;
    }

    Result<void> pass_on() {
        const ssize_t size = ::read(output.fd(), buffer.data(), buffer.size());
        if (size < 0 && errno == EINTR) return {};
        if (size > 0) return to({buffer.data(), static_cast<std::size_t>(size)});
        output.own.reset();
        return {};
    }

    void read_complaint() {
        const ssize_t size = ::read(errors.fd(), buffer.data(), buffer.size());
        if (size <= 0) {
            errors.own.reset();
            return;
        }
        complaint.append(buffer.data(), static_cast<std::size_t>(size));
        if (complaint.size() > complaint_max) complaint.erase(0, complaint.size() - complaint_max);
    }

    // It ended, or closed its input, before it had everything.
    Result<void> ended_early() {
        std::string_view nothing;
        QUORATE_TRY(turn(nothing, true));
        auto ended = await();
        return ended ? refused("exited before reading all of its input", program) : ended;
    }

    Result<void> await() {
        while (errors.fd() >= 0)
            read_complaint();
        int status = 0;
        while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
        }
        pid = 0;
        exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        if (exit_code == 0) return {};
        return refused(first_line(), program);
    }

    std::string first_line() const {
        const std::string line = complaint.substr(0, complaint.find('\n'));
        return line.empty() ? "failed without a message" : line;
    }

    ~Parts() {
        if (pid == 0) return;
        ::kill(pid, SIGKILL);
        while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
        }
    }

    std::string program;
    Sink to;
    pid_t pid = 0;  // 0: it has ended
    std::optional<int> exit_code;
    Channel input;
    Channel output;
    Channel errors;
    std::string complaint;
    std::array<char, 1 << 16> buffer{};
};

ProgramFilter::ProgramFilter(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
ProgramFilter::~ProgramFilter() = default;

Result<std::unique_ptr<ProgramFilter>> ProgramFilter::start(
    const std::vector<std::string>& command, Sink to, const std::vector<std::string>& environment) {
    auto parts = std::make_unique<Parts>();
    parts->to = std::move(to);
    QUORATE_TRY(parts->spawn(command, environment));
    return std::unique_ptr<ProgramFilter>(new ProgramFilter(std::move(parts)));
}

Result<std::unique_ptr<ProgramFilter>> ProgramFilter::start_decryption(
    const std::filesystem::path& private_key, Sink to) {
    // age could not open such a file, and gets a copy in memory.
    if (!is_kept_open(private_key))
        return start({"age", "--decrypt", "--identity", private_key}, std::move(to));
    const std::string key = QUORATE_TRY(read_file(private_key)).value_or("");
    const FileDescriptor copy(::memfd_create("identity", MFD_CLOEXEC));
    if (copy.get() < 0 || ::write(copy.get(), key.data(), key.size()) != std::ssize(key))
        return failed("copy it into memory", errno, private_key);
    auto parts = std::make_unique<Parts>();
    parts->to = std::move(to);
    QUORATE_TRY(
        parts->spawn({"age", "--decrypt", "--identity", "/proc/self/fd/9"}, {}, copy.get()));
    return std::unique_ptr<ProgramFilter>(new ProgramFilter(std::move(parts)));
}

Result<void> ProgramFilter::write(std::string_view bytes) { return parts_->turn(bytes, false); }

std::optional<int> ProgramFilter::exit_code() const { return parts_->exit_code; }

std::string ProgramFilter::last_words() const {
    const std::string& all = parts_->complaint;
    std::size_t begin = 0;
    for (std::size_t at = 1; at < all.size(); ++at)
        if (all[at - 1] == '\n' && all[at] > ' ') begin = at;
    return all.substr(begin);
}

Result<void> ProgramFilter::finish() {
    parts_->input.own.reset();
    std::string_view nothing;
    QUORATE_TRY(parts_->turn(nothing, true));
    return parts_->await();
}

}  // namespace quorate::store
