#include "adapters/checkup/survey.hpp"

#include <openssl/ssl.h>

#include <algorithm>
#include <charconv>

#include "adapters/base/secret_file.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/etcd/client_urls.hpp"
#include "adapters/etcd/peer_http.hpp"
#include "adapters/http/client.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::checkup {
namespace {

constexpr Span call_deadline = seconds(10);
constexpr Span hash_deadline = minutes(5);  // a hash reads the whole database
constexpr Span guess_deadline = seconds(2);
constexpr std::size_t members_max = 64;
constexpr double metric_max = 1e15;

bool is_page_of(MemberId member, std::string_view page) {
    constexpr std::string_view label = "\netcd_server_id{server_id=\"";
    const std::size_t at = page.find(label);
    MemberId named;
    if (at != page.npos)
        std::from_chars(page.data() + at + label.size(), page.data() + page.size(), named.value,
                        16);
    return named == member;
}

std::optional<Metrics> metrics_at(const etcd::Url& url, const std::optional<etcd::Tls>& tls,
                                  MemberId member, Span deadline) {
    const auto answer = etcd::peer_get(url, tls, {"/metrics", "", {}}, deadline);
    const auto* page = std::get_if<etcd::PeerReply>(&answer);
    if (page == nullptr || !is_page_of(member, page->body)) return std::nullopt;
    bool is_complete = true;
    // Negative values mean "none" in all of these.
    const auto read = [&](const std::string& name) {
        const std::string& text = page->body;
        const std::size_t at = text.find("\n" + name + " ");
        double value = metric_max;
        if (at != std::string::npos)
            std::from_chars(text.data() + at + name.size() + 2, text.data() + text.size(), value);
        is_complete &= value < metric_max;
        return value > 0 && value < metric_max ? static_cast<std::uint64_t>(value) : 0;
    };
    const std::string sync = "etcd_disk_wal_fsync_duration_seconds";
    Metrics metrics;
    metrics.quota.value = read("etcd_server_quota_backend_bytes");
    metrics.compacted.value =
        static_cast<std::int64_t>(read("etcd_debugging_mvcc_compact_revision"));
    metrics.keys = read("etcd_debugging_mvcc_keys_total");
    metrics.written.value = read("etcd_debugging_mvcc_total_put_size_in_bytes");
    metrics.syncs = read(sync + "_count");
    metrics.syncs_over_32ms =
        metrics.syncs - std::min(metrics.syncs, read(sync + R"(_bucket{le="0.032"})"));
    metrics.syncs_over_128ms =
        metrics.syncs - std::min(metrics.syncs, read(sync + R"(_bucket{le="0.128"})"));
    const auto now = static_cast<std::uint64_t>(clock::wall().us / seconds(1).us);
    metrics.uptime =
        seconds(static_cast<std::int64_t>(now - std::min(now, read("process_start_time_seconds"))));
    return is_complete ? std::optional(metrics) : std::nullopt;
}

// k3s and kubeadm have --listen-metrics-urls at 2381, without TLS.
std::optional<Metrics> metrics_beside(const etcd::Url& client_port, MemberId member) {
    const std::string port = std::to_string(std::atoi(client_port.port.c_str()) + 2);
    return metrics_at({false, client_port.host, port}, std::nullopt, member, guess_deadline);
}

// The handshake ends at the server's certificate, so it needs none of a peer, and sends no request.
bool read_certificate(const etcd::Url& url, const etcd::Url& way, RunningEtcd& found) {
    std::optional<Certificate> shown;
    http::Request request{"https://" + authority(url)};
    request.connect_to = authority(way);
    request.secure = [&](SSL_CTX* context) {
        SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
        const auto note = [](X509_STORE_CTX* chain, void* to) {
            X509* certificate = X509_STORE_CTX_get0_cert(chain);
            *static_cast<std::optional<Certificate>*>(to) = {
                "", pki::end_of(certificate) - clock::wall(),
                pki::begin_of(certificate) - clock::wall()};
            return 0;
        };
        SSL_CTX_set_cert_verify_callback(context, note, &shown);
    };
    static_cast<void>(http::fetch(request, call_deadline));
    if (!shown) {
        found.unread_certificates.push_back(request.url);
        return false;
    }
    shown->name = "the certificate at " + request.url;
    found.certificates.push_back(std::move(*shown));
    return true;
}

PeerPort probe_peer_port(const ListedMember& member, ClusterId cluster, const Route& route,
                         RunningEtcd& found) {
    const std::string listed = member.peer_urls.empty() ? "" : member.peer_urls.front();
    const auto url = etcd::parse_url(listed);
    const auto way = etcd::parse_url(route ? route(listed) : listed);
    if (!url || !way) return PeerPort::silent;
    if (url->tls) return read_certificate(*url, *way, found) ? PeerPort::answers : PeerPort::silent;
    const auto answer = etcd::peer_get(*way, std::nullopt, {"/members", "", {}}, call_deadline);
    const auto* reply = std::get_if<etcd::PeerReply>(&answer);
    if (reply == nullptr || reply->cluster_id == ClusterId{}) return PeerPort::silent;
    return reply->cluster_id == cluster ? PeerPort::answers : PeerPort::of_another_cluster;
}

// One member at a time, because a member may answer nothing else while it hashes.
void read_hashes(const std::map<MemberId, std::unique_ptr<etcd::Client>>& clients,
                 RunningEtcd& found) {
    std::optional<Revision> lowest;
    for (const Member& member : found.members)
        if (member.status.serves)
            lowest = std::min(lowest.value_or(member.status.revision), member.status.revision);
    for (Member& member : found.members) {
        if (!member.status.serves || found.members.size() < 2) continue;
        const auto hash = clients.at(member.listed.id)->hash(*lowest, hash_deadline);
        if (const auto* one = std::get_if<ContentHash>(&hash)) member.hash = *one;
    }
}

}  // namespace

