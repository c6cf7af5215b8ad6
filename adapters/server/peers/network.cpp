#include "adapters/server/peers/network.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

#include "adapters/process/port_users.hpp"

namespace quorate::servers {
namespace {

// Each becomes a name in the server's certificate.
constexpr std::size_t interface_addresses_max = 32;
constexpr time_t connect_seconds = 3;

struct AddressesFreed {
    void operator()(addrinfo* list) const { ::freeaddrinfo(list); }
};
using AddressList = std::unique_ptr<addrinfo, AddressesFreed>;

AddressList look_up(const std::string& host, std::uint16_t port, int flags) {
    addrinfo wanted{};
    wanted.ai_flags = flags | AI_NUMERICSERV;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found);
    return AddressList(error == 0 ? found : nullptr);
}

std::string address_text(const sockaddr* address) {
    std::array<char, NI_MAXHOST> text{};
    const socklen_t size =
        address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    ::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
    return text.data();
}

bool is_host_character(char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '.' || c == '_';
}

}  // namespace

std::string host_name_of(Ordinal replica) {
    return "server-" + std::to_string(replica.value) + ".quorate";
}

std::string loopback_address(Ordinal replica) {
    return "127.0.0." + std::to_string(replica.value + 1);
}

std::string url_of(const std::string& host, std::uint16_t port, bool tls) {
    return (tls ? "https://" : "http://") + with_port(host, port);
}

Result<DoorUrl> parse_door(const std::string& text, std::uint16_t default_port) {
    std::string rest = text.starts_with("https://") ? text.substr(8) : text;
    if (rest.ends_with('/')) rest.pop_back();
    if (const auto address = as_address(rest)) return DoorUrl{*address, default_port};

    DoorUrl door{rest, default_port};
    bool has_valid_port = true;
    if (const std::size_t colon = rest.rfind(':'); colon != rest.npos && !rest.ends_with(']')) {
        door.host = rest.substr(0, colon);
        const char* end = rest.data() + rest.size();
        const auto [stop, error] = std::from_chars(rest.data() + colon + 1, end, door.port);
        has_valid_port = error == std::errc() && stop == end && door.port != 0;
    }
    if (door.host.starts_with('[') && door.host.ends_with(']'))
        door.host = as_address(door.host.substr(1, door.host.size() - 2)).value_or("");
    else if (!std::ranges::all_of(door.host, is_host_character))
        door.host.clear();
    if (door.host.empty() || !has_valid_port)
        return refused("is not of the form https://HOST:" + std::to_string(default_port),
                       "--server " + text);
    return door;
}

std::optional<std::string> as_address(const std::string& text) {
    in6_addr number{};  // has room for either
    std::array<char, INET6_ADDRSTRLEN> usual{};
    for (const int family : {AF_INET, AF_INET6})
        if (text.find('\0') == text.npos && ::inet_pton(family, text.c_str(), &number) == 1)
            ::inet_ntop(family, &number, usual.data(), usual.size());
    const std::string address = usual.data();
    if (address.empty() || address == "0.0.0.0" || address == "::") return std::nullopt;
    return address;
}

Result<std::string> resolve(const std::string& host) {
    const AddressList found = look_up(host, 0, 0);
    if (!found) return unavailable("the name does not resolve", host);
    return address_text(found->ai_addr);
}

std::vector<std::string> interface_addresses() {
    std::vector<std::string> addresses;
    ifaddrs* all = nullptr;
    if (::getifaddrs(&all) != 0) return addresses;
    for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
        const bool is_ip = one->ifa_addr != nullptr && (one->ifa_addr->sa_family == AF_INET ||
                                                        one->ifa_addr->sa_family == AF_INET6);
        if (!is_ip || (one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP) continue;
        // The text of a link-local address names its interface, so it is left out here.
        const auto address = as_address(address_text(one->ifa_addr));
        if (address && addresses.size() < interface_addresses_max) addresses.push_back(*address);
    }
    ::freeifaddrs(all);
    return addresses;
}

// Connecting a UDP socket chooses the route, and sends nothing.
std::string address_towards(const std::string& other) {
    const AddressList to = look_up(other, default_port_base, AI_NUMERICHOST);
    if (!to) return "";
    const FileDescriptor probe(::socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    auto* address = reinterpret_cast<sockaddr*>(&own);
    if (::connect(probe.get(), to->ai_addr, to->ai_addrlen) != 0 ||
        ::getsockname(probe.get(), address, &size) != 0)
        return "";
    return as_address(address_text(address)).value_or("");
}

Result<std::shared_ptr<FileDescriptor>> hold_port(const std::string& address, std::uint16_t port) {
    const AddressList at = look_up(address, port, AI_NUMERICHOST);
    if (!at) return refused("is no address", address);
    auto held =
        std::make_shared<FileDescriptor>(::socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int on = 1;
    if (::setsockopt(held->get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
        ::bind(held->get(), at->ai_addr, at->ai_addrlen) == 0 &&
        ::listen(held->get(), SOMAXCONN) == 0)
        return held;
    if (errno == EADDRNOTAVAIL)
        return refused("is no address of this machine", "--bind " + address);
    if (errno != EADDRINUSE) return refused(std::strerror(errno), with_port(address, port));
    return refused("is in use by " + process::listener_at(port).value_or("another program") +
                       "; stop that first",
                   "port " + std::to_string(port));
}

PortState try_port(const std::string& address, std::uint16_t port) {
    const AddressList to = look_up(address, port, AI_NUMERICHOST);
    if (!to) return PortState::silent;
    const FileDescriptor probe(::socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const timeval limit{connect_seconds, 0};  // Linux applies it to connect() too
    ::setsockopt(probe.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    if (::connect(probe.get(), to->ai_addr, to->ai_addrlen) == 0) return PortState::open;
    return errno == ECONNREFUSED ? PortState::closed : PortState::silent;
}

std::optional<std::uint16_t> first_closed_port(const std::string& address,
                                               const std::vector<std::uint16_t>& ports) {
    for (const std::uint16_t port : ports)
        if (try_port(address, port) != PortState::open) return port;
    return std::nullopt;
}

}  // namespace quorate::servers
