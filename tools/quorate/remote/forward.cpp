#include "tools/quorate/remote/forward.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>

#include "adapters/base/spawn.hpp"
#include "tools/quorate/print/kubectl_words.hpp"
#include "tools/quorate/remote/child.hpp"

namespace quorate::cli::kubectl {
namespace {

// What it prints until a whole line is there, or it ends, or the time is over.
std::string first_line(int from, Span deadline) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(deadline.us);
    std::string text;
    while (text.find('\n') == std::string::npos) {
        const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
            until - std::chrono::steady_clock::now());
        pollfd waiting{from, POLLIN, 0};
        if (left.count() <= 0) return text;
        if (::poll(&waiting, 1, static_cast<int>(left.count())) < 0 && errno != EINTR) return text;
        char buffer[512];
        const ssize_t size = waiting.revents == 0 ? -1 : ::read(from, buffer, sizeof buffer);
        if (size == 0) return text;
        if (size > 0) text.append(buffer, static_cast<std::size_t>(size));
    }
    return text;
}

// Of "Forwarding from 127.0.0.1:40123 -> 2379"; 0: it says something else.
std::uint16_t port_in(const std::string& line) {
    const std::string before = "Forwarding from 127.0.0.1:";
    std::uint16_t port = 0;
    if (line.starts_with(before))
        std::from_chars(line.data() + before.size(), line.data() + line.size(), port);
    return port;
}

}  // namespace

Result<std::unique_ptr<Forward>> Forward::start(std::vector<std::string> command, Span deadline) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
        return refused("cannot create a pipe for its output", command.front());
    const auto pid = spawn({.command = command,
                            .output = ends[1],
                            .errors = ends[1],
                            .variables = environment_of_kubectl(),
                            .inherits_variables = false});
    ::close(ends[1]);
    if (!pid) {
        ::close(ends[0]);
        return refused("cannot be started", command.front());
    }
    std::unique_ptr<Forward> forward(new Forward(*pid, ends[0]));
    const std::string said = first_line(ends[0], deadline);
    forward->port_ = port_in(said);
    if (forward->port_ == 0) {
        if (said.empty()) return unavailable("timed out", "kubectl port-forward");
        return std::unexpected(failure_in(said, "kubectl port-forward"));
    }
    return forward;
}

Forward::~Forward() {
    ::kill(pid_, SIGTERM);
    while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
    }
}

}  // namespace quorate::cli::kubectl
