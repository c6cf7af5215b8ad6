#include "adapters/server/peers/calls.hpp"

#include <fstream>

#include <openssl/ssl.h>

#include "adapters/base/cause_names.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/process/pid_file.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

// The server syncs on the thread that answers.
constexpr Span local_margin = seconds(3);
constexpr std::size_t refusal_size_max = 1'000;

constexpr unsigned status_refused = 409;
constexpr unsigned status_unavailable = 503;
constexpr unsigned status_unknown = 504;
// The type of a failure's page; the name of its cause follows.
constexpr std::string_view failure_type = "text/plain; charset=utf-8; cause=";

Result<std::string> answer_in(Result<http::Response> response, const std::string& where) {
    if (!response)
        return std::unexpected(Failure{response.error().kind, response.error().what, where});
    if (response->status == 200) return std::move(response->body);
    const std::string text = without_line_ends(response->body.substr(0, refusal_size_max));
    const std::string type = response->header("Content-Type");
    const FailureCause cause =
        cause_named(type.starts_with(failure_type) ? type.substr(failure_type.size()) : "");
    const FailureKind kind = response->status == status_refused   ? FailureKind::refused
                             : response->status == status_unknown ? FailureKind::unknown
                                                                  : FailureKind::unavailable;
    return failure_of(cause, {kind, text, where});
}

http::Request post_to(const std::string& url, std::string body) {
    http::Request request{url, {"Expect:"}, std::move(body)};  // saves a round trip
    request.method = "POST";
    return request;
}

template <class Reply>
Result<Reply> ask_here(const machine::Layout& layout, const consensus::Packet& packet,
                       Span deadline) {
    http::Request request = post_to("http://localhost/", wire::encode(packet));
    request.socket = layout.server_socket();
    const std::string bytes = QUORATE_TRY(
        answer_in(http::fetch(request, deadline + local_margin), request.socket.string()));
    if (auto reply = wire::decode_body<Reply>(bytes)) return std::move(*reply);
    return unknown("the server runs another release of Quorate; send it SIGHUP to reload it",
                   request.socket);
}

}  // namespace

Result<consensus::ChangeReply> ask_change(const machine::Layout& layout, consensus::Change change,
                                          Span within) {
    return ask_here<consensus::ChangeReply>(
        layout, {consensus::ChangeRequest{std::move(change), within}}, within);
}

Result<consensus::SharedState> state_after(const consensus::ChangeReply& reply) {
    if (const auto* unclear = std::get_if<Unknown>(&reply.outcome))
        return unknown(unclear->text, "");
    if (const auto* no = std::get_if<Refused>(&reply.outcome))
        return no->refusal == Refusal::not_reachable ? unavailable(no->text, "")
                                                     : refused(no->text, "");
    if (!reply.state) return unknown("the server has lost its state", "");
    return *reply.state;
}

Result<consensus::SharedState> make_change(const machine::Layout& layout, consensus::Change change,
                                           Span within) {
    return state_after(QUORATE_TRY(ask_change(layout, std::move(change), within)));
}

Result<consensus::ServerView> ask_view(const machine::Layout& layout,
                                       const consensus::ViewRequest& request) {
    return ask_here<consensus::ServerView>(layout, {request}, Span{});
}

std::string names_of_servers(const consensus::SharedState& state,
                             const std::vector<Ordinal>& replicas, const char* separator) {
    std::string text;
    for (const Ordinal replica : replicas) {
        const consensus::ListedServer* server = state.servers.find(replica);
        text += (text.empty() ? "" : separator) +
                (server == nullptr ? std::to_string(replica.value) : server->name);
    }
    return text;
}

std::string advertised_client_url(const machine::Layout& layout, Ordinal self) {
    return flag_of_running_etcd(layout, self, "advertise-client-urls");
}

std::string flag_of_running_etcd(const machine::Layout& layout, Ordinal self,
                                 const std::string& name) {
    // The boot id is not compared: in a container, the sandbox of a unit shows another one.
    const auto etcd = process::read_pid_file(layout.etcd_pid(self));
    const auto running = etcd ? process::identify(etcd->pid) : std::nullopt;
    if (!running || running->start_ticks != etcd->start_ticks) return "";
    const std::string flag = "--" + name + "=";
    std::ifstream arguments("/proc/" + std::to_string(etcd->pid) + "/cmdline");
    for (std::string argument; std::getline(arguments, argument, '\0');)
        if (argument.starts_with(flag)) return argument.substr(flag.size());
    return "";
}

