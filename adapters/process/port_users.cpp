#include "adapters/process/port_users.hpp"

#include <charconv>
#include <fstream>
#include <map>
#include <sstream>

#include "adapters/base/files.hpp"

namespace quorate::process {
namespace {

namespace fs = std::filesystem;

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
        const bool listens = state == "0A";
        if (number == port && owner != except)
            (listens ? users.listeners : users.connections).insert("socket:[" + inode + "]");
    }
}

bool has_one_open(const fs::path& process, const std::set<std::string>& inodes) {
    std::error_code error;
    for (const std::string& name : names_in(process / "fd").value_or(std::vector<std::string>()))
        if (inodes.contains(fs::read_symlink(process / "fd" / name, error).string())) return true;
    return false;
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

std::optional<std::string> process_with(const std::set<std::string>& sockets) {
    std::error_code error;
    for (const auto& entry : fs::directory_iterator("/proc", error)) {
        const std::string pid = entry.path().filename();
        if (pid.find_first_not_of("0123456789") != std::string::npos) continue;
        if (!has_one_open(entry.path(), sockets)) continue;
        std::ifstream file(entry.path() / "comm");
        std::string name;
        std::getline(file, name);
        return name + " (pid " + pid + ")";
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
