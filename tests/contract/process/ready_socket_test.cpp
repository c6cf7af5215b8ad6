// sd_notify(3), with messages as a child sends them.
#include "adapters/process/ready_socket.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>

namespace quorate::process {
namespace {

constexpr Span patience = seconds(120);  // only a hang reaches it

struct Ready : testing::Test {
    Ready() : socket_(ReadySocket::open(loop_, [this] { ++notifications_; })) {
        EXPECT_TRUE(socket_.has_value());
    }

    void says(const std::string& message) {
        send(message);
        loop_.run_one(patience);
    }
    // Sends to the address that the child finds in its environment.
    void send(const std::string& message) {
        const std::string variable = (*socket_)->variable();
        const std::string prefix = "NOTIFY_SOCKET=@";
        ASSERT_EQ(variable.rfind(prefix, 0), 0U) << variable;
        const std::string name = variable.substr(prefix.size());
        sockaddr_un to{};
        to.sun_family = AF_UNIX;
        ASSERT_LT(name.size() + 1, sizeof to.sun_path);
        std::memcpy(to.sun_path + 1, name.data(), name.size());
        const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
        const int from = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        ASSERT_EQ(::sendto(from, message.data(), message.size(), 0,
                           reinterpret_cast<const sockaddr*>(&to), size),
                  static_cast<ssize_t>(message.size()));
        ::close(from);
    }

    Loop loop_;
    int notifications_ = 0;
    Result<std::unique_ptr<ReadySocket>> socket_;
};

TEST_F(Ready, IsReportedWhenTheChildSaysSo) {
    says("READY=1");
    EXPECT_EQ(notifications_, 1);
}

TEST_F(Ready, OtherWordsAreNoReadiness) {
    says("STATUS=READY=1 soon");
    says("READY=10\nWATCHDOG=1");
    EXPECT_EQ(notifications_, 0);
    says("STATUS=serving\nREADY=1\n");
    EXPECT_EQ(notifications_, 1);
}

// The second message is received while the first is handled, and waits in the loop.
TEST_F(Ready, NothingIsReportedAfterItsEnd) {
    send("STATUS=starting");
    send("READY=1");
    loop_.run_one(patience);
    socket_->reset();
    loop_.run_for(Span{});
    EXPECT_EQ(notifications_, 0);
}

}  // namespace
}  // namespace quorate::process
