// The options of an adopted etcd's next start, tried with the etcd in PATH.
#include "adapters/server/owners_options_check.hpp"

#include <gmock/gmock.h>

#include "adapters/base/files.hpp"
#include "adapters/config/systemd_syntax.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::servers {
namespace {

using testing::HasSubstr;

struct OwnersOptions : testing::Test {
    OwnersOptions() {
        std::filesystem::create_directories(folder / "etcd.service.d");
        std::filesystem::create_directories(folder / "default.etcd");
        write("etcd.service", "[Service]\nEnvironmentFile=" + (folder / "%p.env").string() + "\n");
        write("etcd.env", "ETCD_SNAPSHOT_COUNT=5\n");
    }
    void write(const std::string& name, const std::string& text) {
        ASSERT_TRUE(replace_file(folder / name, text));
    }
    CheckOutcome outcome() { return check.run(agent::OwnersEtcd::of(start).value()); }
    void start_server() { ASSERT_TRUE(check.note_start(agent::OwnersEtcd::of(start).value())); }
    void restart_agent() { check = {{folder.path()}, folder.path()}; }
    CheckOutcome after(const std::string& name, const std::string& text) {
        start_server();
        EXPECT_EQ(outcome().truth, Truth::holds);
        write(name, text);
        return outcome();
    }

    test::TempDir folder;
    agent::OwnersStart start{"etcd.service",
                             {process::in_path("etcd").value()},
                             {"INVOCATION_ID=1", "ETCD_SNAPSHOT_COUNT=5"},
                             folder.path()};
    OwnersOptionsCheck check{{folder.path()}, folder.path()};
};

TEST_F(OwnersOptions, AChangeThatEtcdAcceptsPassesAndTouchesNoData) {
    EXPECT_EQ(after("etcd.env", "ETCD_SNAPSHOT_COUNT=\"70\"\n").truth, Truth::holds);
    EXPECT_TRUE(std::filesystem::is_empty(folder / "default.etcd"));
}

TEST_F(OwnersOptions, AValueThatEtcdRejectsFailsUntilItIsCorrected) {
    EXPECT_THAT(after("etcd.env", "ETCD_SNAPSHOT_COUNT=many\n").what, HasSubstr("etcd rejects"));
    EXPECT_EQ(outcome().next_step.advice, "correct " + (folder / "etcd.env").string());
    write("etcd.env", "ETCD_SNAPSHOT_COUNT=5\n");
    EXPECT_EQ(outcome().truth, Truth::holds);
}

TEST_F(OwnersOptions, AnotherDataDirectoryFails) {
    EXPECT_THAT(after("etcd.env", "ETCD_DATA_DIR=/srv/new\n").what, HasSubstr("data in /srv/new"));
}

TEST_F(OwnersOptions, ASwitchThatFoundsANewClusterFails) {
    EXPECT_THAT(after("etcd.env", "ETCD_FORCE_NEW_CLUSTER=true\n").what, HasSubstr("would found"));
}

TEST_F(OwnersOptions, AMissingFileFailsUnlessItIsOptional) {
    EXPECT_EQ(after("etcd.service.d/a.conf", "EnvironmentFile=-/none/a\n").truth, Truth::holds);
    EXPECT_THAT(after("etcd.service.d/b.conf", "EnvironmentFile=/none/b\n").what,
                HasSubstr("/none/b is missing"));
}

TEST_F(OwnersOptions, AnAddressThatIsTakenOutIsUnknownUntilAStart) {
    start.environment.emplace_back("ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380");
    write("etcd.env", start.environment.back());
    EXPECT_EQ(after("etcd.env", "").truth, Truth::unknown);
}

TEST_F(OwnersOptions, OfTheUnitOnlyItsCommandAndVariablesNeedAStart) {
    EXPECT_EQ(after("etcd.service.d/a.conf", "Nice=-5\n").truth, Truth::holds);
    EXPECT_EQ(after("etcd.service.d/a.conf", "Environment=ETCD_NAME=b\n").truth, Truth::unknown);
}

TEST_F(OwnersOptions, AChangeStaysUnknownThroughAReloadUntilTheUnitStartsAgain) {
    after("etcd.service.d/a.conf", "Environment=ETCD_NAME=b\n");
    start_server();
    restart_agent();
    EXPECT_EQ(outcome().truth, Truth::unknown);
    start.environment.front() = "INVOCATION_ID=2";
    start_server();
    EXPECT_EQ(outcome().truth, Truth::holds);
}

TEST_F(OwnersOptions, AChangeBeforeTheFirstCheckIsFound) {
    write("etcd.yaml", "snapshot-count: 5\n");
    start.command.emplace_back("--config-file=etcd.yaml");
    start_server();
    write("etcd.yaml", "snapshot-count: many\n");
    EXPECT_THAT(outcome().what, HasSubstr("etcd rejects"));
}

TEST_F(OwnersOptions, AreUnknownIfTheStartWasNotNoted) {
    EXPECT_EQ(outcome().truth, Truth::unknown);
}

TEST_F(OwnersOptions, AConfigurationFileIsTriedToo) {
    write("etcd.yaml", "snapshot-count: 5\n");
    start.command.emplace_back("--config-file=etcd.yaml");
    EXPECT_THAT(after("etcd.yaml", "snapshot-count: many\n").what, HasSubstr("etcd rejects"));
}

TEST(EnvironmentFile, HasCommentsQuotesAndContinuedLines) {
    EXPECT_EQ(agent::variables_in("# A=it's\n B = 'x \\y'\nC=\"a,\\\nb\\\"\"\nnone\nD=a=b"),
              (agent::Assignments{{"B", "x \\y"}, {"C", "a,b\""}, {"D", "a=b"}}));
}

}  // namespace
}  // namespace quorate::servers
