// The system's resolver with a name server of this test, and what the prober concludes from its
// answers.
#include "adapters/agent/names.hpp"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <resolv.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/agent/prober.hpp"

namespace quorate::agent {
namespace {

constexpr int code_server_failed = 2;
constexpr int code_no_such_name = 3;

// Answers questions about one name with `code` and an empty answer, and questions about others with
// a failure. Without `code` it does not answer.
class NameServer {
  public:
    explicit NameServer(std::optional<int> code, const std::string& name = "q-1.example")
        : code_(code), name_(encoded(name)) {
        socket_ = ::socket(AF_INET, SOCK_DGRAM, 0);
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        ::bind(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address);
        socklen_t size = sizeof address_;
        ::getsockname(socket_, reinterpret_cast<sockaddr*>(&address_), &size);
        answering_ = std::thread([this] { answer(); });
        // Makes the resolver of this thread use this server.
        look_up("127.0.0.1", Wanted::an_address);
        _res.nscount = 1;
        _res.nsaddr_list[0] = address_;
        _res.dnsrch[0] = nullptr;
    }
    ~NameServer() {
        ::shutdown(socket_, SHUT_RDWR);
        const std::array<char, 1> end{};
        ::sendto(socket_, end.data(), 0, 0, reinterpret_cast<sockaddr*>(&address_),
                 sizeof address_);
        done_ = true;
        answering_.join();
        ::close(socket_);
    }
    NameServer(const NameServer&) = delete;
    NameServer& operator=(const NameServer&) = delete;

  private:
    // RFC 1035 4.1.2: each label has its length before it.
    static std::string encoded(const std::string& name) {
        std::string labels;
        for (std::size_t begin = 0, end = 0; begin < name.size(); begin = end + 1) {
            end = std::min(name.find('.', begin), name.size());
            labels += static_cast<char>(end - begin) + name.substr(begin, end - begin);
        }
        return labels + '\0';
    }
    void answer() {
        std::array<unsigned char, 512> packet;
        sockaddr_in from{};
        while (!done_) {
            socklen_t size = sizeof from;
            const ssize_t length = ::recvfrom(socket_, packet.data(), packet.size(), 0,
                                              reinterpret_cast<sockaddr*>(&from), &size);
            if (length < 12 || !code_) continue;
            const std::string asked(packet.begin() + 12, packet.begin() + length);
            const int code = asked.starts_with(name_) ? *code_ : code_server_failed;
            packet[2] |= 0x80;  // RFC 1035 4.1.1: a response
            packet[3] = static_cast<unsigned char>((packet[3] & 0xF0) | code);
            ::sendto(socket_, packet.data(), static_cast<std::size_t>(length), 0,
                     reinterpret_cast<sockaddr*>(&from), size);
        }
    }

    std::optional<int> code_;
    std::string name_;
    int socket_ = -1;
    sockaddr_in address_{};
    std::atomic<bool> done_ = false;
    std::thread answering_;
};

TEST(LookUp, ANumberNeedsNoResolver) {
    EXPECT_EQ(look_up("127.0.0.1", Wanted::an_address).lookup, Lookup::answered);
}

TEST(LookUp, ThatThereIsNoSuchNameIsAnAnswer) {
    const NameServer server(code_no_such_name);
    EXPECT_EQ(look_up("q-1.example.", Wanted::an_answer).lookup, Lookup::answered);
    const LookedUp address = look_up("q-1.example.", Wanted::an_address);
    EXPECT_EQ(address.lookup, Lookup::no_answer);
    EXPECT_EQ(address.why, "the name does not exist");
}

TEST(LookUp, AServerThatHasFailedItselfIsNone) {
    const NameServer server(code_server_failed);
    const LookedUp found = look_up("q-1.example.", Wanted::an_answer);
    EXPECT_EQ(found.lookup, Lookup::no_answer);
    EXPECT_NE(found.why, "");
}

// Only one of the names from a search list belongs to the cluster. The answers of other servers
// about the others do not matter.
TEST(LookUp, OneAnswerOfTheSearchListIsEnough) {
    const NameServer server(code_no_such_name, "q-1.cluster");
    std::array<char, 8> domain{"cluster"};
    _res.dnsrch[0] = domain.data();
    _res.dnsrch[1] = nullptr;
    EXPECT_EQ(look_up("q-1", Wanted::an_answer).lookup, Lookup::answered);
    domain = {"other"};
    EXPECT_EQ(look_up("q-1", Wanted::an_answer).lookup, Lookup::no_answer);
    _res.dnsrch[0] = nullptr;
}

TEST(LookUp, SilenceIsNoAnswer) {
    const NameServer server(std::nullopt);
    EXPECT_EQ(look_up("q-1.example.", Wanted::an_answer).lookup, Lookup::no_answer);
}

// One other replica, at a port on which no process listens.
class UnaskedReplica : public testing::Test {
  protected:
    ~UnaskedReplica() override {
        prober_.stop();
        tasks_.stop();
        names_.stop();
    }
    void until(const std::function<bool()>& condition) {
        while (!condition())
            loop_.run_one(seconds(1));
    }

