// The name of a client's etcd user, which is also the common name of its certificate. etcd cannot
// revoke a certificate and knows it only by that name. So the name of a removed client's user is
// never used again: the users of the client `shop` are shop, then shop.2, shop.3 and so on.
#pragma once

#include <cstddef>
#include <string>

namespace quorate::pki {

inline constexpr std::size_t common_name_max = 64;  // RFC 5280, ub-common-name

// `number`: from 1.
inline std::string user_of_client(const std::string& client, unsigned number) {
    return number == 1 ? client : client + "." + std::to_string(number);
}

// The name of a client has no dot.
inline std::string client_of_user(const std::string& user) {
    return user.substr(0, user.find('.'));
}

}  // namespace quorate::pki