http::Page page_of(const Result<std::string>& answer) {
    if (answer) return {200, *answer, "application/octet-stream"};
    const FailureKind kind = answer.error().kind;
    return {kind == FailureKind::refused   ? status_refused
            : kind == FailureKind::unknown ? status_unknown
                                           : status_unavailable,
            answer.error().what, std::string(failure_type) + name_of_cause(answer.error().cause)};
}

peer::Files certificate_files(const machine::Layout& layout, Ordinal self) {
    const std::string name = "agent-" + std::to_string(self.value);
    return {layout.pki() / "ca.crt", layout.pki() / (name + ".crt"), layout.pki() / (name + ".key"),
            server_keys_of(layout)};
}

bool may_call_door(const peer::Shown& shown) {
    return (!shown.distrust && peer::agent_named(shown.names)) ||
           shown.names == std::vector{std::string(pki::server_key_name)};
}

DoorClient::DoorClient(const machine::Layout& layout, Ordinal self, std::optional<Ordinal> peer)
    : peer_(peer),
      pem_(certificate_files(layout, self), peer::End::client),
      judge_{std::bind_front(&DoorClient::accepts, this)} {}

bool DoorClient::accepts(const peer::Shown& shown) {
    // A machine that waits to join has no data, and a certificate that names no agent.
    const auto replica = peer::agent_named(shown.names);
    if (replica && shown.distrust) doubt_ = shown.distrust->doubt;
    if (!replica || shown.distrust || peer_.value_or(*replica) != *replica) return false;
    answered_.replica = *replica;
    answered_.keys = shown.keys;
    if (has_accepted_key()) return true;
    doubt_ = peer::Doubt::unlisted_key;
    return false;
}

bool DoorClient::has_accepted_key() {
    answered_.standing = standing_of(answered_.replica, answered_.keys, pem_.server_keys().list());
    return peer_ ? answered_.standing == consensus::Standing::listed
                 : answered_.standing != consensus::Standing::unlisted;
}

Result<std::string> DoorClient::post(const DoorUrl& door, std::string_view path, std::string body,
                                     Span deadline, std::size_t answer_max) {
    doubt_.reset();
    // An open connection still uses the old files, and may lead to a server that was removed. Only
    // one may be open, since the keys are those of the last handshake.
    const std::string url = url_of(door.host, door.port);
    const bool has_moved = std::exchange(url_, url) != url;
    if (QUORATE_TRY(pem_.refresh()) || has_moved || !has_accepted_key()) http_ = http::Client();
    http::Request request = post_to(url + std::string(path), std::move(body));
    request.secure = [this](ssl_ctx_st* context) { equip(context, pem_.get(), judge_); };
    request.body_max = answer_max;
    return answer_in(http_.fetch(request, deadline), url);
}

std::string describe_certificate(peer::Doubt doubt) {
    if (doubt == peer::Doubt::unlisted_key) return "answers with a key that is not listed here";
    return doubt == peer::Doubt::expired
               ? "answers with a certificate that is not valid by this machine's clock"
               : "answers with a certificate of another CA";
}

Result<std::string> post_as_stranger(const DoorUrl& door, const std::optional<JoinKeys>& keys,
                                     std::string body, Span deadline) {
    const peer::Judge judge{[&](const peer::Shown& shown) {
        return !keys || (!shown.keys.empty() && shown.keys.front().key == keys->door);
    }};
    const std::string url = url_of(door.host, door.port);
    http::Request request = post_to(url + std::string(join_path), std::move(body));
    request.body_max = packet_size_max;
    request.secure = [&](ssl_ctx_st* context) {
        equip(context, keys ? peer::Pem{"", keys->own.certificates, keys->own.key} : peer::Pem{},
              judge);
    };
    return answer_in(http::fetch(request, deadline), url);
}

std::shared_ptr<ssl_ctx_st> door_context(const peer::Pem& pem, const peer::Judge& judge) {
    auto context = server_context(pem, judge);
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    return context;
}

}  // namespace quorate::servers
