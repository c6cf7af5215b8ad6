// The origin of an HTTP URL (RFC 6454): its scheme, host and port. Stores use it to decide which
// server may get credentials.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::store {

struct Origin {
    bool tls = false;
    std::string host;  // in lower case; IPv6 in brackets
    std::string port;  // empty: the default of the scheme

    std::string text() const;  // such as https://host:9000
    bool operator==(const Origin&) const = default;
};

// nullopt: the scheme is neither http nor https, or there is a user part or an invalid host.
std::optional<Origin> origin_of(std::string_view url);

// The path and the query of an absolute URL.
std::string_view after_origin(std::string_view url);

bool is_ip_address(const std::string& host);

// The absolute URL that `location`, from an answer to `url`, stands for. nullopt: it is empty or
// has no valid origin, or it leads from https to http.
std::optional<std::string> follow_location(const std::string& url, const std::string& location);

}  // namespace quorate::store
