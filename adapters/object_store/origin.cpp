#include "adapters/object_store/origin.hpp"

#include <arpa/inet.h>

#include <algorithm>

namespace quorate::store {
namespace {

bool consists_of(std::string_view text, std::string_view characters) {
    return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

}  // namespace

std::string Origin::text() const {
    return (tls ? "https://" : "http://") + host + (port.empty() ? "" : ":" + port);
}

std::string_view after_origin(std::string_view url) {
    return url.substr(std::min(url.find_first_of("/?#", url.find("://") + 3), url.size()));
}

std::optional<Origin> origin_of(std::string_view url) {
    Origin origin;
    origin.tls = url.starts_with("https://");
    if (!origin.tls && !url.starts_with("http://")) return std::nullopt;
    url.remove_suffix(after_origin(url).size());
    url.remove_prefix(url.find("://") + 3);
    if (const std::size_t colon = url.rfind(':'); colon < url.size() && !url.ends_with(']')) {
        origin.port = url.substr(colon + 1);
        if (!consists_of(origin.port, "0123456789")) return std::nullopt;
        if (origin.port == (origin.tls ? "443" : "80")) origin.port.clear();
        url = url.substr(0, colon);
    }
    for (const char c : url)
        origin.host += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    const bool valid = origin.host.starts_with('[') && origin.host.ends_with(']')
                           ? consists_of(origin.host, "[]0123456789abcdef:.")
                           : consists_of(origin.host, "abcdefghijklmnopqrstuvwxyz0123456789.-_");
    return valid ? std::optional(origin) : std::nullopt;
}

bool is_ip_address(const std::string& host) {
    in_addr address{};
    return host.starts_with('[') || ::inet_pton(AF_INET, host.c_str(), &address) == 1;
}

std::optional<std::string> follow_location(const std::string& url, const std::string& location) {
    const auto from = origin_of(url);
    if (!from || location.empty()) return std::nullopt;
    std::string next = location;
    if (location.starts_with("//")) {
        next = (from->tls ? "https:" : "http:") + location;
    } else if (location.starts_with('/')) {
        next = from->text() + location;
    } else if (location.find("://") >= location.find_first_of("/?")) {  // it has no scheme
        std::string path(after_origin(url));
        path = path.substr(0, path.find('?'));
        if (!location.starts_with('?')) path.resize(path.rfind('/') + 1);
        next = from->text() + (path.empty() ? "/" : path) + location;
    }
    const auto to = origin_of(next);
    if (!to || (from->tls && !to->tls)) return std::nullopt;
    return next;
}

}  // namespace quorate::store