    static constexpr auto own_host = "replica-0.here";

    std::atomic<Lookup> dns_ = Lookup::no_answer;
    std::atomic<Lookup> dns_of_own_ = Lookup::answered;
    std::atomic<int> asked_ = 0;
    std::vector<std::string> warnings_;
    std::vector<ReplicaProbed> posted_;

  private:
    static Settings two() {
        Settings settings;
        for (const char* name : {"replica-0", "replica-1"})
            settings.addresses.push_back({name, "http://localhost:1", "http://localhost:1"});
        settings.policy.heartbeat_period = milliseconds(1);
        return settings;
    }

    Settings settings_ = two();
    Loop loop_;
    Tasks tasks_{loop_, 1};
    Members members_{settings_, {"http://127.0.0.1:1", "http://127.0.0.1:1"}, {}};

  protected:
    Names names_{loop_,
                 {own_host, Span{}},
                 [this](std::string line) { warnings_.push_back(std::move(line)); },
                 [this](const std::string& host, Wanted wanted) {
                     EXPECT_EQ(wanted == Wanted::an_address, host == own_host);
                     if (host == own_host) return LookedUp{dns_of_own_, "the name does not exist"};
                     ++asked_;
                     return LookedUp{dns_, "no answer"};
                 }};
    Prober prober_{loop_,
                   tasks_,
                   members_,
                   settings_,
                   [this](const Observation& observation) {
                       if (const auto* probed = std::get_if<ReplicaProbed>(&observation))
                           posted_.push_back(*probed);
                   },
                   &names_};
};

TEST_F(UnaskedReplica, IsNotReportedAsASilentOne) {
    prober_.probe({Ordinal{1}});
    until([this] { return asked_ > 1; });
    ASSERT_FALSE(posted_.empty());
    EXPECT_TRUE(posted_.front().status.unresolved);
    EXPECT_EQ(warnings_,
              std::vector<std::string>{
                  "localhost does not resolve: no answer; the agent waits for cluster DNS to "
                  "recover and does not treat that replica as failed"})
        << "once";
    dns_ = Lookup::answered;
    until([this] { return !posted_.back().status.unresolved; });
    EXPECT_EQ(posted_.back().ordinal, Ordinal{1});
    EXPECT_FALSE(posted_.back().status.answers);
    EXPECT_EQ(warnings_.back(), "localhost resolves again");
}

TEST_F(UnaskedReplica, IsOneWithoutANameWhereThisOneHasNoneEither) {
    dns_ = Lookup::answered;
    dns_of_own_ = Lookup::no_answer;
    prober_.probe({Ordinal{1}});
    until([this] { return !posted_.empty(); });
    EXPECT_TRUE(posted_.front().status.unresolved);
    EXPECT_EQ(
        warnings_,
        std::vector<std::string>{
            "localhost does not resolve: neither does this replica's own name, replica-0.here (the "
            "name does not exist), so the headless Service may be missing; the agent waits for "
            "cluster DNS to recover and does not treat that replica as failed"});
    dns_of_own_ = Lookup::answered;
    until([this] { return !posted_.back().status.unresolved; });
    EXPECT_FALSE(posted_.back().status.answers) << "it alone has no name: it is gone";
}

// A pod's own name appears seconds after the pod. Until then its absence means nothing for others.
TEST(ANewPod, HasNoNameYetAndStillTakesTheWordOfDnsForOthers) {
    Loop loop;
    Names names(
        loop, {"replica-0.here"}, [](const std::string& line) { ADD_FAILURE() << line; },
        [](const std::string& host, Wanted) {
            return LookedUp{host == "replica-0.here" ? Lookup::no_answer : Lookup::answered, ""};
        });
    std::optional<Lookup> found;
    names.ask("replica-1.here", [&found](Lookup lookup) { found = lookup; });
    while (!found)
        loop.run_one(seconds(1));
    names.stop();
    EXPECT_EQ(found, Lookup::answered);
}

TEST_F(UnaskedReplica, IsNeverThisOne) {
    prober_.probe({Ordinal{0}});
    until([this] { return !posted_.empty(); });
    EXPECT_EQ(asked_, 0);
}

}  // namespace
}  // namespace quorate::agent
