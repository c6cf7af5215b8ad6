#include "adapters/peer/address.hpp"

#include "adapters/base/address.hpp"

namespace quorate::peer {

std::string to_text(const Address& address) {
    if (const auto* socket = std::get_if<UnixSocket>(&address))
        return "unix:" + socket->path.string();
    const TcpPort& port = std::get<TcpPort>(address);
    return with_port(port.host, port.number);
}

}  // namespace quorate::peer
