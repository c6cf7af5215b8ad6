// The page of an agent, read by another agent: our client with our server, and with servers that
// break the rules. The client reports the error with its place, within the deadline. Also our
// server with clients that keep connections open and do nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "adapters/http/client.hpp"
#include "adapters/http/server.hpp"
#include "adapters/http/strangers.hpp"
#include "tests/support/free_port.hpp"

namespace quorate::http {
namespace {

using boost::asio::ip::tcp;
using testing::HasSubstr;

// No correct answer is later than this, even on a slow machine.
constexpr Span patience = seconds(60);
// The time for which the test waits for an answer that never comes.
constexpr Span little = milliseconds(200);

// Accepts a connection, reads the request, writes `piece`, and closes only at the end.
class Crooked {
  public:
    explicit Crooked(std::string piece)
        : thread_([this, piece = std::move(piece)] { serve(piece); }) {}
    ~Crooked() {
        boost::system::error_code ignored;
        stop_ = true;
        tcp::socket knock(loop_);
        knock.connect(acceptor_.local_endpoint(), ignored);
        thread_.join();
    }
    Address page() const { return {"127.0.0.1", acceptor_.local_endpoint().port(), "/status"}; }

  private:
    void serve(const std::string& piece) {
        boost::system::error_code ignored;
        while (!stop_) {
            tcp::socket socket(loop_);
            acceptor_.accept(socket, ignored);
            boost::asio::write(socket, boost::asio::buffer(piece), ignored);
            open_.push_back(std::move(socket));
        }
    }

    boost::asio::io_context loop_;
    tcp::acceptor acceptor_{loop_, {boost::asio::ip::address_v4::loopback(), 0}};
    std::vector<tcp::socket> open_;
    std::atomic<bool> stop_ = false;
    std::thread thread_;
};

// An agent's own server, on its loop.
class Served : public testing::Test {
  protected:
    void serve(std::function<Page(std::string_view)> page, Span for_a_request = patience) {
        auto made = Server::start(
            loop_, "127.0.0.1:0",
            {.answer = [page = std::move(page)](const Call& call) { return page(call.path); },
             .patience = for_a_request});
        ASSERT_TRUE(made) << made.error().what;
        server_ = std::move(*made);
        thread_ = std::thread([this] { loop_.run(); });
    }
    ~Served() override {
        loop_.stop();
        if (thread_.joinable()) thread_.join();
        server_.reset();
    }
    Address at(const std::string& path, const std::string& host = "127.0.0.1") const {
        return {host, server_->port(), path};
    }

