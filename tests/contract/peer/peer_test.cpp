// Agents report to each other over TLS, on real unix sockets and on real ports. Each case is one
// way in which a report must not be accepted (forged by a stranger, sent for another replica,
// swapped or replayed), or in which certificates change while agents run, or in which other
// connections keep an agent busy.
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "adapters/base/loop.hpp"
#include "adapters/http/client.hpp"
#include "adapters/http/server.hpp"
#include "adapters/peer/client.hpp"
#include "adapters/peer/server.hpp"
#include "adapters/peer/wire.hpp"
#include "adapters/pki/pki.hpp"
#include "tests/contract/peer/relay.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::peer {
namespace {

namespace fs = std::filesystem;
using quorate::test::eventually;
using quorate::test::TempDir;
using quorate::test::text_of;

constexpr Span patience = seconds(30);
constexpr Ordinal zero{0};
constexpr Ordinal one{1};
constexpr Ordinal two{2};

PeerReport report(std::uint64_t sequence, std::uint64_t boot = 7, const char* lineage = "L") {
    PeerReport report{Lineage{lineage}, boot, sequence, {}, {}, Lineage{lineage}};
    report.self = {Epoch{2}, MemberId{11}, Nonce{5}, {Term{3}, LogIndex{600 + sequence}}};
    report.others[two] = {Epoch{2}, MemberId{13}, Nonce{6}, {Term{3}, LogIndex{40}}};
    report.content = {Epoch{2}, Instant{4711}, seconds(3), {MemberId{13}}, {MemberId{11}}};
    return report;
}

void good(const Result<void>& done) {
    if (!done) throw std::runtime_error(done.error().where + ": " + done.error().what);
}

// Replaces each file at once, as a renewal does.
void put(const fs::path& file, const std::string& text) {
    const fs::path next = file.string() + ".next";
    std::ofstream(next) << text;
    fs::rename(next, file);
}

// A directory with an authority and the certificates of the agents of replicas 0 to 2, and an
// expired certificate of replica 1's agent.
struct Peer : testing::Test {
    Peer() {
        for (const char* authority : {"pki", "other"})
            fs::copy(*made / authority, dir / authority);
    }

    // Made once for all tests, because it takes half a second of syncs.
    static void SetUpTestSuite() {
        made.emplace();
        make_pki(*made / "pki");
        make_pki(*made / "other");
    }
    static void TearDownTestSuite() { made.reset(); }
    static void make_pki(const fs::path& pki) {
        const Instant now{std::int64_t{std::time(nullptr)} * 1'000'000};
        const Instant long_ago = now - hours(24 * 400);
        good(pki::ensure_pki(pki, {"localhost", "127.0.0.1"}, long_ago));
        good(pki::ensure_certificate(pki, "expired", agent_name(one), long_ago));
        good(pki::ensure_pki(pki, {"localhost", "127.0.0.1"}, now));
        for (const Ordinal o : {zero, one, two})
            good(pki::ensure_certificate(pki, "agent-" + std::to_string(o.value), agent_name(o)));
    }
    Files files(const std::string& name, const std::string& authority = "pki") const {
        const fs::path pki = dir / authority;
        return {pki / "ca.crt", pki / (name + ".crt"), pki / (name + ".key")};
    }

    // Agent 0 listens.
    void serve() {
        server.reset();
        if (!address) address = Address{"127.0.0.1", 0};
        auto started = Server::start(*address, files("agent-0"), zero, handlers());
        if (!started) throw std::runtime_error(started.error().what);
        server = std::move(*started);
        address = server->address();
    }
    Handlers handlers() {
        Handlers handlers;
        handlers.report = [this]() -> std::optional<PeerReport> {
            const std::lock_guard lock(mutex);
            if (!knows) return std::nullopt;
            return report(++own_sequence, 99);
        };
        handlers.on_report = [this](Ordinal from, const PeerReport& sent) {
            const std::lock_guard lock(mutex);
            received.emplace_back(from, sent);
        };
        handlers.came_from = [this](Ordinal, const std::string& number) {
            const std::lock_guard lock(mutex);
            spoke_from = number;
        };
        handlers.doubted = [this](Doubt doubt, const std::string& what) {
            const std::lock_guard lock(mutex);
            doubts.push_back(doubt);
            said = what;
        };
        return handlers;
    }

