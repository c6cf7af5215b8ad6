#include "adapters/peer/server.hpp"

#include <signal.h>

#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "adapters/base/loop.hpp"
#include "adapters/http/server.hpp"
#include "adapters/peer/trust.hpp"
#include "adapters/peer/wire.hpp"
#include "core/base/limits.hpp"

namespace quorate::peer {
namespace {

// The longest life of a connection. So an agent is accepted for no longer than this after its
// certificate has expired.
constexpr Span connection_age_max = minutes(10);

}  // namespace

struct Server::Running {
    Running(Address at, Files its_files, Ordinal its_self, Handlers its_handlers)
        : address(std::move(at)),
          pem(std::move(its_files), End::server),
          self(its_self),
          handlers(std::move(its_handlers)) {}

    Result<std::shared_ptr<ssl_ctx_st>> tls() {
        if (QUORATE_TRY(pem.refresh())) context = server_context(pem.get(), judge);
        return context;
    }

    bool believes(const Shown& shown) const {
        if (!shown.distrust && agent_named(shown.names)) return true;
        const Distrust why =
            shown.distrust.value_or(Distrust{Doubt::stranger, "not an agent certificate"});
        handlers.doubted(why.doubt, in_words(why, shown.names));
        return false;
    }

    // For each request, since a server may be removed while its connection is open.
    bool has_listed_key(const http::Call& call) const {
        if (!pem.server_keys().list) return true;
        const consensus::KeyList list = pem.server_keys().list();
        const auto caller = agent_named(names_shown(call.tls));
        return caller && consensus::may_act_as(*caller, keys_shown(call.tls, list), list);
    }

    http::Page answer(const http::Call& call) {
        if (!has_listed_key(call)) {
            handlers.doubted(Doubt::unlisted_key, "a call from " + std::string(call.address) +
                                                      ": " + meaning_of(Doubt::unlisted_key));
            return {403, meaning_of(Doubt::unlisted_key)};
        }
        if (call.path == drain_path)
            return handlers.drain(call.body) ? http::Page{200, "drained"}
                                             : http::Page{409, "the member was not drained"};
        if (call.path == hash_path) return hash(call);
        const auto signed_report = call.path == report_path ? from_wire(call.body) : std::nullopt;
        if (!signed_report) return {400, "the request is not an agent report"};
        // In this order: the answer contains only what was known before this report.
        auto own = handlers.report();
        if (!own) return {503, "the cluster record is not known yet"};
        const std::vector<std::string> names = names_shown(call.tls);
        const Verdict verdict = sessions.judge(*signed_report, agent_named(names), *own);
        if (verdict.doubt) return doubted(*verdict.doubt, *signed_report, names);
        if (verdict.taken) {
            handlers.came_from(signed_report->from, std::string(call.address));
            handlers.on_report(signed_report->from, signed_report->report);
        }
        return {200,
                to_wire({self, signed_report->from, std::move(*own), verdict.session,
                         signed_report->report.sequence, verdict.taken}),
                "application/x-protobuf"};
    }

    void answer_later(const http::Call& call, http::Respond respond) {
        if (call.path != local_backup_path || !has_listed_key(call)) return respond(answer(call));
        // Each other agent sends one request at a time, unless its earlier ones have timed out.
        if (disk_requests > 2 * limits::replicas_max) return respond({503, "the disk is busy"});
        if (!disk_reader) disk_reader = std::make_unique<Tasks>(loop, 1);
        ++disk_requests;
        disk_reader->run([this, request = std::string(call.body), respond = std::move(respond)] {
            const auto found = handlers.local_backup(request);
            const http::Page page = found ? http::Page{200, *found, "application/octet-stream"}
                                          : http::Page{404, found.error().what};
            return std::function<void()>([this, respond, page] {
                --disk_requests;
                respond(page);
            });
        });
    }

    http::Page hash(const http::Call& call) const {
        const auto request = hash_request_in(call.body);
        if (!request) return {400, request.error().what};
        const auto from = agent_named(names_shown(call.tls));
        if (!from) return {403, meaning_of(Doubt::stranger)};
        return {200, to_wire(handlers.hash(*from, *request)), "application/x-protobuf"};
    }

    http::Page doubted(Doubt doubt, const SignedReport& signed_report,
                       const std::vector<std::string>& names) const {
        const std::string what = "a report from replica " +
                                 std::to_string(signed_report.from.value) + " to replica " +
                                 std::to_string(signed_report.to.value) + ", sent by " +
                                 listed(names) + ": " + meaning_of(doubt);
        handlers.doubted(doubt, what);
        return {403, what};
    }

    Result<void> listen() {
        QUORATE_TRY(tls());
        auto started =
            http::Server::start(loop, to_text(address),
                                {.method = "POST",
                                 .body_max = report_size_max,
                                 .kept = connection_age_max,
                                 .tls = [this] { return tls().value_or(nullptr); },
                                 .answer_later = std::bind_front(&Running::answer_later, this),
                                 .is_known = std::bind_front(&Running::has_listed_key, this),
                                 .is_expected = pem.server_keys().has_address});
        if (!started)
            return unavailable("cannot listen for other agents: " + started.error().what +
                                   "; stop the program that uses this address",
                               to_text(address));
        http = std::move(*started);
        address.port = http->port();
        thread = std::thread([this] { run(); });
        return {};
    }

    void run() {
        // Blocks SIGPIPE: OpenSSL may write to a connection that is already closed.
        sigset_t broken_pipe;
        ::sigemptyset(&broken_pipe);
        ::sigaddset(&broken_pipe, SIGPIPE);
        ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
        loop.run();
    }

    Address address;
    CurrentPem pem;
    const Ordinal self;
    const Handlers handlers;
    const Judge judge{[this](const Shown& shown) { return believes(shown); }};
    Sessions sessions{self};
    std::shared_ptr<ssl_ctx_st> context;
    Loop loop;
    std::unique_ptr<http::Server> http;
    std::size_t disk_requests = 0;  // that wait for their answer
    std::unique_ptr<Tasks> disk_reader;
    std::thread thread;
};

Server::Server(std::unique_ptr<Running> running) : running_(std::move(running)) {}

Result<std::unique_ptr<Server>> Server::start(const Address& address, const Files& files,
                                              Ordinal self, Handlers handlers) {
    auto running = std::make_unique<Running>(address, files, self, std::move(handlers));
    QUORATE_TRY(running->listen());
    return std::unique_ptr<Server>(new Server(std::move(running)));
}

Server::~Server() {
    running_->loop.stop();
    running_->thread.join();
}

const Address& Server::address() const { return running_->address; }

}  // namespace quorate::peer
