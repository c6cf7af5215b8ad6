#include "adapters/etcd/peer_http.hpp"

#include <charconv>
#include <cstdio>
#include <format>
#include <utility>

#include "adapters/etcd/methods.hpp"
#include "adapters/http/client.hpp"

namespace quorate::etcd {
namespace {

constexpr auto cluster_header = "X-Etcd-Cluster-ID";

std::string cluster_line(ClusterId id) {
    char line[64];
    std::snprintf(line, sizeof line, "%s: %llx", cluster_header,
                  static_cast<unsigned long long>(id.value));
    return line;
}

ClusterId cluster_of(const http::Response& response) {
    const std::string text = response.header(cluster_header);
    ClusterId id;
    std::from_chars(text.data(), text.data() + text.size(), id.value, 16);
    return id;
}

// Go tries the names in upper case first, and never sends loopback through a proxy
// [golang.org/x/net/http/httpproxy FromEnvironment, useProxy].
http::Proxy proxy_in(const std::vector<std::string>& environment, bool tls) {
    const auto value_of = [&](const std::string& upper, const std::string& lower) {
        for (const std::string& name : {upper + "=", lower + "="})
            for (const std::string& variable : environment)
                if (variable.starts_with(name) && variable != name)
                    return variable.substr(name.size());
        return std::string();
    };
    const std::string exceptions = value_of("NO_PROXY", "no_proxy");
    return {tls ? value_of("HTTPS_PROXY", "https_proxy") : value_of("HTTP_PROXY", "http_proxy"),
            exceptions == "*" ? exceptions : exceptions + ",localhost,127.0.0.0/8,::1"};
}

Answer<PeerReply> exchange_with_peer_port(const Url& url, const std::optional<Tls>& tls,
                                          const PeerRequest& request, std::string method,
                                          std::vector<std::string> headers, Span deadline) {
    Url named = url;
    if (url.tls && !tls->server_name.empty()) named.host = tls->server_name;
    http::Request sent{(url.tls ? "https://" : "http://") + authority(named) + request.target};
    if (named != url) sent.connect_to = authority(url);
    sent.method = std::move(method);
    sent.headers = std::move(headers);
    if (request.cluster_id.value != 0) sent.headers.push_back(cluster_line(request.cluster_id));
    if (request.padding > 0)
        sent.headers.push_back("X-Padding: " + std::string(request.padding, 'x'));
    sent.body = request.body;
    sent.proxy = proxy_in(request.environment, url.tls);
    if (url.tls) sent.tls = http::ClientFiles{tls->ca, tls->cert, tls->key};
    auto response = http::fetch(sent, deadline);
    if (response)
        return PeerReply{response->status, std::move(response->body), cluster_of(*response)};
    std::string text = response.error().what + " at " + response.error().where;
    if (!sent.proxy.url.empty())
        text += "; etcd's environment names a proxy, which it uses for peers that NO_PROXY lacks";
    if (response.error().kind == FailureKind::unknown) return Unknown{std::move(text)};
    return Refused{Refusal::not_reachable, std::move(text)};
}

}  // namespace

Answer<PeerReply> peer_get(const Url& url, const std::optional<Tls>& tls,
                           const PeerRequest& request, Span deadline) {
    return exchange_with_peer_port(url, tls, request, "GET", {"Content-Type: application/json"},
                                   deadline);
}

// [etcd v3.6.16 rafthttp/http.go pipelineHandler, checkClusterCompatibilityFromHeader]
Answer<Done> send_timeout_now(const Url& url, const std::optional<Tls>& tls,
                              const MemberStatus& follower, Version sender, Span deadline) {
    constexpr int timeout_now = 14;  // raftpb.MsgTimeoutNow
    constexpr unsigned no_content = 204;
    pb::RaftMessage message;
    message.set_type(timeout_now);
    message.set_to(follower.member_id.value);
    message.set_from(follower.leader.value);
    message.set_term(follower.term.value);
    auto answer = exchange_with_peer_port(
        url, tls, {"/raft", message.SerializeAsString(), follower.cluster_id}, "POST",
        {"Content-Type: application/protobuf",
         std::format("X-Server-From: {:x}", follower.leader.value),
         std::format("X-Server-Version: {}.{}.{}", sender.major, sender.minor, sender.patch),
         "X-Min-Cluster-Version: 3.0.0"},
        deadline);
    if (const auto* reply = std::get_if<PeerReply>(&answer); reply && reply->status != no_content)
        return Refused{Refusal::precondition,
                       std::format("the peer port answers with status {}", reply->status)};
    return then<Done>(std::move(answer), [](const PeerReply&) { return Done{}; });
}

}  // namespace quorate::etcd
