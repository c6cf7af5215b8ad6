// Where an agent accepts the reports of other agents. The host is a DNS name if there is one. It is
// resolved for every connection, because a pod may come back with another address.
#pragma once

#include <cstdint>
#include <string>

#include "adapters/base/address.hpp"

namespace quorate::peer {

struct Address {
    std::string host;
    std::uint16_t port = 0;  // 0, when listening: any free port
    bool operator==(const Address&) const = default;
};

// "HOST:PORT", with brackets around an IPv6 address.
inline std::string to_text(const Address& address) { return with_port(address.host, address.port); }

}  // namespace quorate::peer
