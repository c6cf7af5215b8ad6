// Named clients belong to the cluster, and not to the server on which they were added.
#include <gmock/gmock.h>

#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

struct ClientsOfServers : Servers {
    static nlohmann::json files_of_client(const Machine& server, const std::string& client) {
        for (const auto& one : nlohmann::json::parse(server.must({"client", "list", "-o", "json"})))
            if (one["name"] == client) return one["files"];
        return {};
    }
    static std::string warnings_of_status(const Machine& server) {
        return server.quorate({"status"}).err;
    }
    // Runs the first command that `text` has after `lead`.
    static Ran follow_step(const Machine& server, const std::string& text,
                           const std::string& lead) {
        const std::size_t begin = text.find(' ', text.find("quorate ", text.find(lead)));
        const std::string words = text.substr(begin, text.find_first_of(";,\n", begin) - begin);
        return server.run_here({"sh", "-ec", quorate_binary() + words});
    }
};
using LongClientsOfServers = ClientsOfServers;

TEST_F(ClientsOfServers, AreListedOnAnotherServerAndNamedWhenTheirsIsRemoved) {
    using testing::ContainsRegex;
    using testing::HasSubstr;
    form_empty(2);
    at('b').must({"client", "add", "shop", "--to", dir() / "shop"});
    at('b').must({"client", "add", "patroni"});  // it has no etcd user
    EXPECT_EQ(files_of_client(at('a'), "shop"), files_of_client(at('b'), "shop"));
    EXPECT_THAT(at('a').must({"client", "list"}), ContainsRegex("b:[^ ]*/shop +server b +20"));
    EXPECT_THAT(at('a').must({"certificates", "list"}), ContainsRegex("\npatroni +b:"));
    expect_one_line(at('a').quorate({"auth", "enable"}), 5, {"client patroni: has no etcd user"});
    EXPECT_EQ(warnings_of_status(at('a')), "");

    const Ran removed = at('a').quorate({"server", "remove", "b"});
    ASSERT_EQ(removed.status, 0) << removed.err;
    EXPECT_THAT(removed.err, ContainsRegex("client shop .*once server b has left"));
    EXPECT_THAT(warnings_of_status(at('a')), ContainsRegex("client patroni .*no server renews"));
    EXPECT_THAT(at('a').quorate({"check"}).out, HasSubstr("clients: client shop"));
    at('a').must({"client", "add", "shop", "--to", dir() / "shop.tar"});
    at('a').must({"client", "add", "patroni"});
    EXPECT_EQ(warnings_of_status(at('a')), "");
}

TEST_F(LongClientsOfServers, AreKnownAfterARestoreOnANewMachine) {
    const std::string key = dir() / "key";
    ASSERT_EQ(run({"age-keygen", "-o", key}).status, 0);
    const std::string recipient = run({"age-keygen", "-y", key}).out;
    const std::string store = "file://" + (dir() / "store").string();
    std::filesystem::create_directory(dir() / "store");
    form_empty(1);
    at('a').must({"client", "add", "api", "--for", "k3s", "--to", dir() / "api"});
    at('a').must({"client", "add", "till", "--to", dir() / "till.tar"});
    const nlohmann::json before = files_of_client(at('a'), "api").at(0);
    at('a').must(
        {"backup", "create", store, "--encrypt-to", recipient.substr(0, recipient.find('\n'))});
    at('a').power_off();
    std::filesystem::remove_all(dir() / "api");

    Machine& other = add_machine();
    found(other, {"--from", store, "--identity", key});
    await_steady("b");
    const nlohmann::json after = files_of_client(other, "api").at(0);
    EXPECT_EQ(after["ends"], before["ends"]);
    EXPECT_EQ(after["renewed"], false);
    EXPECT_EQ(files_of_client(other, "till").at(0)["archive"], "till.tar");
    const Ran followed = follow_step(other, warnings_of_status(other), "client api");
    ASSERT_EQ(followed.status, 0) << followed.err;
    EXPECT_TRUE(std::filesystem::exists(dir() / "api/tls.key"));
    EXPECT_EQ(files_of_client(other, "api").at(0)["renewed"], true);
    // Without an enabled backup a snapshot lacks the CA, so the archive must be made again too.
    EXPECT_THAT(warnings_of_status(other), testing::ContainsRegex("client till .*does not trust"));
    other.must({"client", "add", "till", "--to", dir() / "till.tar"});
    EXPECT_EQ(warnings_of_status(other), "");
}

TEST_F(LongClientsOfServers, OfAnArchiveHoldTheLastStepOfACaRotationBackOnEveryServer) {
    using testing::HasSubstr;
    form_empty(2);
    const Words export_till{"client", "add", "till", "--to", dir() / "till.tar"};
    const Words finish{"certificates", "rotate", "--ca", "--finish"};
    at('b').must(export_till);
    at('b').must({"client", "add", "shop"});
    EXPECT_THAT(at('a').must({"certificates", "rotate", "--ca"}),
                HasSubstr("client till (archive till.tar): run "));
    expect_one_line(at('a').quorate(finish), 5, {"new CA: till;", "--cut-off till"});
    at('a').must(export_till);
    at('a').must(finish);
    EXPECT_EQ(warnings_of_status(at('b')), "");
    EXPECT_THAT(at('b').must(finish), HasSubstr("nothing was changed"));
}

TEST_F(LongClientsOfServers, AreNamedByALockOut) {
    form_empty(3);
    at('c').must({"client", "add", "shop"});
    at('a').must({"client", "add", "till", "--to", dir() / "till.tar"});
    at('c').power_off();
    const std::string said = at('a').must({"lock-out", "c"});
    const std::string cut_off = said.substr(said.find("These clients are cut off"));
    EXPECT_THAT(cut_off, testing::HasSubstr("client shop (c:"));
    EXPECT_THAT(cut_off, testing::HasSubstr("client till (archive till.tar)"));
}

}  // namespace
}  // namespace quorate::e2e
