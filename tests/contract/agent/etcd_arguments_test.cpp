// What follows from etcd's release and arguments.
#include "adapters/config/etcd_arguments.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace quorate::agent {
namespace {

// A scale-down that drained one of the others would take a vote that the removal needs.
TEST(EtcdArguments, OnlyARecentEtcdWithItsGatewayStopsGracefully) {
    EXPECT_FALSE(stops_gracefully({3, 4, 23}, {}));
    EXPECT_FALSE(stops_gracefully({3, 5, 17}, {}));
    EXPECT_TRUE(stops_gracefully({3, 5, 18}, {}));
    EXPECT_TRUE(stops_gracefully({3, 6, 0}, {"--enable-grpc-gateway", "--max-txn-ops=7"}));
    EXPECT_FALSE(stops_gracefully({3, 6, 0}, {"--enable-grpc-gateway=false"}));
}

// Without it, a member that comes back after a partition deposes the leader.
TEST(EtcdArguments, AReleaseThatHasNoPreVoteByDefaultGetsIt) {
    AgentConfig config;
    Settings settings;
    settings.addresses.resize(1);
    const auto has_flag = [&](Version version) {
        config.etcd_version = version;
        return std::ranges::count(etcd_arguments(config, settings, {}), "--pre-vote=true") == 1;
    };
    EXPECT_TRUE(has_flag({3, 4, 23}));
    EXPECT_FALSE(has_flag({3, 5, 0}));
}

}  // namespace
}  // namespace quorate::agent
