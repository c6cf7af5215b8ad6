#include "adapters/formats/conversion/key_exchange.hpp"

#include <csignal>
#include <map>
#include <utility>

#include "adapters/base/address.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/http/client.hpp"
#include "adapters/http/server.hpp"
#include "adapters/peer/signed_report.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/peers/network.hpp"
#include "core/base/limits.hpp"

namespace quorate::formats {
namespace {

constexpr Span pause_between_calls = milliseconds(250);
constexpr Span call_deadline = seconds(3);
// A package reaches the machines of a cluster one after the other, which is no news yet.
constexpr Span quiet_exchange = seconds(2);

enum class DoorState : std::uint8_t { silent, earlier_program, rejects_own_key, shows_key };

struct DoorAnswer {
    DoorState state = DoorState::silent;
    consensus::ServerKey key = {};
};

// Blocks. Only an answer proves that the other end holds the key of its certificate.
DoorAnswer call_door(const peer::Pem& own, Ordinal replica, const std::string& url) {
    consensus::KeyChain keys;
    const peer::Judge judge{[&](const peer::Shown& shown) {
        keys = shown.keys;
        return !shown.distrust && peer::agent_named(shown.names) == replica;
    }};
    http::Request request{url + std::string(servers::client_url_path), {"Expect:"}};
    request.method = "POST";
    request.secure = [&](ssl_ctx_st* context) { equip(context, own, judge); };
    const auto response = http::fetch(request, call_deadline);
    if (!response) return {};
    if (keys.size() < 2) return {DoorState::earlier_program};
    if (response->status == 403) return {DoorState::rejects_own_key};
    return {DoorState::shows_key, keys.front().key};
}

class KeyExchange {
  public:
    KeyExchange(const machine::Layout& layout, const servers::LocalServer& local,
                const consensus::Proposal& accepted, const Waiting& waiting)
        : layout_(layout),
          local_(local),
          accepted_(accepted),
          waiting_(waiting),
          pem_(servers::certificate_files(layout, local.self.replica), peer::End::server) {
        for (const auto& [replica, server] : accepted.state.servers)
            if (replica != local.self.replica) others_.try_emplace(replica, loop_, began_at_);
    }

    Result<ExchangedKeys> run() {
        if (others_.empty()) return result_;
        QUORATE_TRY(pem_.refresh());
        const auto door = QUORATE_TRY(open_door());
        signals_.listen([this](int number) {
            interrupt(number == SIGHUP ? servers::ServerEnd::reload : servers::ServerEnd::stopped);
        });
        for (const auto& [replica, other] : others_)
            call(replica);
        loop_.run();
        tasks_.stop();
        return result_;
    }

  private:
    struct Other {
        Other(Loop& loop, Instant now) : timer(loop), answered_at(now) {}
        Timer timer;
        Instant answered_at;
        DoorState state = DoorState::silent;
    };

    void interrupt(servers::ServerEnd end) {
        result_.interruption = end;
        loop_.stop();
    }

    std::uint16_t port() const { return servers::Ports(local_.options.port_base).door; }

    Result<std::unique_ptr<http::Server>> open_door() {
        const auto answer = [](const http::Call& call) {
            return call.path == servers::client_url_path
                       ? http::Page{200, ""}
                       : http::Page{503, "this server waits until all have the new Quorate"};
        };
        const std::string& bind = local_.options.bind;
        return http::Server::start(
            loop_, with_port(bind.empty() ? any_address() : bind, port()),
            {.answer = answer,
             .method = "POST",
             .body_max = http::stranger_body_max,
             .tls = [context = servers::door_context(pem_.get(), judge_)] { return context; }});
    }

    void call(Ordinal replica) {
        const std::string* address = local_.addresses.find(replica);
        const std::string url = address == nullptr ? "" : servers::url_of(*address, port());
        tasks_.run([this, replica, url] {
            const DoorAnswer answer =
                url.empty() ? DoorAnswer() : call_door(pem_.get(), replica, url);
            return std::function<void()>([this, replica, answer] { take(replica, answer); });
        });
    }

    void take(Ordinal replica, const DoorAnswer& answer) {
        if (servers::is_marked_as_removed(layout_)) return interrupt(servers::ServerEnd::removed);
        Other& other = others_.at(replica);
        other.state = answer.state;
        if (answer.state != DoorState::silent) other.answered_at = clock::since_boot();
        if (answer.state == DoorState::shows_key)
            result_.keys[replica] = answer.key;
        else
            other.timer.set(pause_between_calls, [this, replica] { call(replica); });
        if (is_complete()) return loop_.stop();
        if (clock::since_boot() < began_at_ + quiet_exchange) return;
        if (const std::string line = why_waiting(); std::exchange(printed_, line) != line)
            waiting_.print_line(line);
    }

    bool is_complete() const {
        for (const auto& [replica, other] : others_)
            if (other.state != DoorState::shows_key &&
                (other.state != DoorState::silent ||
                 clock::since_boot() < other.answered_at + waiting_.patience))
                return false;
        if (result_.keys.size() == others_.size()) return true;
        consensus::AcceptorSet with_keys;
        for (const auto* set : {&accepted_.acceptors, &accepted_.former})
            for (const consensus::AcceptorName& name : *set)
                if (name.replica == local_.self.replica || result_.keys.contains(name.replica))
                    with_keys.push_back(name);
        return is_quorum(with_keys, accepted_);
    }

    std::string names_of(DoorState state) const {
        std::vector<Ordinal> replicas;
        for (const auto& [replica, other] : others_)
            if (other.state == state) replicas.push_back(replica);
        return servers::names_of_servers(accepted_.state, replicas);
    }

    std::string why_waiting() const {
        if (const std::string names = names_of(DoorState::rejects_own_key); !names.empty())
            return "server " + names +
                   " went on to the new format without this server; if that lasts, run quorate "
                   "server leave --alone here, and join again with --start-over";
        if (const std::string names = names_of(DoorState::earlier_program); !names.empty())
            return "waits to convert its directory; install this Quorate on server " + names +
                   " too. Until then nothing repairs or starts the etcd of this server";
        return "waits to convert its directory; no answer from server " +
               names_of(DoorState::silent) + ", so start Quorate there";
    }

    const machine::Layout& layout_;
    const servers::LocalServer& local_;
    const consensus::Proposal& accepted_;
    const Waiting& waiting_;
    const Instant began_at_ = clock::since_boot();
    const peer::Judge judge_{servers::may_call_door};
    peer::CurrentPem pem_;
    ExchangedKeys result_;
    std::string printed_;

    Loop loop_;
    Signals signals_{loop_, {SIGTERM, SIGINT, SIGHUP}};
    std::map<Ordinal, Other> others_;
    Tasks tasks_{loop_, limits::replicas_max};
};

}  // namespace

Result<pki::ServerIdentity> identity_for_exchange(const consensus::ServerName& self) {
    pki::ServerIdentity identity = QUORATE_TRY(pki::new_server_identity());
    identity.certificates =
        QUORATE_TRY(certify_admission(identity.certificates, self.admission, identity));
    return identity;
}

Result<ExchangedKeys> exchange_keys(const machine::Layout& layout,
                                    const servers::LocalServer& local,
                                    const consensus::Proposal& accepted, const Waiting& waiting) {
    return KeyExchange(layout, local, accepted, waiting).run();
}

}  // namespace quorate::formats
