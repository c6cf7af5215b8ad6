// What follows from etcd's release and arguments.
#include "adapters/config/etcd_arguments.hpp"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace quorate::agent
