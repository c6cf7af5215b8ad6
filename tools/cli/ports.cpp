#include "tools/cli/ports.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <fstream>

#include "adapters/process/port_users.hpp"

namespace quorate::cli {
namespace {

using process::process_with;

bool taken(const std::string& host, std::uint16_t port) {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return false;
    const int one = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);  // as etcd does
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    ::inet_pton(AF_INET, host.c_str(), &address.sin_addr);
    const bool bound =
        ::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
        ::listen(fd, 1) == 0;
    const int error = errno;
    ::close(fd);
    return !bound && error == EADDRINUSE;
}

// A line of /proc/net/unix ends with the inode and the name.
std::optional<std::string> process_with_claim(const std::string& name) {
    std::ifstream table("/proc/net/unix");
    for (std::string inode, word; table >> word; inode = word)
        if (word == "@" + name) return process_with({"socket:[" + inode + "]"});
    return std::nullopt;
}

}  // namespace

std::optional<PortHolder> holder_of_port(std::uint16_t port, const std::string& host) {
    if (!taken(host, port)) return std::nullopt;
    if (const auto listener = process::listener_at(port)) return PortHolder{*listener};
    const process::PortUsers users = process::users_of_port(port);
    if (users.connections.empty()) return PortHolder{"another process"};
    const auto process = process_with(users.connections);
    return PortHolder{"an outgoing connection from " + process.value_or("this machine"), true};
}

PortClaims::~PortClaims() {
    for (const int fd : sockets_)
        ::close(fd);
}

std::optional<PortHolder> PortClaims::claim(const std::string& host, std::uint16_t port) {
    const std::string name = "quorate-port-" + host + ":" + std::to_string(port);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    name.copy(address.sun_path + 1, name.size());
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
    const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return holder_of_port(port, host);
    sockets_.push_back(fd);
    if (::bind(fd, reinterpret_cast<const sockaddr*>(&address), size) != 0 && errno == EADDRINUSE)
        return PortHolder{process_with_claim(name).value_or("another quorate up")};
    return holder_of_port(port, host);
}

}  // namespace quorate::cli
