#include "tools/cli/ports.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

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

struct PortUsers {
    std::set<std::string> listeners;
    std::set<std::string> connections;
};

// Sockets with this local port: field 2 is address:port in hexadecimal, field 10 the inode.
void add_inodes(const char* table, std::uint16_t port, PortUsers& users) {
    std::ifstream file(table);
    std::string line;
    std::getline(file, line);  // the heading
    while (std::getline(file, line)) {
        std::istringstream fields(line);
        std::string slot, local, remote, state, skip, inode;
        fields >> slot >> local >> remote >> state;
        for (int i = 0; i < 5; ++i)
            fields >> skip;
        fields >> inode;
        const std::size_t colon = local.find(':');
        if (colon == std::string::npos) continue;
        unsigned number = 0;
        std::from_chars(local.data() + colon + 1, local.data() + local.size(), number, 16);
        const bool listens = state == "0A";
        if (number == port)
            (listens ? users.listeners : users.connections).insert("socket:[" + inode + "]");
    }
}

bool has_one_open(const fs::path& process, const std::set<std::string>& inodes) {
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(process / "fd", error))
        if (inodes.contains(fs::read_symlink(entry.path(), error).string())) return true;
    return false;
}

std::optional<std::string> process_with(const std::set<std::string>& inodes) {
    std::error_code error;
    for (const auto& entry : fs::directory_iterator("/proc", error)) {
        const std::string pid = entry.path().filename();
        if (pid.find_first_not_of("0123456789") != std::string::npos) continue;
        if (!has_one_open(entry.path(), inodes)) continue;
        std::ifstream file(entry.path() / "comm");
        std::string name;
        std::getline(file, name);
        return name + " (pid " + pid + ")";
    }
    return std::nullopt;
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
    PortUsers users;
    add_inodes("/proc/net/tcp", port, users);
    add_inodes("/proc/net/tcp6", port, users);
    if (!users.listeners.empty())
        return PortHolder{process_with(users.listeners).value_or("a process of another user")};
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