Result<RunningEtcd> survey(const std::string& url, const backup::EtcdAccess& access,
                           const std::filesystem::path& scratch) {
    const auto first = QUORATE_TRY(backup::member_at(url, access, scratch));
    std::optional<etcd::Login> login;
    if (!access.user.empty()) {
        const std::string password = QUORATE_TRY(read_password(access.password_file));
        login = etcd::Login{access.user, password};
    }
    return survey(first, login);
}

Result<RunningEtcd> survey(const backup::ServingMember& first,
                           const std::optional<etcd::Login>& login, const Route& route) {
    const auto& [url, tls] = *first.port;
    const auto answer = first.client->members(Freshness::local, call_deadline);
    const auto* list = std::get_if<MemberList>(&answer);
    if (list == nullptr || list->members.empty() || list->members.size() > members_max)
        return unavailable("gives no usable list of its members; try another endpoint", url);
    auto urls =
        etcd::client_urls({.client_url = url, .peer_url = "", .login = login}, tls, call_deadline);
    auto advertised = urls;
    if (!route) urls[first.client->status(call_deadline).member_id] = url;

    RunningEtcd found;
    if (tls)
        for (const auto& file : {tls->ca, tls->cert})
            if (const auto validity = pki::validity_of(file))
                found.certificates.push_back(
                    {file, validity->end - clock::wall(), validity->begin - clock::wall()});
    std::map<MemberId, std::unique_ptr<etcd::Client>> clients;
    for (const ListedMember& listed : list->members) {
        Member& member = found.members.emplace_back(Member{listed});
        member.client_url = advertised[listed.id];
        if (listed.name.empty()) continue;
        member.peer_port = probe_peer_port(listed, list->cluster_id, route, found);
        // A password that was given for TLS must not follow the list to a port without it.
        const auto port = etcd::parse_url(urls[listed.id]);
        if (!port || port->tls != tls.has_value()) continue;
        const auto reach = [&] { return route ? route(urls[listed.id]) : urls[listed.id]; };
        if (port->tls) read_certificate(*port, etcd::parse_url(reach()).value_or(*port), found);
        const std::string way = reach();
        std::optional<etcd::Tls> keys = tls;
        if (keys && route) keys->server_name = port->host;
        auto client =
            etcd::Client::create({.client_url = way, .peer_url = "", .login = login}, keys);
        if (!client) continue;
        const MemberStatus status = (*client)->status(call_deadline);
        if (status.member_id != listed.id || status.cluster_id != list->cluster_id) continue;
        member.status = status;
        member.metrics = metrics_at(*etcd::parse_url(way), keys, listed.id, call_deadline);
        if (!member.metrics && !route) member.metrics = metrics_beside(*port, listed.id);
        if (!member.metrics)
            member.quota = etcd::quota_at({.client_url = way, .peer_url = "", .login = login}, keys,
                                          call_deadline);
        clients[listed.id] = std::move(*client);
    }
    read_hashes(clients, found);
    return found;
}

}  // namespace quorate::checkup
