#include "adapters/etcd/v2_keys.hpp"

#include <string_view>

#include "adapters/clock/clock.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/http/client.hpp"

namespace quorate::etcd {

std::optional<std::uint64_t> count_v2_keys(const ClientPort& port, Span deadline) {
    // Each key has this field, and no directory. Within a JSON string its quotes would be escaped.
    constexpr std::string_view field = ",\"value\":";
    const auto url = parse_url(port.url);
    if (!url) return std::nullopt;
    http::Request request{(url->tls ? "https://" : "http://") + authority(*url) +
                          "/v2/keys/?recursive=true"};
    if (url->tls && port.tls)
        request.tls = http::ClientFiles{port.tls->ca, port.tls->cert, port.tls->key};
    std::uint64_t keys = 0;
    std::string text;  // the end of the last piece, and the next one
    request.take = [&](std::string_view piece) {
        text += piece;
        for (auto at = text.find(field); at != std::string::npos; at = text.find(field, at + 1))
            ++keys;
        if (text.size() >= field.size()) text.erase(0, text.size() - field.size() + 1);
        return true;
    };
    const Instant began = clock::since_boot();
    const auto response = http::fetch(request, deadline);
    if (response) {
        const unsigned status = response->status;
        if (status == 401 || status == 403 || status >= 500) return std::nullopt;
        return keys;
    }
    // A port for gRPC alone, as with --listen-client-http-urls, ends the connection at once.
    if (text.empty() && clock::since_boot() < began + deadline) return 0;
    return std::nullopt;
}

}  // namespace quorate::etcd
