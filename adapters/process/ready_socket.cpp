#include "adapters/process/ready_socket.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string_view>
#include <utility>

namespace quorate::process {
namespace {

// The message has one assignment per line.
bool says_ready(std::string_view message) {
    while (!message.empty()) {
        const std::size_t end = message.find('\n');
        if (message.substr(0, end) == "READY=1") return true;
        message = end == std::string_view::npos ? std::string_view() : message.substr(end + 1);
    }
    return false;
}

// Without a name the kernel chooses an address [unix(7), autobind].
bool bind_anywhere(int socket) {
    const sockaddr address{AF_UNIX, {}};
    return ::bind(socket, &address, sizeof address.sa_family) == 0;
}

}  // namespace

struct ReadySocket::Listening {
    Listening(Loop& loop, std::function<void()> then) : socket(loop), ready(std::move(then)) {}

    void await_message() {
        socket.when_readable([this] {
            std::array<char, 512> message;
            const ssize_t size = ::read(socket.number(), message.data(), message.size());
            if (size < 0 && errno != EAGAIN) return;
            if (size < 0 || !says_ready({message.data(), static_cast<std::size_t>(size)}))
                return await_message();
            std::exchange(ready, nullptr)();
        });
    }

    Descriptor socket;
    std::function<void()> ready;
};

ReadySocket::ReadySocket(std::unique_ptr<Listening> listening) : listening_(std::move(listening)) {}
ReadySocket::~ReadySocket() = default;

Result<std::unique_ptr<ReadySocket>> ReadySocket::open(Loop& loop, std::function<void()> ready) {
    const auto failed = [](int error) {
        return refused(std::strerror(error), "etcd's readiness notification socket");
    };
    auto listening = std::make_unique<Listening>(loop, std::move(ready));
    const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (socket < 0) return failed(errno);
    if (const int error = listening->socket.open(socket); error != 0) return failed(error);
    if (!bind_anywhere(socket)) return failed(errno);
    listening->await_message();
    return std::unique_ptr<ReadySocket>(new ReadySocket(std::move(listening)));
}

std::string ReadySocket::variable() const {
    sockaddr_un address{};
    socklen_t size = sizeof address;
    ::getsockname(listening_->socket.number(), reinterpret_cast<sockaddr*>(&address), &size);
    // In the abstract namespace names begin with a zero, which sd_notify(3) writes as @.
    const std::size_t length = size - offsetof(sockaddr_un, sun_path);
    return "NOTIFY_SOCKET=@" + std::string(address.sun_path + 1, length - 1);
}

}  // namespace quorate::process