    // The address that clients use: by name if there is one.
    Address reached() const { return {"localhost", address->port}; }
    Client client(const Files& as, Ordinal self = one, Ordinal peer = zero) const {
        return Client(reached(), as, self, peer);
    }
    Failure failure_of(Client&& client, const PeerReport& sent) {
        auto answer = client.exchange(sent, patience);
        EXPECT_FALSE(answer);
        return answer ? Failure{FailureKind::unknown, "", ""} : answer.error();
    }
    FailureKind kind_of(Client&& client, const PeerReport& sent) {
        return failure_of(std::move(client), sent).kind;
    }
    void expect_words(const std::string& text, const std::vector<std::string>& words) {
        for (const std::string& word : words)
            EXPECT_NE(text.find(word), std::string::npos) << word << " in: " << text;
    }

    // A report from a program that is no agent of this project and checks nothing itself.
    http::Request request(const char* scheme = "https://") const {
        http::Request request{scheme + to_text(reached()) + std::string(report_path)};
        request.method = "POST";
        request.body = to_wire({one, zero, report(1)});
        return request;
    }
    bool is_answered(
        const Pem& pem, const std::function<void(SSL_CTX*)>& change = [](SSL_CTX*) {}) {
        const Judge credulous{[](const Shown&) { return true; }};
        http::Request sent = request();
        sent.secure = [&](SSL_CTX* context) {
            equip(context, pem, credulous);
            change(context);
        };
        return http::fetch(sent, patience).has_value();
    }
    // A client may close the connection before the server has checked its certificate.
    bool is_doubted() {
        return eventually([this] {
            const std::lock_guard lock(mutex);
            return !doubts.empty();
        });
    }
    static Pem held(const Files& as) { return {text_of(as.ca), text_of(as.cert), text_of(as.key)}; }

    // Connections of a stranger that begin a handshake and do not continue.
    void connect_idly(std::size_t count) {
        const boost::asio::ip::tcp::endpoint to(boost::asio::ip::address_v4::loopback(),
                                                address->port);
        for (std::size_t i = 0; i < count; ++i) {
            idle.emplace_back(idle_loop).connect(to);
            // The head of a ClientHello that announces more bytes than are sent.
            boost::system::error_code closed_already;
            boost::asio::write(idle.back(), boost::asio::buffer("\x16\x03\x01\x02\x00\x01", 6),
                               closed_already);
        }
    }
    void expect_untouched() {
        const std::lock_guard lock(mutex);
        EXPECT_TRUE(received.empty());
        EXPECT_EQ(own_sequence, 0U) << "nor does it get a report";
    }

