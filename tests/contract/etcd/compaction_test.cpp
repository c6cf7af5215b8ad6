// A compaction avoids the revisions at which some releases of etcd would lose live keys.
#include <gtest/gtest.h>

#include "tests/support/etcd.hpp"

namespace quorate::etcd::test {
namespace {

struct RecreatedKeys : testing::Test {
    RecreatedKeys() {
        std::string puts;
        for (std::size_t i = 1; i <= 40; ++i)
            puts += "put a/" + std::to_string(i) + " v\nput " + std::string(i, 'b') + " v\n";
        transact(puts + "put z/a old\n");
    }
    Revision transact(const std::string& lines) {
        const auto ran = quorate::test::run(
            {"sh", "-c",
             R"(printf '\n%s\n\n' "$1" | etcdctl --command-timeout 3m --endpoints "$0" txn)",
             cluster.at(0).endpoint().client_url, lines});
        EXPECT_EQ(ran.status, 0) << ran.err;
        return client.status(patience).revision;
    }
    // How many revisions before `at` the compaction has ended.
    std::int64_t spared_by_compaction(Revision at) {
        must(client.compact(at, patience));
        return at.value - must(client.hash(Revision{}, patience)).compact_revision.value;
    }

    const std::string rewrite = "del --from-key z/\nput z/a new\n";
    Cluster cluster{{}};
    Client& client = cluster.at(0).client();
};

TEST_F(RecreatedKeys, KeepTheirRevisionFromBeingCompacted) {
    EXPECT_EQ(spared_by_compaction(transact(rewrite)), 1) << "the newest revision";

    std::string new_keys;
    for (int i = 0; i < 40; ++i)
        new_keys += "put \"\\xff\\xff" + std::to_string(i) + "\" v\n";
    transact("put a v\n");
    const Revision hidden = transact(rewrite + new_keys);
    transact("put zz later\n");
    EXPECT_EQ(spared_by_compaction(hidden), 1) << "behind pages of new keys";

    const Revision superseded = transact(rewrite);
    transact(rewrite);
    EXPECT_EQ(spared_by_compaction(superseded), 1) << "they were deleted later";
    EXPECT_EQ(spared_by_compaction(transact("put zzz v\n")), 0) << "a key that is only new";
    EXPECT_EQ(must(client.get("z/a", patience)), "new");

    const std::string longest(40, 'b');
    EXPECT_EQ(spared_by_compaction(transact("del --from-key z\n")), 0) << "a deletion alone";
    transact("put a v\n");
    EXPECT_EQ(
        spared_by_compaction(transact("del --from-key " + longest + "\nput " + longest + " v\n")),
        1)
        << "other keys are its prefixes";
}

TEST_F(RecreatedKeys, InEveryRevisionPreventACompaction) {
    Revision last;
    for (int i = 0; i < 16; ++i)
        last = transact(rewrite);
    EXPECT_TRUE(std::holds_alternative<Refused>(client.compact(last, patience)));
    EXPECT_LE(must(client.hash(Revision{}, patience)).compact_revision.value, 0);
}

}  // namespace
}  // namespace quorate::etcd::test
