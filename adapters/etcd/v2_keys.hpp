// Keys of etcd's v2 API, which releases up to 3.5 serve with --enable-v2. No snapshot has them, and
// no watch reports them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapters/etcd/tls.hpp"
#include "core/base/instant.hpp"

namespace quorate::etcd {

struct ClientPort {
    std::string url;
    std::optional<Tls> tls = {};
};

// For a port that answers gRPC. 0 also if it does not serve the v2 API. etcd lists no key whose
// name begins with an underscore. nullopt: it may serve that API, and did not list the keys.
std::optional<std::uint64_t> count_v2_keys(const ClientPort& port, Span deadline);

}  // namespace quorate::etcd
