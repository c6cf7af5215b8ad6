// Addresses of this machine, in both IP families.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <string>

namespace quorate {

// "::", which includes IPv4, or "0.0.0.0" on a machine without IPv6.
inline std::string any_address() {
    const int probe = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (probe < 0) return "0.0.0.0";
    sockaddr_in6 any{};
    any.sin6_family = AF_INET6;
    const bool is_bound = ::bind(probe, reinterpret_cast<const sockaddr*>(&any), sizeof any) == 0;
    ::close(probe);
    return is_bound ? "::" : "0.0.0.0";
}

// Whether each machine finds itself at this host: localhost, a name below it (RFC 6761), or a
// loopback address. An IPv6 address may be in brackets.
inline bool is_loopback(const std::string& host) {
    in_addr address{};
    if (::inet_pton(AF_INET, host.c_str(), &address) == 1) return host.starts_with("127.");
    return host == "::1" || host == "[::1]" || host == "localhost" || host.ends_with(".localhost");
}

// HOST:PORT, with an IPv6 address in brackets.
inline std::string with_port(const std::string& host, std::uint16_t port) {
    const bool needs_brackets = host.find(':') != std::string::npos;
    return (needs_brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

}  // namespace quorate
