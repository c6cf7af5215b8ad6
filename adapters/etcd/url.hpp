// The URLs of etcd: scheme, host and port, nothing else. Anything more in a URL is a mistake in the
// configuration and is refused.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"

namespace quorate::etcd {

struct Url {
    bool tls = false;
    std::string host;  // an IPv6 address without its brackets
    std::string port;
    bool operator==(const Url&) const = default;
};

// Accepts http or https://HOST:PORT with an optional final slash.
Result<Url> parse_url(std::string_view text);

// Of the URLs that a member advertises, the first that is not on loopback, or else the first.
std::string url_for_others(const std::vector<std::string>& urls);

// HOST:PORT, with brackets where the host needs them.
std::string authority(const Url& url);

}  // namespace quorate::etcd
