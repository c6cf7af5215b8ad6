// What a token, a removal and an old disk leave to a machine.
#include <gmock/gmock.h>

#include <sstream>

#include "adapters/pki/signing_key.hpp"
#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

struct LimitedServers : Servers {
    // Those outside of etcd's data that have a private key or this token.
    static Words files_with_secrets(const Machine& machine, const std::string& token) {
        Words found;
        for (const fs::path& folder : {machine.dir(), machine.config_dir()})
            for (const auto& entry : fs::recursive_directory_iterator(folder)) {
                if (!entry.is_regular_file() || entry.file_size() >= (1 << 20)) continue;
                const std::string text = text_of(entry.path(), 1 << 20);
                if (text.find("PRIVATE KEY") != text.npos || text.find(token) != text.npos)
                    found.push_back(entry.path());
            }
        return found;
    }

    // Keeps a copy of the disk of a from when it is alone.
    void copy_a_and_join_b() {
        Machine& a = add_machine();
        found(a);
        a.power_off();
        ASSERT_EQ(run({"cp", "--archive", "--sparse=always", a.dir(), dir() / "copy"}).status, 0);
        a.start();
        a.await_line(" serves: ");
        join(add_machine(), a);
    }
    void start_a_on_the_copy() {
        Machine& a = at('a');
        fs::remove_all(a.dir());
        fs::rename(dir() / "copy", a.dir());
        a.start();
        a.await_line("went back to a copy");
        await("the cause in the status", [&] {
            return a.quorate({"status"}).out.find("server give-up b") != std::string::npos;
        });
        EXPECT_EQ(a.etcd_pid(), 0);
    }
};
using LongLimitedServers = LimitedServers;

TEST_F(LimitedServers, TheFirstTokenAdmitsTwoOfThreeThatAskAtOnce) {
    Machine& a = add_machine();
    found(a);
    std::string token;
    std::istringstream(a.said().substr(a.said().find("--token ") + 8)) >> token;
    Machine& b = add_machine();
    b.start({"--server", a.door(), "--token", token});
    b.await_line(" serves: ");
    await_steady("ab");

    Machine& c = add_machine();
    Machine& d = add_machine();
    c.start({"--server", a.door(), "--token", token});
    d.start({"--server", b.door(), "--token", token});
    const auto is_refused = [](const Machine& machine) {
        return machine.said().find("the token is used up") != std::string::npos;
    };
    await("a refusal", [&] { return is_refused(c) || is_refused(d); });
    await_steady(is_refused(c) ? "abd" : "abc");
}

TEST_F(LimitedServers, ARemovedOneKeepsItsDataAndNothingThatLetsItIn) {
    form_empty(1);
    Machine& a = at('a');
    const Words invited = invitation(a);
    EXPECT_NE(invitation(a), invited);
    Machine& b = add_machine();
    b.start(invited);
    await_steady("ab");
    b.must({"client", "add", "shop"});
    const std::string token = text_of(a.layout().token());
    ASSERT_THAT(files_with_secrets(b, token), testing::Not(testing::IsEmpty()));

    EXPECT_THAT(b.must({"server", "leave"}), HasSubstr("are erased"));
    EXPECT_THAT(files_with_secrets(b, token), testing::IsEmpty());
    const fs::path kept = fs::directory_iterator(b.dir() / "set-aside")->path();
    EXPECT_TRUE(fs::exists(kept / "replica-1"));
    Words again = invited;
    again.push_back("--start-over");
    expect_one_line(b.run_here(b.server_command(again)), 2, {"used up", "token create"});

    EXPECT_THAT(a.must({"server", "uninstall", "--end-cluster"}), HasSubstr("That includes"));
    EXPECT_THAT(files_with_secrets(a, token),
                testing::Contains(testing::EndsWith(pki::signing_key_file)));
}

TEST_F(LongLimitedServers, OneThatWasOffErasesItsSecretsWhenItLearnsOfItsRemoval) {
    form_empty(3);
    Machine& c = at('c');
    c.power_off();
    at('a').must({"server", "remove", "c"});
    c.start();
    c.await_line("was removed from its cluster");
    EXPECT_THAT(files_with_secrets(c, text_of(at('a').layout().token())), testing::IsEmpty());
}

TEST_F(LongLimitedServers, OneWithANewDiskJoinsAgainWithItsFirstCommand) {
    form_empty(2);
    const Words invited = invitation(at('a'));
    Machine& c = add_machine();
    c.start(invited);
    await_steady("abc");
    c.power_off();
    fs::remove_all(c.dir());
    c.start(invited);
    c.await_line(" serves: ");
}

// No other server knows its new address, so the first one has to call them.
TEST_F(LongLimitedServers, TheFirstOneAsksTheOthersAfterItsDiskWentBack) {
    copy_a_and_join_b();
    join(add_machine(), at('a'));
    await_steady("abc");
    write_to("bc");
    at('a').power_off();
    at('a').set_link(false);
    at('a').set_address("10.77.0.100");
    start_a_on_the_copy();
    at('a').set_link(true);
    at('a').await_line(" serves: 3 servers");
    await_steady("abc");
    write_to("a");
    expect_no_write_lost();
}

TEST_F(LongLimitedServers, TheFirstOneServesItsOldCopyOnlyWhenTheOthersAreGivenUp) {
    copy_a_and_join_b();
    at('a').power_off();
    at('b').power_off();
    start_a_on_the_copy();
    expect_one_line(at('a').quorate({"server", "give-up", "c"}), 5, {"name exactly"});
    at('a').must({"server", "give-up", "b"});
    at('a').await_line(" serves: 1 server");
}

}  // namespace
}  // namespace quorate::e2e
