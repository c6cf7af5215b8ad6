// What holds the agents back on servers: repairs=ask, a maintenance, and a stop that waits.
#include <gmock/gmock.h>
#include <signal.h>

#include <filesystem>

#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

using testing::HasSubstr;

class HeldServers : public Servers {
  protected:
    nlohmann::json waiting_repairs() {
        return status(at('a')).value("waiting_repairs", nlohmann::json::array());
    }

    // Under systemd, the server gives its agent this variable.
    void start_as_unit(Machine& machine) { machine.start({}, {"env", "QUORATE_STOP_WAITS=1"}); }
    void restart_as_unit(Machine& machine) {
        machine.server().stop(SIGTERM);
        start_as_unit(machine);
        await_steady("abc");
    }
};

using LongHeldServers = HeldServers;

TEST_F(LongHeldServers, RepairALostDiskOnlyAfterItsApproval) {
    form(3);
    const pid_t etcd = at('a').etcd_pid();
    at('a').must({"set", "repairs=ask"});
    const std::string member = member_id(at('a'), "b");
    write_to("ac");
    at('b').power_off();
    std::filesystem::remove_all(at('b').dir());
    at('b').start();
    await("a repair waits", [&] { return !waiting_repairs().empty(); });

    const std::string plan = at('a').must({"repair", "plan"});
    EXPECT_THAT(plan, HasSubstr("server b has lost its data. Quorate would remove its member"));
    EXPECT_EQ(member_id(at('a'), "b"), member);
    expect_one_line(at('a').quorate({"repair", "apply", "--approve", "000000"}), 5, {"another id"});

    const Words approval{"repair", "apply", "--approve", waiting_repairs()[0]["id"]};
    EXPECT_THAT(at('c').must(approval), HasSubstr("server b is repaired"));
    await_steady("abc");
    EXPECT_THAT(at('c').must(approval), HasSubstr("nothing was changed"));
    EXPECT_EQ(at('a').etcd_pid(), etcd);
    expect_no_write_lost();
}

// The steps of docs/maintenance.md for a larger disk.
TEST_F(HeldServers, KeepTheirMemberWhileItsDiskIsChanged) {
    form(3);
    const std::string member = member_id(at('b'), "a");
    write_to("bc");
    EXPECT_THAT(at('a').must({"maintenance", "begin", "--for", "1h"}),
                HasSubstr("server a is in maintenance until"));
    EXPECT_EQ(status(at('b'))["members"][0]["leader"], false);
    expect_one_line(at('b').quorate({"maintenance", "begin", "--for", "1h"}), 5,
                    {"server a is in maintenance"});

    at('a').server().stop(SIGTERM);
    const std::string old_disk = at('a').dir().string() + ".old";
    std::filesystem::rename(at('a').dir(), old_disk);
    ASSERT_EQ(run({"cp", "-a", old_disk, at('a').dir()}).status, 0);
    await("the status names the maintenance",
          [&] { return at('b').quorate({"status"}).out.contains("it is in maintenance"); });
    EXPECT_THAT(at('b').quorate({"status"}).out, HasSubstr("maintenance end 0"));
    at('a').start();
    await_steady("abc");
    EXPECT_THAT(at('b').must({"maintenance", "end", "0"}), HasSubstr("has ended"));
    EXPECT_EQ(member_id(at('b'), "a"), member);
    expect_no_write_lost();
}

TEST_F(HeldServers, StopOnlyOnceTheQuorumCanSpareThem) {
    form(3);
    restart_as_unit(at('b'));
    write_to("a");
    at('c').server().stop(SIGTERM);
    at('b').server().signal(SIGTERM);
    await("the stop of b waits",
          [&] { return at('a').quorate({"status"}).out.contains("waits for server c to serve"); });
    EXPECT_NE(at('b').etcd_pid(), 0);

    at('c').start();
    EXPECT_EQ(at('b').server().await_exit(), 0);
    at('b').start();
    await_steady("abc");
    expect_no_write_lost();
}

}  // namespace
}  // namespace quorate::e2e
