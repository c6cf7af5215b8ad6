#include "tools/cli/replica_names.hpp"

#include <gtest/gtest.h>

namespace quorate::cli {
namespace {

std::string on_servers(const std::string& text) {
    return with_names(text, {"server", {{Ordinal{0}, "a"}, {Ordinal{1}, "b"}, {Ordinal{2}, "c"}}});
}

TEST(ReplicaNames, ReplaceEachNumberedReplica) {
    EXPECT_EQ(on_servers("Replica 1 lost its data, as seen from replica 0."),
              "Server b lost its data, as seen from server a.");
    EXPECT_EQ(on_servers("replicas 0, 1 and 2, since noon"), "servers a, b and c, since noon");
    EXPECT_EQ(on_servers("\x1b[31mreplica 2: is down"), "\x1b[31mserver c: is down");
}

TEST(ReplicaNames, LeaveCommandsPathsAndCountsAlone) {
    for (const char* text : {"quorate log --replica 1", "quorate wait --replicas 2",
                             "/data/replica-1/etcd", "desired replicas: 2", "replica 12", "eplica"})
        EXPECT_EQ(on_servers(text), text);
}

TEST(ReplicaNames, LeaveAReplicaWithoutAServerItsNumber) {
    EXPECT_EQ(on_servers("replica 3, and replicas 0, 3"), "replica 3, and replicas 0, 3");
}

}  // namespace
}  // namespace quorate::cli
