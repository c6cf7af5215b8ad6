#include "adapters/peer/client.hpp"

#include <utility>
#include <vector>

#include "adapters/clock/clock.hpp"
#include "adapters/http/client.hpp"
#include "adapters/peer/trust.hpp"
#include "adapters/peer/wire.hpp"

namespace quorate::peer {
namespace {

// The first request opens a session, and the second one reports in it.
constexpr int attempts_max = 2;
// Holds the names of all files of a local backup.
constexpr std::size_t local_backup_answer_max = std::size_t{16} << 20;

http::Request request_to(const Address& address, std::string_view path) {
    http::Request request{"https://" + to_text(address) + std::string(path)};
    request.method = "POST";
    return request;
}

// Only the certificate proves which agent answers. A DNS name may lead elsewhere by now.
std::optional<std::string> not_the_peer(const Shown& shown, Ordinal peer, const ServerKeys& keys) {
    if (shown.distrust) return in_words(*shown.distrust, shown.names);
    if (agent_named(shown.names) != peer)
        return listed(shown.names) + " responded instead of the agent of replica " +
               std::to_string(peer.value) + "; check what that replica's address resolves to";
    if (may_act_as(peer, shown.keys, keys)) return std::nullopt;
    return listed(shown.names) + ": " + meaning_of(Doubt::unlisted_key);
}

}  // namespace

struct Client::Wire {
    Wire(Address its_address, Files its_files, Ordinal its_self, Ordinal its_peer)
        : address(std::move(its_address)),
          pem(std::move(its_files), End::client),
          self(its_self),
          peer(its_peer) {}

    std::string where() const { return to_text(address); }

    Result<void> look_at_files() {
        // An open connection still uses the old files, and may lead to a server that was removed.
        if (QUORATE_TRY(pem.refresh()) || !may_act_as(peer, connected, pem.server_keys()))
            http = http::Client();
        return {};
    }

    Result<http::Response> send(const PeerReport& own, Span deadline) {
        return post(report_path, to_wire({self, peer, own, session}), deadline);
    }

    // With any status.
    Result<http::Response> fetch(std::string_view path, std::string body, Span deadline) {
        http::Request request = request_to(address, path);
        request.body = std::move(body);
        if (path == local_backup_path) request.body_max = local_backup_answer_max;
        request.secure = [this](ssl_ctx_st* context) { equip(context, pem.get(), judge); };
        why_not.reset();
        auto response = http.fetch(request, deadline);
        if (why_not) return refused(*why_not, where());
        if (!response)
            return std::unexpected(Failure{response.error().kind, response.error().what, where()});
        return response;
    }

    Result<http::Response> post(std::string_view path, std::string body, Span deadline) {
        auto response = QUORATE_TRY(fetch(path, std::move(body), deadline));
        if (response.status == 503) return unavailable(response.body, where());
        if (response.status != 200) return refused(response.body, where());
        return response;
    }

    Result<SignedReport> answer(const PeerReport& own, const http::Response& response) const {
        auto signed_report =
            response.body.size() > report_size_max ? std::nullopt : from_wire(response.body);
        if (!signed_report || signed_report->from != peer || signed_report->to != self ||
            signed_report->answers != own.sequence || of_other_clusters(signed_report->report, own))
            return refused("the response is from the wrong agent or answers a different request",
                           where());
        return std::move(*signed_report);
    }

    const Address address;
    CurrentPem pem;
    const Ordinal self;
    const Ordinal peer;
    std::uint64_t session = 0;
    consensus::KeyChain connected;       // of the last handshake
    std::optional<std::string> why_not;  // why one of the two ends does not trust the other
    const Judge judge{[this](const Shown& shown) {
                          why_not = not_the_peer(shown, peer, pem.server_keys());
                          connected = shown.keys;
                          return !why_not;
                      },
                      [this](const std::string& alert) {
                          why_not = "the remote agent rejects this agent's certificate (" + alert +
                                    "); see that agent's log for the reason";
                      }};
    http::Client http;
};

Client::Client(Address address, Files files, Ordinal self, Ordinal peer)
    : wire_(std::make_unique<Wire>(std::move(address), std::move(files), self, peer)) {}
Client::~Client() = default;

Result<void> Client::drain(MemberId member, Span deadline) {
    QUORATE_TRY(wire_->look_at_files());
    QUORATE_TRY(wire_->post(drain_path, hex(member), deadline));
    return {};
}

Result<HashProgress> Client::hash(const HashRequest& request, Span deadline) {
    QUORATE_TRY(wire_->look_at_files());
    return hash_progress_in(QUORATE_TRY(wire_->post(hash_path, to_wire(request), deadline)).body);
}

Result<std::string> Client::local_backup(std::string request, Span deadline) {
    QUORATE_TRY(wire_->look_at_files());
    return QUORATE_TRY(wire_->post(local_backup_path, std::move(request), deadline)).body;
}

Result<void> Client::reach(Span deadline) {
    QUORATE_TRY(wire_->look_at_files());
    QUORATE_TRY(wire_->fetch("/", "", deadline));
    return {};
}

Result<PeerReport> Client::exchange(const PeerReport& own, Span deadline) {
    const Instant until = clock::since_boot() + deadline;
    for (int attempt = 1;; ++attempt) {
        QUORATE_TRY(wire_->look_at_files());
        const auto response = QUORATE_TRY(wire_->send(own, until - clock::since_boot()));
        auto signed_report = QUORATE_TRY(wire_->answer(own, response));
        wire_->session = signed_report.session;
        if (signed_report.taken || attempt == attempts_max) return std::move(signed_report.report);
    }
}

}  // namespace quorate::peer
