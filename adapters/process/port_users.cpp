#include "adapters/process/port_users.hpp"

#include <bit>
#include <charconv>
#include <fstream>
#include <map>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/base/number.hpp"

namespace quorate::process {
namespace {

namespace fs = std::filesystem;

// The kernel prints each four bytes of an address as a number in the machine's byte order.
bool is_loopback_in_table(const std::string& address) {
    static_assert(std::endian::native == std::endian::little);
    return address == "0100007F" || address == "00000000000000000000000001000000";
}

// Sockets with this local port: field 2 is address:port in hexadecimal, field 10 the inode.
void add_inodes(const char* table, std::uint16_t port, std::optional<uid_t> except,
                PortUsers& users) {
    std::ifstream file(table);
    std::string line;
    std::getline(file, line);  // the heading
    while (std::getline(file, line)) {
        std::istringstream fields(line);
        std::string slot, local, remote, state, skip, inode;
        fields >> slot >> local >> remote >> state;
        uid_t owner = 0;
        fields >> skip >> skip >> skip >> owner >> skip >> inode;
        const std::size_t colon = local.find(':');
        if (colon == std::string::npos) continue;
        unsigned number = 0;
        std::from_chars(local.data() + colon + 1, local.data() + local.size(), number, 16);
        if (number != port || owner == except) continue;
        const bool listens = state == "0A";
        const bool is_established = state == "01";
        const std::string socket = "socket:[" + inode + "]";
        (listens ? users.listeners : users.connections).insert(socket);
        users.has_clients |= is_established;
        if (!is_loopback_in_table(local.substr(0, colon))) continue;
        if (listens) users.loopback_listeners.insert(socket);
        users.has_loopback_clients |= is_established;
    }
}

// By their sockets. Of the whole process, as its user is.
std::map<std::string, std::string>& noted_listeners() {
    static std::map<std::string, std::string> names;
    return names;
}

}  // namespace

PortUsers users_of_port(std::uint16_t port, std::optional<uid_t> except) {
    PortUsers users;
    for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"})
        add_inodes(table, port, except, users);
    return users;
}

bool has_one_open(pid_t process, const std::set<std::string>& sockets) {
    const fs::path descriptors = fs::path("/proc") / std::to_string(process) / "fd";
    std::error_code error;
    for (const std::string& name : names_in(descriptors).value_or(std::vector<std::string>()))
        if (sockets.contains(fs::read_symlink(descriptors / name, error).string())) return true;
    return false;
}

std::optional<std::string> process_with(const std::set<std::string>& sockets) {
    std::error_code error;
    for (const auto& entry : fs::directory_iterator("/proc", error)) {
        const auto pid = parse_number<pid_t>(entry.path().filename().string());
        if (!pid || !has_one_open(*pid, sockets)) continue;
        std::ifstream file(entry.path() / "comm");
        std::string name;
        std::getline(file, name);
        return name + " (pid " + std::to_string(*pid) + ")";
    }
    return std::nullopt;
}

std::optional<std::string> listener_at(std::uint16_t port, std::optional<uid_t> except) {
    const std::set<std::string> sockets = users_of_port(port, except).listeners;
    if (sockets.empty()) return std::nullopt;
    for (const auto& [socket, name] : noted_listeners())
        if (sockets.contains(socket)) return name;
    return process_with(sockets).value_or("a process of another user");
}

void note_listeners(std::uint16_t port, uid_t user) {
    const PortUsers users = users_of_port(port, user);
    for (const std::string& socket : users.listeners)
        if (const auto name = process_with({socket})) noted_listeners()[socket] = *name;
}

}  // namespace quorate::process
