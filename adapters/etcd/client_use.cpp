#include "adapters/etcd/client_use.hpp"

#include <sstream>
#include <string>

#include "adapters/etcd/peer_http.hpp"

namespace quorate::etcd {

Result<ClientUse> read_client_use(const ClientPort& port, Span deadline) {
    const Url url = QUORATE_TRY(parse_url(port.url));
    const auto page = peer_get(url, port.tls, {"/metrics", "", {}}, deadline);
    const auto* reply = std::get_if<PeerReply>(&page);
    const std::string own_label = std::string("=\"") + own_api_version + "\"";
    ClientUse use;
    bool has_counter = false;
    bool has_watch = true;
    bool has_foreign_stream = false;
    std::istringstream lines(reply == nullptr ? "" : reply->body);
    for (std::string line; std::getline(lines, line);) {
        if (line == "etcd_debugging_mvcc_watch_stream_total 0") has_watch = false;
        if (!line.starts_with("etcd_server_client_requests_total{")) continue;
        has_counter = true;
        const auto has = [&](const std::string& text) {
            return line.find(text) != std::string::npos;
        };
        if (has(own_label) || line.ends_with(" 0")) continue;
        if (has("=\"unknown\"")) use.has_unnamed_requests = true;
        if (has("=\"stream\"")) has_foreign_stream = true;
    }
    if (!has_counter) return unavailable("its metrics do not show its clients", port.url);
    use.may_have_foreign_watch = has_watch && has_foreign_stream;
    return use;
}

}  // namespace quorate::etcd
