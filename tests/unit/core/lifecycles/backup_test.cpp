// The continuous backup: the agent beside the leader makes it, and no other.
#include "core/lifecycles/backup.hpp"

#include <gtest/gtest.h>

#include "tests/unit/core/world.hpp"

namespace quorate::test::backup {

using enum BackupPhase;

void leads(State& state, std::uint32_t replica) {
    for (auto& [ordinal, probe] : state.facts.probes)
        probe.status.leader = member_id(replica);
}

// Replica 0 leads, its etcd serves, and its agent knows a store.
State leader(BackupPhase phase) {
    State state = test::state();
    state.facts.settings.backs_up = true;
    state.backup.phase = phase;
    return state;
}

TEST(Backup, IsMadeByTheAgentBesideTheLeader) {
    EXPECT_EQ("Q01 RunBackup -> running", moved(turn_backup(leader(off))));
    EXPECT_TRUE(command_of<RunBackup>(turn_backup(leader(off))).wanted);
    State follower = leader(off);
    leads(follower, 1);
    EXPECT_EQ("none", moved(turn_backup(follower)));
}

TEST(Backup, GoesOnWithAnotherLeader) {
    State state = leader(running);
    EXPECT_EQ("none", moved(turn_backup(state)));
    leads(state, 1);
    EXPECT_EQ("Q02 RunBackup -> off", moved(turn_backup(state)));
    EXPECT_FALSE(command_of<RunBackup>(turn_backup(state)).wanted);
}

TEST(Backup, LastsWhileNoMemberLeads) {
    State state = leader(running);
    for (auto& [ordinal, probe] : state.facts.probes)
        probe.status.leader = MemberId{};
    EXPECT_EQ("none", moved(turn_backup(state)));
}

TEST(Backup, EndsBeforeEtcd) {
    State state = leader(running);
    state.facts.stop_requested = true;
    EXPECT_EQ("Q03 RunBackup -> off", moved(turn_backup(state)));
}

TEST(Backup, NeedsAStore) {
    State state = leader(off);
    state.facts.settings.backs_up = false;
    EXPECT_EQ("none", moved(turn_backup(state)));
}

}  // namespace quorate::test::backup
