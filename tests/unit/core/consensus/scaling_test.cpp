#include "core/consensus/scaling.hpp"

#include <gtest/gtest.h>

namespace quorate::consensus {
namespace {

struct ScalingOnLoopback : testing::Test {
    // Makes all changes that are possible, as `up` does. Returns how many there were.
    int scale(std::uint32_t replicas) {
        int changes = 0;
        while (const auto change = next_scaling_change(state, replicas, on_disk, {++last_id})) {
            EXPECT_FALSE(consensus::apply(*change, {}, state));
            for (const auto& [replica, server] : state.servers)
                if (server.id.value == last_id) on_disk[replica] = server.id;
            if (++changes > 20) break;
        }
        return changes;
    }

    SharedState state;
    ServersOnDisk on_disk;
    std::uint64_t last_id = 0;
};

TEST_F(ScalingOnLoopback, GivesServerKReplicaK) {
    EXPECT_EQ(scale(3), 3);
    EXPECT_EQ(state.desired, Desired{3});
    EXPECT_EQ(state.servers[Ordinal{2}].name, "2");
}

TEST_F(ScalingOnLoopback, ShrinksInOneChange) {
    scale(5);
    EXPECT_EQ(scale(1), 1);
    EXPECT_EQ(state.desired, Desired{1});
}

TEST_F(ScalingOnLoopback, ReplacesAServerWhoseDirectoryIsGone) {
    scale(3);
    const ServerId lost = on_disk[Ordinal{1}];
    on_disk.erase(Ordinal{1});
    EXPECT_EQ(scale(3), 1);
    EXPECT_NE(state.servers[Ordinal{1}].id, lost);
}

TEST_F(ScalingOnLoopback, LeavesAServerAloneWhoseDirectoryCannotBeRead) {
    scale(3);
    on_disk[Ordinal{1}] = ServerId{};
    EXPECT_EQ(scale(3), 0);
}

TEST_F(ScalingOnLoopback, AdmitsNoServerAfterOneThatHasYetToLeaveItsDirectory) {
    scale(2);
    state.servers.erase(Ordinal{1});
    scale(3);
    EXPECT_EQ(state.servers.size(), 1U);
    EXPECT_EQ(state.desired, Desired{3});
}

}  // namespace
}  // namespace quorate::consensus
