// The ports, names and addresses of servers. An address is always an IPv4 or IPv6 address in its
// usual text form, without brackets.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/address.hpp"
#include "adapters/base/files.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate::servers {

inline constexpr std::uint16_t default_port_base = 2379;

// They are the same on every server of a cluster.
struct Ports {
    explicit constexpr Ports(std::uint16_t base)
        : client(base),
          peer(after(base, 1)),
          pages(after(base, 2)),
          door(after(base, 3)),
          reports(after(base, 4)) {}

    std::uint16_t client;   // of etcd
    std::uint16_t peer;     // of etcd
    std::uint16_t pages;    // probes and metrics; other servers do not use it
    std::uint16_t door;     // joining, the consensus, and commands from other servers
    std::uint16_t reports;  // between agents

  private:
    static constexpr std::uint16_t after(std::uint16_t base, int offset) {
        return static_cast<std::uint16_t>(base + offset);
    }
};

// The name under which etcd's member list has this replica for ever (hosts_file.hpp).
std::string host_name_of(Ordinal replica);

// The address of this replica's server under `quorate up`: 127.0.0.1 for replica 0, and so on.
std::string loopback_address(Ordinal replica);

// With https://. Only etcd may be without TLS.
std::string url_of(const std::string& host, std::uint16_t port, bool tls = true);

// A way into a cluster, as a person names it.
struct DoorUrl {
    std::string host;  // an address or a name
    std::uint16_t port = 0;
};
// Takes HOST, HOST:PORT and https://HOST:PORT.
Result<DoorUrl> parse_door(const std::string& text, std::uint16_t default_port);

// nullopt: it is no address of one machine.
std::optional<std::string> as_address(const std::string& text);
// Asks DNS, unless it is an address. Blocks.
Result<std::string> resolve(const std::string& host);

// Of the interfaces that are up, without loopback and link-local ones; at most 32.
std::vector<std::string> interface_addresses();
// The own address on the route to that one; empty: there is no route.
std::string address_towards(const std::string& other);

// Listens there for as long as the result exists, and answers nothing. Refused: the port is in use.
Result<std::shared_ptr<FileDescriptor>> hold_port(const std::string& address, std::uint16_t port);
// `silent`: no answer within three seconds, or no route. Blocks.
enum class PortState { open, closed, silent };
PortState try_port(const std::string& address, std::uint16_t port);
// The first of these ports that is not open. Blocks.
std::optional<std::uint16_t> first_closed_port(const std::string& address,
                                               const std::vector<std::uint16_t>& ports);

}  // namespace quorate::servers
