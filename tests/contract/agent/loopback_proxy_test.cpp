// The proxy between real sockets.
#include "adapters/agent/loopback_proxy.hpp"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>

namespace quorate::agent {
namespace {

constexpr int socket_patience_ms = 120'000;

sockaddr_in loopback_at(std::uint16_t port) {
    return {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
}

// As etcd listens. Empty: the port is in use.
FileDescriptor listener_at(std::uint16_t port, bool shares_port) {
    FileDescriptor socket(::socket(AF_INET, SOCK_STREAM, 0));
    const int on = 1;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (shares_port) ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    const sockaddr_in at = loopback_at(port);
    const bool listens =
        ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0 &&
        ::listen(socket.get(), SOMAXCONN) == 0;
    return listens ? std::move(socket) : FileDescriptor();
}

std::uint16_t port_of(const FileDescriptor& socket) {
    sockaddr_in at{};
    socklen_t size = sizeof at;
    ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&at), &size);
    return ntohs(at.sin_port);
}

etcd::Url url_at(std::uint16_t port) { return {true, "127.0.0.1", std::to_string(port)}; }

bool becomes_readable(const FileDescriptor& socket) {
    pollfd waiting{socket.get(), POLLIN, 0};
    return ::poll(&waiting, 1, socket_patience_ms) == 1;
}

FileDescriptor accepted_by(const FileDescriptor& listener) {
    return FileDescriptor(becomes_readable(listener) ? ::accept(listener.get(), nullptr, nullptr)
                                                     : -1);
}

bool passes_a_byte(const FileDescriptor& from, const FileDescriptor& to) {
    char byte = 'x';
    return ::send(from.get(), &byte, 1, MSG_NOSIGNAL) == 1 && becomes_readable(to) &&
           ::recv(to.get(), &byte, 1, 0) == 1;
}

bool is_closed_by_its_peer(const FileDescriptor& socket) {
    char byte = 0;
    return becomes_readable(socket) && ::recv(socket.get(), &byte, 1, 0) <= 0;
}

struct ProxyOnLoopback : testing::Test {
    FileDescriptor connect() const {
        FileDescriptor socket(::socket(AF_INET, SOCK_STREAM, 0));
        const sockaddr_in at = loopback_at(port);
        EXPECT_EQ(::connect(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
        return socket;
    }

    // Without a choice of the proxy, the kernel would give about half of them to the learner.
    void expect_all_reach_the_leader(const FileDescriptor& learner) {
        proxy.forward_to(url_at(port_of(leader)));
        for (int i = 0; i < 32; ++i) {
            const FileDescriptor client = connect();
            std::array<pollfd, 2> both{{{learner.get(), POLLIN, 0}, {leader.get(), POLLIN, 0}}};
            ::poll(both.data(), both.size(), socket_patience_ms);
            ASSERT_EQ(both[0].revents, 0);
            ASSERT_TRUE(accepted_by(leader));
        }
    }

    FileDescriptor leader = listener_at(0, false);
    std::uint16_t port = port_of(listener_at(0, false));
    LoopbackProxy proxy{url_at(port)};
};

TEST_F(ProxyOnLoopback, HoldsAClientUntilALeaderIsKnown) {
    proxy.listen(false);
    const FileDescriptor client = connect();
    proxy.forward_to(url_at(port_of(leader)));
    const FileDescriptor server = accepted_by(leader);
    EXPECT_TRUE(passes_a_byte(client, server));
    EXPECT_TRUE(passes_a_byte(server, client));
}

TEST_F(ProxyOnLoopback, KeepsClientsFromALearnerThatStartsLater) {
    proxy.listen(false);
    const FileDescriptor learner = listener_at(port, proxy.shares_port_with_next_etcd());
    ASSERT_TRUE(learner);
    expect_all_reach_the_leader(learner);
}

TEST_F(ProxyOnLoopback, KeepsClientsFromALearnerOfAnEarlierAgentAndFromItsNextStart) {
    FileDescriptor learner = listener_at(port, true);
    proxy.listen(true);
    expect_all_reach_the_leader(learner);
    learner.reset();
    learner = listener_at(port, proxy.shares_port_with_next_etcd());
    ASSERT_TRUE(learner);
    expect_all_reach_the_leader(learner);
}

TEST_F(ProxyOnLoopback, LeavesThePortOfAnotherProgramAlone) {
    const FileDescriptor other = listener_at(port, false);
    proxy.listen(false);
    EXPECT_FALSE(proxy.shares_port_with_next_etcd());
}

TEST_F(ProxyOnLoopback, GivesNewClientsToTheVoterAlsoTheSecondTime) {
    for (int replacement = 0; replacement < 2; ++replacement) {
        proxy.listen(false);
        const FileDescriptor member = listener_at(port, proxy.shares_port_with_next_etcd());
        expect_all_reach_the_leader(member);
        proxy.close();
        const FileDescriptor client = connect();
        EXPECT_TRUE(accepted_by(member));
    }
}

TEST_F(ProxyOnLoopback, FreesThePortAtOnce) {
    proxy.listen(false);
    proxy.close();
    EXPECT_TRUE(listener_at(port, proxy.shares_port_with_next_etcd()));
}

TEST_F(ProxyOnLoopback, EndsAnIdleConnectionWhileOneWaitsForItsAnswer) {
    proxy.listen(false);
    proxy.forward_to(url_at(port_of(leader)));
    const FileDescriptor waiting = connect();
    const FileDescriptor its_server = accepted_by(leader);
    std::array<char, 100> request{};
    ASSERT_EQ(::send(waiting.get(), request.data(), request.size(), 0), 100);
    ASSERT_EQ(::recv(its_server.get(), request.data(), request.size(), MSG_WAITALL), 100);
    const FileDescriptor idle = connect();
    const FileDescriptor idle_server = accepted_by(leader);
    ASSERT_TRUE(passes_a_byte(idle, idle_server));
    proxy.close();
    ASSERT_TRUE(is_closed_by_its_peer(idle));
    EXPECT_TRUE(passes_a_byte(its_server, waiting));
    ASSERT_EQ(::send(its_server.get(), request.data(), request.size(), 0), 100);
    EXPECT_EQ(::recv(waiting.get(), request.data(), request.size(), MSG_WAITALL), 100);
    EXPECT_TRUE(is_closed_by_its_peer(waiting));
}

TEST_F(ProxyOnLoopback, EndsAConnectionToAFormerLeader) {
    proxy.listen(false);
    proxy.forward_to(url_at(port_of(leader)));
    const FileDescriptor client = connect();
    const FileDescriptor server = accepted_by(leader);
    const FileDescriptor next = listener_at(0, false);
    proxy.forward_to(url_at(port_of(next)));
    EXPECT_TRUE(is_closed_by_its_peer(client));
}

}  // namespace
}  // namespace quorate::agent
