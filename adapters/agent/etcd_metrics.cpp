#include "adapters/agent/etcd_metrics.hpp"

#include <utility>

#include "adapters/etcd/peer_http.hpp"

namespace quorate::agent {

http::Page fetch_etcd_metrics(const Network& network, std::optional<etcd::Tls> tls) {
    auto url = etcd::parse_url(network.own_client_url);
    if (!url || (url->tls && !tls)) return {503, ""};
    if (tls && !network.own_certified_name.empty()) tls->server_name = network.own_certified_name;
    // While the member is replaced, the URL itself leads through LoopbackProxy to the leader.
    if (!network.own_client_address.empty()) {
        if (tls && tls->server_name.empty()) tls->server_name = url->host;
        url->host = network.own_client_address;
    }
    auto answer = etcd::peer_get(*url, tls, {"/metrics", "", {}}, etcd_metrics_deadline);
    auto* reply = std::get_if<etcd::PeerReply>(&answer);
    if (reply == nullptr || reply->status != 200 || reply->body.size() > etcd_metrics_bytes_max ||
        !reply->body.starts_with("# HELP ") || !reply->body.ends_with('\n'))
        return {503, ""};
    return {200, std::move(reply->body)};
}

}  // namespace quorate::agent
