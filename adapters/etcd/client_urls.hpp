// The client URLs that the members advertise. Quorate's own members need none from etcd.
#pragma once

#include <map>

#include "adapters/etcd/client.hpp"

namespace quorate::etcd {

// One of each member, as url_for_others() chooses it. Empty: the endpoint did not list them.
std::map<MemberId, std::string> client_urls(const Endpoint& endpoint, const std::optional<Tls>& tls,
                                            Span deadline);

}  // namespace quorate::etcd