    inline static std::optional<TempDir> made;
    TempDir dir;
    boost::asio::io_context idle_loop;
    std::vector<boost::asio::ip::tcp::socket> idle;
    std::optional<Address> address;
    std::mutex mutex;
    bool knows = true;
    std::uint64_t own_sequence = 0;
    std::vector<std::pair<Ordinal, PeerReport>> received;
    std::string spoke_from;
    std::vector<Doubt> doubts;
    std::string said;  // from the last doubt
    std::unique_ptr<Server> server;
};

TEST_F(Peer, BothSidesLearnTheOthersReportInOneExchange) {
    serve();
    Client asking = client(files("agent-1"));
    const auto answer = asking.exchange(report(1), patience);
    ASSERT_TRUE(answer) << answer.error().what;
    EXPECT_EQ(answer->boot, 99U);
    EXPECT_EQ(answer->self, report(answer->sequence).self);
    EXPECT_EQ(answer->others, report(1).others);
    ASSERT_EQ(received.size(), 1U);
    EXPECT_EQ(received[0].first, one);
    EXPECT_EQ(received[0].second, report(1));
    EXPECT_EQ(spoke_from, "127.0.0.1");
    ASSERT_TRUE(asking.exchange(report(2), patience));
    EXPECT_EQ(received.size(), 2U);
    EXPECT_TRUE(doubts.empty());
}

TEST_F(Peer, AStrangerOfAnotherAuthorityIsRefused) {
    serve();
    EXPECT_FALSE(is_answered(held(files("agent-1", "other"))));
    ASSERT_TRUE(is_doubted());
    EXPECT_EQ(doubts.front(), Doubt::other_ca);
    expect_words(said, {"agent-1.quorate", "not signed by this cluster's CA", "same CA"});
    expect_untouched();
    EXPECT_TRUE(client(files("agent-1")).exchange(report(1), patience))
        << "one of ours is accepted";
}

TEST_F(Peer, AnExpiredCertificateIsRefusedInWords) {
    serve();
    EXPECT_FALSE(is_answered(held(files("expired"))));
    ASSERT_TRUE(is_doubted());
    EXPECT_EQ(doubts.front(), Doubt::expired);
    expect_words(said, {"agent-1.quorate", "has expired", "renew it"});
    expect_untouched();
}

TEST_F(Peer, AnAgentSaysItselfThatItsCertificateWouldNotBeBelieved) {
    serve();
    const Failure expired = failure_of(client(files("expired")), report(1));
    EXPECT_EQ(expired.kind, FailureKind::refused);
    EXPECT_EQ(expired.where, files("expired").cert.string());
    expect_words(expired.what, {"has expired", "renew it"});
    const Files mixed{files("agent-1").ca, files("agent-1", "other").cert,
                      files("agent-1", "other").key};
    expect_words(failure_of(client(mixed), report(1)).what, {"not signed by this cluster's"});
    const Files torn{files("agent-1").ca, files("agent-1").cert, files("agent-2").key};
    expect_words(failure_of(client(torn), report(1)).what, {"does not match"});
    EXPECT_TRUE(doubts.empty()) << "no other agent was asked";
    for (const char* name : {"expired", "client"}) {
        const auto started = Server::start(*address, files(name), one, handlers());
        ASSERT_FALSE(started) << name;
        EXPECT_EQ(started.error().where, files(name).cert.string());
    }
}

TEST_F(Peer, AClientWithoutACertificateIsRefused) {
    serve();
    EXPECT_FALSE(is_answered({text_of(files("agent-0").ca), "", ""}));
    EXPECT_FALSE(http::fetch(request("http://"), patience)) << "nor is a client without TLS";
    expect_untouched();
    EXPECT_TRUE(client(files("agent-1")).exchange(report(1), patience));
}

TEST_F(Peer, AStrangerThatListensIsNotBelieved) {
    serve();
    const Failure other = failure_of(client(files("agent-1", "other")), report(1));
    EXPECT_EQ(other.kind, FailureKind::refused);
    expect_words(other.what, {"agent-0.quorate", "not signed by this cluster's CA"});
    expect_untouched();
}

TEST_F(Peer, AnOlderTlsIsRefused) {
    serve();
    const Pem own = held(files("agent-1"));
    EXPECT_TRUE(is_answered(own));
    EXPECT_FALSE(is_answered(own, [](SSL_CTX* context) {
        SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
        SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
    }));
}

TEST_F(Peer, AServerWithAnExpiredCertificateIsNotBelieved) {
    std::signal(SIGPIPE, SIG_IGN);
    const Judge credulous{[](const Shown&) { return true; }};
    Loop loop;
    bool asked = false;
    const std::string place = "127.0.0.1:0";
    const auto listening = http::Server::start(
        loop, place,
        {.answer = [&](const http::Call&) { return asked = true, http::Page{}; },
         .method = "POST",
         .body_max = report_size_max,
         .tls = [&] { return server_context(held(files("expired")), credulous); }});
    ASSERT_TRUE(listening) << listening.error().what;
    address = Address{"127.0.0.1", (*listening)->port()};
    std::thread runs([&] { loop.run(); });
    const Failure failure = failure_of(client(files("agent-2"), two, one), report(1));
    loop.stop();
    runs.join();
    EXPECT_EQ(failure.kind, FailureKind::refused);
    expect_words(failure.what, {"has expired", "renew it"});
    EXPECT_FALSE(asked);
}

// The handshake fails, so no HTTP of such a client is read.
TEST_F(Peer, ACertificateThatIsNoAgentsIsRefused) {
    serve();
    for (const char* name : {"peer", "client"}) {
        const Failure failure = failure_of(client(files(name)), report(1));
        EXPECT_EQ(failure.kind, FailureKind::refused) << name;
        expect_words(failure.what,
                     {"rejects this agent's certificate", "certificate", "that agent's log"});
    }
    EXPECT_EQ(doubts, (std::vector{Doubt::stranger, Doubt::stranger}));
    expect_words(said, {"not to an agent", "agent-N.crt"});
    expect_untouched();
}

TEST_F(Peer, AnAgentCannotSpeakForAnotherReplica) {
    serve();
    const Failure swapped = failure_of(client(files("agent-2"), one), report(1));
    EXPECT_EQ(swapped.kind, FailureKind::refused);
    const std::vector<std::string> words{"report from replica 1", "by agent-2.quorate",
                                         "does not match its certificate", "agent-N.crt"};
    expect_words(swapped.what, words);
    expect_words(said, words);
    EXPECT_EQ(kind_of(client(files("agent-0"), zero), report(1)), FailureKind::refused)
        << "nor an agent for the one it reports to";
    EXPECT_EQ(doubts, (std::vector{Doubt::other_sender, Doubt::other_sender}));
    EXPECT_TRUE(received.empty());
}

TEST_F(Peer, AnotherAgentThatListensThereIsNotBelieved) {
    serve();
    const Failure failure = failure_of(client(files("agent-1"), one, two), report(1));
    EXPECT_EQ(failure.kind, FailureKind::refused);
    expect_words(failure.what, {"agent-0.quorate responded instead of the agent of replica 2"});
    expect_untouched();
}

TEST_F(Peer, AnotherLineageIsRefused) {
    serve();
    EXPECT_EQ(kind_of(client(files("agent-1")), report(1, 7, "beef")), FailureKind::refused);
    EXPECT_EQ(doubts, std::vector{Doubt::other_lineage});
    EXPECT_TRUE(received.empty());
}

TEST_F(Peer, AReportIsTakenOnceAndNeverAfterALaterOne) {
    serve();
    Client asking = client(files("agent-1"));
    ASSERT_TRUE(asking.exchange(report(5), patience));
    EXPECT_FALSE(asking.exchange(report(5), patience));
    EXPECT_FALSE(asking.exchange(report(4), patience));
    EXPECT_EQ(doubts, (std::vector{Doubt::replayed, Doubt::replayed}));
    EXPECT_EQ(received.size(), 1U);
}

TEST_F(Peer, AnotherLifeOfEitherSideConnectsAtOnce) {
    serve();
    Client asking = client(files("agent-1"));
    ASSERT_TRUE(asking.exchange(report(5), patience));
    serve();
    const auto again = asking.exchange(report(6), patience);
    ASSERT_TRUE(again) << again.error().what;
    Client restarted = client(files("agent-1"));
    ASSERT_TRUE(restarted.exchange(report(1, 8), patience));
    EXPECT_EQ(received.size(), 3U);
    EXPECT_EQ(received.back().second.boot, 8U);
    EXPECT_TRUE(doubts.empty());
}

TEST_F(Peer, AnAgentThatKnowsNoClusterYetGivesNoReport) {
    knows = false;
    serve();
    Client asking = client(files("agent-1"));
    const auto answer = asking.exchange(report(1), patience);
    ASSERT_FALSE(answer);
    EXPECT_EQ(answer.error().kind, FailureKind::unavailable);
    EXPECT_TRUE(received.empty());
}

TEST_F(Peer, TheNextReportGoesOutUnderTheCertificateThatIsThereThen) {
    serve();
    Client asking = client(files("agent-1"));
    const auto hold = [&](const char* name) {
        put(files("agent-1").key, text_of(files(name, "before").key));
        put(files("agent-1").cert, text_of(files(name, "before").cert));
    };
    fs::copy(dir / "pki", dir / "before");
    ASSERT_TRUE(asking.exchange(report(1), patience));
    hold("agent-2");
    EXPECT_FALSE(asking.exchange(report(2), patience));
    EXPECT_EQ(doubts, std::vector{Doubt::other_sender});
    hold("agent-1");
    EXPECT_TRUE(asking.exchange(report(3), patience));
}

TEST_F(Peer, AllCertificatesAreRenewedWithoutARestart) {
    const auto renew = [&](const char* name) {
        put(dir / "pki" / name, text_of(dir / "other" / name));
    };
    serve();
    fs::copy(dir / "pki", dir / "before");
    Client asking = client(files("agent-1"));
    ASSERT_TRUE(asking.exchange(report(1), patience));
    for (const char* name : {"ca.crt", "agent-0.key", "agent-0.crt", "agent-1.key", "agent-1.crt"})
        renew(name);
    // No agent is restarted: the next reports use the new files.
    std::uint64_t sequence = 1;
    ASSERT_TRUE(
        eventually([&] { return asking.exchange(report(++sequence), patience).has_value(); }));
    EXPECT_TRUE(client(files("agent-2", "other"), two).exchange(report(1), patience))
        << "the listening side shows and believes the new ones";
    doubts.clear();
    const Files before = files("agent-2", "before");
    EXPECT_FALSE(is_answered(held(before)));
    ASSERT_TRUE(is_doubted());
    EXPECT_EQ(doubts.front(), Doubt::other_ca) << "the old ones are a stranger's now";
}

TEST_F(Peer, AnAuthorityIsReplacedWithoutAGapWhileBothAreTrusted) {
    serve();
    const std::string both = text_of(files("agent-0").ca) + text_of(files("agent-0", "other").ca);
    put(files("agent-0").ca, both);
    put(files("agent-0", "other").ca, both);
    EXPECT_TRUE(client(files("agent-1")).exchange(report(1), patience));
    EXPECT_TRUE(client(files("agent-2", "other"), two).exchange(report(1), patience));
}

TEST_F(Peer, FilesInTheMiddleOfBeingReplacedInterruptNothing) {
    serve();
    Client asking = client(files("agent-1"));
    ASSERT_TRUE(asking.exchange(report(1), patience));
    put(files("agent-1").key, text_of(files("agent-2").key));
    EXPECT_TRUE(asking.exchange(report(2), patience));
    fs::remove(files("agent-1").cert);
    EXPECT_TRUE(asking.exchange(report(3), patience));
}

TEST_F(Peer, AnAgentThatDoesNotAnswerIsGivenUpAtTheDeadline) {
    serve();
    Client asking = client(files("agent-1"));
    {
        const std::lock_guard busy(mutex);  // its handlers wait
        const auto unanswered = asking.exchange(report(1), milliseconds(500));
        ASSERT_FALSE(unanswered);
        EXPECT_NE(unanswered.error().kind, FailureKind::refused);
        expect_words(unanswered.error().what, {"the request timed out"});
    }
    EXPECT_TRUE(asking.exchange(report(2), patience));
}

// A node that vanished sends nothing. A connection to it would wait for a quarter of an hour.
TEST_F(Peer, AConnectionThatWentSilentIsGivenUp) {
    serve();
    test::Relay relay(address->port);
    Client asking(Address{"localhost", relay.port()}, files("agent-1"), one, zero);
    ASSERT_TRUE(asking.exchange(report(1), patience));
    relay.silence();
    const auto unanswered = asking.exchange(report(2), milliseconds(200));
    ASSERT_FALSE(unanswered);
    EXPECT_EQ(unanswered.error().kind, FailureKind::unknown);
    EXPECT_TRUE(asking.exchange(report(3), patience)) << "the name leads to one that answers";
}

TEST_F(Peer, HandshakesThatNeverEndKeepNoAgentOut) {
    serve();
    Client asking = client(files("agent-1"));
    connect_idly(2 * http::connections_max);
    EXPECT_TRUE(asking.exchange(report(1), patience));
    connect_idly(2 * http::connections_max);
    EXPECT_TRUE(asking.exchange(report(2), patience));
    idle.clear();
    EXPECT_TRUE(asking.exchange(report(3), patience)) << "nor afterwards";
    EXPECT_EQ(received.size(), 3U);
}

// A request of another kind, or from another release.
TEST_F(Peer, ACostlyKeyExchangeIsRefused) {
    serve();
    const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    for (const std::string group : {"X25519", "P-521", "ffdhe8192"}) {
        boost::asio::ip::tcp::socket socket(boost::asio::system_executor{});
        socket.connect({boost::asio::ip::address_v4::loopback(), address->port});
        const std::shared_ptr<SSL> tls(SSL_new(context.get()), SSL_free);
        SSL_set_fd(tls.get(), socket.native_handle());
        SSL_set1_groups_list(tls.get(), group.c_str());
        EXPECT_EQ(SSL_connect(tls.get()) == 1, group == "X25519") << group;
    }
}

TEST_F(Peer, AKeyUpdateEndsTheConnection) {
    serve();
    const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    SSL_CTX_use_certificate_chain_file(context.get(), files("agent-1").cert.c_str());
    SSL_CTX_use_PrivateKey_file(context.get(), files("agent-1").key.c_str(), SSL_FILETYPE_PEM);
    for (const bool updates : {false, true}) {
        boost::asio::ip::tcp::socket socket(boost::asio::system_executor{});
        socket.connect({boost::asio::ip::address_v4::loopback(), address->port});
        const std::shared_ptr<SSL> tls(SSL_new(context.get()), SSL_free);
        SSL_set_fd(tls.get(), socket.native_handle());
        ASSERT_EQ(SSL_connect(tls.get()), 1);
        if (updates) SSL_key_update(tls.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
        std::string text = "GET / HTTP/1.1\r\n\r\n";
        SSL_write(tls.get(), text.data(), static_cast<int>(text.size()));
        EXPECT_EQ(SSL_read(tls.get(), text.data(), 1) > 0, !updates);
    }
}

TEST_F(Peer, WhatIsNoReportIsRefused) {
    serve();
    const Judge credulous{[](const Shown&) { return true; }};
    const auto status_of = [&](const std::function<void(http::Request&)>& change) {
        http::Request sent = request();
        sent.secure = [&](SSL_CTX* context) { equip(context, held(files("agent-1")), credulous); };
        change(sent);
        const auto response = http::fetch(sent, patience);
        return response ? response->status : 0;
    };
    EXPECT_EQ(status_of([](auto&) {}), 200U);
    EXPECT_EQ(status_of([](auto& sent) { sent.method = "PUT"; }), 405U);
    EXPECT_EQ(status_of([](auto& sent) { sent.url += "s"; }), 400U);
    EXPECT_EQ(status_of([](auto& sent) { sent.body = "x" + sent.body; }), 400U);
    EXPECT_EQ(status_of([](auto& sent) { sent.body.resize(report_size_max + 1); }), 413U);
    EXPECT_TRUE(received.empty());
}

TEST_F(Peer, APortIsNotSharedWithAnother) {
    serve();
    const auto second = Server::start(*address, files("agent-0"), zero, handlers());
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().where, to_text(*address));
}

TEST(AddressText, IsAHostAndItsPort) {
    EXPECT_EQ(to_text(Address{"etcd-0.etcd.kube-system.svc", 2382}),
              "etcd-0.etcd.kube-system.svc:2382");
    EXPECT_EQ(to_text(Address{"::1", 2382}), "[::1]:2382");
}

// Requests that no client of this project would send.

struct Forged : testing::Test {
    Sessions sessions{zero};
    PeerReport own = report(1);
    SignedReport signed_report(std::uint64_t sequence, std::uint64_t session,
                               std::uint64_t boot = 7) {
        return {one, zero, report(sequence, boot), session};
    }
    Verdict judged(const SignedReport& signed_report) {
        return sessions.judge(signed_report, signed_report.from, own);
    }
};

TEST_F(Forged, SwappedAddressee) {
    SignedReport swapped = signed_report(1, 0);
    swapped.to = two;
    EXPECT_EQ(judged(swapped).doubt, Doubt::other_addressee);
}

TEST_F(Forged, RecordedInAnEarlierLifeOfTheAddressee) {
    Sessions before{zero};
    const auto session = before.judge(signed_report(1, 0), one, own).session;
    ASSERT_TRUE(before.judge(signed_report(1, session), one, own).taken);
    const Verdict now = judged(signed_report(1, session));
    EXPECT_FALSE(now.taken);
    EXPECT_NE(now.session, session);
}

TEST_F(Forged, RecordedInAnEarlierLifeOfTheSender) {
    const auto session = judged(signed_report(9, 0)).session;
    ASSERT_TRUE(judged(signed_report(9, session)).taken);
    const auto later = judged(signed_report(1, 0, 8)).session;
    ASSERT_TRUE(judged(signed_report(1, later, 8)).taken);
    EXPECT_FALSE(judged(signed_report(9, session)).taken);
    EXPECT_FALSE(judged(signed_report(10, session)).taken);
}

TEST_F(Forged, UnderTheSessionOfAnother) {
    const auto session = judged(signed_report(1, 0)).session;
    SignedReport other = signed_report(1, session);
    other.from = two;
    EXPECT_FALSE(judged(other).taken);
    EXPECT_TRUE(judged(signed_report(1, session)).taken) << "and it closes no other one";
}

TEST(AgentNamed, OnlyByExactlyOneAgentsName) {
    EXPECT_EQ(agent_named({"agent-2.quorate"}), two);
    EXPECT_EQ(agent_named({"localhost", "127.0.0.1"}), std::nullopt);
    EXPECT_EQ(agent_named({"agent-1.quorate", "agent-2.quorate"}), std::nullopt);
    EXPECT_EQ(agent_named({"agent-1.quorate.example"}), std::nullopt);
    EXPECT_EQ(agent_named({}), std::nullopt);
}

}  // namespace
}  // namespace quorate::peer
