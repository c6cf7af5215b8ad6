// Faults between machines that no client notices until the next failure.
#include <gmock/gmock.h>

#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

struct ClaimsOfServers : Servers {
    std::string await_status_with(const std::string& text) {
        std::string said;
        await(text, [&] {
            said = at('a').quorate({"status"}).out;
            return said.find(text) != std::string::npos;
        });
        return said;
    }
};

// As after a firewall's rules were loaded again: open connections go on.
TEST_F(ClaimsOfServers, FailWhileAPortTakesNoNewConnections) {
    form_empty(3);
    const std::pair<const char*, const char*> ports[] = {{"2379", "the client port"},
                                                         {"2380", "the peer port"},
                                                         {"2382", "server c at"},
                                                         {"2383", "the agent of server c"}};
    for (const auto& [port, name] : ports) {
        await_status_with("healthy: 3 of 3 serve, one may fail");
        Words rule{"iptables", "-A",      "INPUT", "-s", at('b').address(), "-p", "tcp",
                   "--syn",    "--dport", port,    "-j", "REJECT"};
        ASSERT_EQ(at('c').run_here(rule).status, 0);
        const std::string said =
            await_status_with(std::string("it cannot open a new connection to ") + name);
        EXPECT_THAT(said, testing::Not(testing::StartsWith("healthy")));
        rule[1] = "-D";
        ASSERT_EQ(at('c').run_here(rule).status, 0);
    }
}

TEST_F(ClaimsOfServers, FailWhileOneServerHasAnotherDirectoryAsTheStore) {
    form(3);
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    at('a').must({"backup", "enable", store});
    EXPECT_THAT(await_status_with("healthy: "), testing::HasSubstr("one may fail; backed up "));

    const std::size_t writer = status(at('a'))["backup"]["replica"];
    Machine& other = at(writer == 2 ? 'b' : 'c');
    other.power_off();
    other.start({}, {"unshare", "--mount", "sh", "-ec",
                     "mount -t tmpfs none " + store + "; exec \"$@\"", "-"});
    EXPECT_THAT(await_status_with("it finds no backup of this cluster in " + store),
                testing::HasSubstr("but not every replica can restore it"));

    other.power_off();
    other.start();
    await_status_with("healthy: ");
}

struct ClaimsOfAHarmedStore : ClaimsOfServers {
    std::filesystem::path store() const { return dir() / "store"; }

    // Returns the name of the first snapshot.
    std::string back_up() {
        std::filesystem::create_directory(store());
        at('a').must({"backup", "enable", store()});
        await_status_with("one may fail; backed up ");
        return status(at('a'))["backup"]["snapshot"];
    }

    void await_snapshot_after(const std::string& first) {
        await("another snapshot", [&] {
            const std::string now = status(at('a'))["backup"].value("snapshot", "");
            return !now.empty() && now != first;
        });
        await_status_with("one may fail; backed up ");
    }
};

TEST_F(ClaimsOfAHarmedStore, LeadToANewSnapshotAtOnceIfTheLastIsDamaged) {
    form(3);
    const std::string first = back_up();
    std::filesystem::resize_file(store() / (first + ".db.zst"), 0);
    await_snapshot_after(first);
}

TEST_F(ClaimsOfAHarmedStore, LeadToANewSnapshotAtOnceIfItWasEmptied) {
    form_empty(3);
    const std::string first = back_up();
    for (const auto& object : std::filesystem::directory_iterator(store()))
        std::filesystem::remove_all(object);
    await_snapshot_after(first);
}

TEST_F(ClaimsOfServers, FailWhileOneServerCouldNotWriteTheBackup) {
    form_empty(3);
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    at('a').must({"backup", "enable", store});
    await_status_with("one may fail; backed up ");

    const std::size_t writer = status(at('a'))["backup"]["replica"];
    Machine& other = at(writer == 2 ? 'b' : 'c');
    other.power_off();
    other.start({}, {"unshare", "--mount", "sh", "-ec",
                     "mount --bind --read-only " + store + " " + store + "; exec \"$@\"", "-"});
    EXPECT_THAT(await_status_with("it could not write the backup"),
                testing::Not(testing::StartsWith("healthy")));
}

}  // namespace
}  // namespace quorate::e2e