  private:
    Loop loop_;
    std::unique_ptr<Server> server_;
    std::thread thread_;
};

TEST_F(Served, APageIsReadByNumberAndByName) {
    serve([](std::string_view path) { return Page{200, "at " + std::string(path)}; });
    for (const char* host : {"127.0.0.1", "localhost"}) {
        const auto body = get(at("/status", host), patience);
        ASSERT_TRUE(body) << body.error().what;
        EXPECT_EQ(*body, "at /status");
    }
}

TEST_F(Served, APageOfManyPacketsIsReadWhole) {
    const std::string large(900'000, 'x');
    serve([&](std::string_view) { return Page{200, large}; });
    const auto body = get(at("/"), patience);
    ASSERT_TRUE(body) << body.error().what;
    EXPECT_TRUE(*body == large);
}

TEST_F(Served, AnotherStatusIsNoBody) {
    serve([](std::string_view) { return Page{503, "not ready\n"}; });
    const auto body = get(at("/readyz"), patience);
    ASSERT_FALSE(body);
    EXPECT_EQ(body.error().kind, FailureKind::unavailable);
    EXPECT_EQ(body.error().what, "returned HTTP 503");
    EXPECT_THAT(body.error().where, HasSubstr("127.0.0.1:"));
}

TEST_F(Served, AnAnswerLongerThanAnyStatusIsRefused) {
    serve([](std::string_view) { return Page{200, std::string(2'000'000, 'x')}; });
    const auto body = get(at("/"), patience);
    ASSERT_FALSE(body);
    EXPECT_THAT(body.error().what, HasSubstr("larger than 1 MiB"));
}

// Clients that connect from some addresses of this machine, begin a request, and do not go on.
class Crowded : public Served {
  protected:
    void SetUp() override {
        serve([](std::string_view) { return Page{200, "ok\n"}; });
    }
    void connect(std::size_t count, const std::string& from = "127.0.0.1") {
        for (std::size_t i = 0; i < count; ++i)
            idle_.push_back(connected(from));
    }
    tcp::socket connected(const std::string& from = "127.0.0.1") {
        tcp::socket socket(clients_, tcp::v4());
        socket.bind({boost::asio::ip::make_address(from), 0});
        socket.connect({boost::asio::ip::address_v4::loopback(), at("/").port});
        boost::system::error_code closed;
        boost::asio::write(socket, boost::asio::buffer("GET /", 5), closed);
        return socket;
    }
    // Finishes the request after all. Empty: the server has closed the connection.
    static std::string answer_on(tcp::socket& socket) {
        boost::system::error_code error;
        std::string answer;
        boost::asio::write(socket, boost::asio::buffer(std::string(" HTTP/1.1\r\n\r\n")), error);
        boost::asio::read(socket, boost::asio::dynamic_buffer(answer), error);
        return answer;
    }

    boost::asio::io_context clients_;
    std::vector<tcp::socket> idle_;
};

TEST_F(Crowded, IdleConnectionsOfOneAddressTakeNoOthersPlace) {
    tcp::socket neighbour = connected("127.0.0.2");
    connect(3 * connections_max);
    EXPECT_TRUE(get(at("/"), patience)) << "not even that of the same address";
    EXPECT_THAT(answer_on(idle_.back()), HasSubstr("ok")) << "the newest is not closed";
    EXPECT_EQ(answer_on(idle_.front()), "") << "the one that was idle for longest is";
    EXPECT_THAT(answer_on(neighbour), HasSubstr("ok"));
}

TEST_F(Crowded, IdleConnectionsOfManyAddressesLeaveRoomForTheNext) {
    for (int i = 2; i < 10; ++i)
        connect(connections_per_address_max, "127.0.0." + std::to_string(i));
    EXPECT_TRUE(get(at("/"), patience));
    EXPECT_THAT(answer_on(idle_.back()), HasSubstr("ok"));
    EXPECT_EQ(answer_on(idle_.front()), "");
}

// Each client whose connection is closed connects again at once.
TEST_F(Crowded, PagesAreReadDuringAFlood) {
    std::atomic<bool> over = false;
    connect(2 * connections_per_address_max);
    std::thread flood([&] {
        for (std::size_t i = 0; !over; i = (i + 1) % idle_.size())
            idle_[i] = connected();
    });
    for (int i = 0; i < 50; ++i)
        EXPECT_TRUE(get(at("/"), patience)) << i;
    over = true;
    flood.join();
}

class Hostile : public Crowded {
  protected:
    // The status of the answer to a request that begins with "GET /" and goes on like this.
    std::string status_of(const std::string& rest) {
        tcp::socket socket = connected();
        boost::system::error_code closed;
        std::string answer;
        boost::asio::write(socket, boost::asio::buffer(rest), closed);
        boost::asio::read(socket, boost::asio::dynamic_buffer(answer), closed);
        return answer.substr(std::min(answer.size(), sizeof "HTTP/1.1"), 3);
    }
    const std::string chunked = " HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
};

TEST_F(Hostile, WhatIsNotHttpIsRefused) { EXPECT_EQ(status_of(" SMTP\r\n\r\n"), "400"); }

TEST_F(Hostile, ALengthThatIsNoNumberIsRefused) {
    EXPECT_EQ(status_of(" HTTP/1.1\r\nContent-Length: -1\r\n\r\n"), "400");
}

TEST_F(Hostile, AHeadWithoutEndIsRefused) { EXPECT_EQ(status_of(std::string(9'000, 'x')), "431"); }

TEST_F(Hostile, ALongBodyIsRefusedBeforeItArrives) {
    EXPECT_EQ(status_of(" HTTP/1.1\r\nContent-Length: 1\r\n\r\n"), "413");
}

TEST_F(Hostile, ChunksCountAsBody) { EXPECT_EQ(status_of(chunked + "1\r\nx\r\n"), "413"); }

TEST_F(Hostile, AChunkLineWithoutEndIsRefused) {
    EXPECT_EQ(status_of(chunked + std::string(9'000, '0')), "431");
}

TEST_F(Hostile, ChunkLinesCountWithTheHead) {
    const std::string filler(5'000, 'x');
    EXPECT_EQ(status_of(filler + chunked + "0;" + filler + "\r\n\r\n"), "431");
}

TEST_F(Served, ARequestThatDoesNotEndIsGivenUp) {
    serve([](std::string_view) { return Page{200, "ok\n"}; }, little);
    boost::asio::io_context clients;
    tcp::socket socket(clients);
    socket.connect({boost::asio::ip::address_v4::loopback(), at("/").port});
    boost::asio::write(socket, boost::asio::buffer(std::string("GET / HTTP/1.1\r\n")));
    boost::system::error_code closed;
    std::string answer;
    boost::asio::read(socket, boost::asio::dynamic_buffer(answer), closed);
    EXPECT_EQ(answer, "");
}

// Until a descriptor is free again, the client waits and the server sleeps.
TEST_F(Crowded, WithoutAFreeDescriptorTheServerWaits) {
    tcp::socket last(boost::asio::system_executor(), tcp::v4());
    const int next = ::dup(0);
    ::close(next);
    rlimit before{};
    ::getrlimit(RLIMIT_NOFILE, &before);
    const rlimit none{static_cast<rlim_t>(next), before.rlim_max};
    ::setrlimit(RLIMIT_NOFILE, &none);
    last.connect({boost::asio::ip::address_v4::loopback(), at("/").port});
    boost::asio::write(last, boost::asio::buffer("GET /", 5));
    const timeval half_a_second{0, 500'000};
    ::setsockopt(last.native_handle(), SOL_SOCKET, SO_RCVTIMEO, &half_a_second,
                 sizeof half_a_second);
    char byte = 0;
    const std::clock_t begun = std::clock();
    EXPECT_LT(::recv(last.native_handle(), &byte, 1, 0), 0);
    const std::clock_t worked = std::clock() - begun;
    ::setrlimit(RLIMIT_NOFILE, &before);
    EXPECT_LT(worked, CLOCKS_PER_SEC / 10);
    const timeval no_limit{};
    ::setsockopt(last.native_handle(), SOL_SOCKET, SO_RCVTIMEO, &no_limit, sizeof no_limit);
    EXPECT_THAT(answer_on(last), HasSubstr("ok"));
}

int connections_of(Strangers& strangers, const std::string& address, Instant now) {
    int count = 0;
    for (; count < 1'000 && strangers.may_connect(address, now); ++count)
        strangers.count_handshake(address, now);
    return count;
}

TEST(Strangers, OfOneAddressConnectTenTimesASecondAndLeaveRoomForOthers) {
    Strangers strangers;
    const Instant start = Instant{} + hours(1);
    EXPECT_EQ(connections_of(strangers, "a", start), 32);
    EXPECT_EQ(connections_of(strangers, "a", start + seconds(1)), 10);
    EXPECT_EQ(connections_of(strangers, "b", start + seconds(1)), 32);
}

TEST(Strangers, OfManyAddressesKeepNoKnownCallerOut) {
    Strangers strangers;
    strangers.exempt("known", Instant{} + hours(1));
    int count = 0;
    for (int address = 0; address < 100; ++address)
        count += connections_of(strangers, std::to_string(address), Instant{} + hours(1));
    EXPECT_EQ(count, 96);
    EXPECT_TRUE(strangers.may_connect("known", Instant{} + hours(1)));
}

TEST(Client, APortWithoutAServerIsNamed) {
    const std::uint16_t port = test::free_port();
    const auto body = get({"127.0.0.1", port, "/status"}, patience);
    ASSERT_FALSE(body);
    EXPECT_EQ(body.error().kind, FailureKind::unavailable);
    EXPECT_THAT(body.error().what, HasSubstr("connect"));
    EXPECT_EQ(body.error().where, "127.0.0.1:" + std::to_string(port));
}

TEST(Client, AServerThatIsSilentIsGivenUpAtTheDeadline) {
    const Crooked server("");
    const auto body = get(server.page(), little);
    ASSERT_FALSE(body);
    EXPECT_EQ(body.error().what, "the request timed out");
}

TEST(Client, AnAnswerThatStopsHalfWayIsGivenUpAtTheDeadline) {
    const Crooked server("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf");
    const auto body = get(server.page(), little);
    ASSERT_FALSE(body);
    EXPECT_EQ(body.error().what, "the request timed out");
}

// The limit also applies to answers without a length.
TEST(Client, AnAnswerWithoutEndIsRefused) {
    const Crooked server("HTTP/1.1 200 OK\r\n\r\n" + std::string(2'000'000, 'x'));
    const auto body = get(server.page(), patience);
    ASSERT_FALSE(body);
    EXPECT_THAT(body.error().what, HasSubstr("larger than 1 MiB"));
}

// For example, the TLS port of another program.
TEST(Client, AnAnswerThatIsNoHttpIsAnError) {
    const Crooked server("\x15\x03\x01 that is no answer\r\n\r\n");
    const auto body = get(server.page(), patience);
    ASSERT_FALSE(body);
    EXPECT_THAT(body.error().what, HasSubstr("HTTP"));
}

}  // namespace
}  // namespace quorate::http
