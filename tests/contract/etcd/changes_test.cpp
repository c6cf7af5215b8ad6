// A reader of changes gets past revisions that are slow to arrive, or learns that it cannot.
#include <gtest/gtest.h>

#include <thread>

#include "tests/support/etcd.hpp"

namespace quorate::etcd::test {
namespace {

struct ChangesAfter : testing::Test {
    // Together they exceed one message of gRPC.
    void put_large_keys() {
        for (int i = 0; i < 50; ++i)
            must(client.put("/large/" + std::to_string(i) + std::string(1'400'000, 'k'), "",
                            patience));
    }
    // On a slow machine the watch may not even begin in that time.
    Answer<NextChanges> read_after(Revision known, Span during = seconds(1)) {
        auto answer = client.changes_after(known, during);
        const bool is_final = !std::holds_alternative<Unknown>(answer) || during > patience;
        return is_final ? answer : read_after(known, during * 2);
    }
    Revision newest() { return client.status(patience).revision; }

    Cluster cluster{{}};
    Client& client = cluster.at(0).client();
};

TEST_F(ChangesAfter, InBatchesComeOnceAndInOrderWhileAClientWrites) {
    const Revision known = must(client.put("key", "", patience));
    std::jthread writing([&](const std::stop_token& stop) {
        while (!stop.stop_requested())
            must(client.put("key", "", patience));
    });
    const NextChanges next = must(client.changes_after(known, seconds(1), milliseconds(50)));
    ASSERT_GT(next.changes.back().revision, next.newest);
    for (std::size_t i = 0; i < next.changes.size(); ++i)
        ASSERT_EQ(next.changes[i].revision.value, known.value + static_cast<std::int64_t>(i));
}

// etcd serves a watch of the past every 100 ms, so most of these reads are too short.
TEST_F(ChangesAfter, AreNeverEmptyWhileTheMemberIsAhead) {
    const Revision known = must(client.put("a", "", patience));
    const Revision next = must(client.put("b", "", patience));
    for (int i = 0; i < 5; ++i) {
        const std::vector<Change> changes = must(read_after(known, milliseconds(10))).changes;
        ASSERT_FALSE(changes.empty());
        EXPECT_EQ(changes.back().revision, next);
    }
}

TEST_F(ChangesAfter, ComeInPartsWhenTheyExceedOneMessage) {
    Revision known = newest();
    put_large_keys();
    while (known < newest()) {
        const Revision before = known;
        for (const Change& change : must(read_after(known)).changes) {
            ASSERT_LE(change.revision.value, known.value + 1);
            known = change.revision;
        }
        ASSERT_GT(known, before);
    }
}

TEST_F(ChangesAfter, NeedASnapshotToGetPastARevisionThatIsTooLarge) {
    put_large_keys();
    const Revision known = newest();
    ASSERT_EQ(quorate::test::run({"etcdctl", "--endpoints", cluster.at(0).endpoint().client_url,
                                  "--command-timeout", "3m", "del", "--prefix", "/large/"})
                  .status,
              0);
    const auto answer = read_after(known);
    ASSERT_TRUE(std::holds_alternative<Refused>(answer));
    EXPECT_EQ(std::get<Refused>(answer).refusal, Refusal::compacted);

    const Revision snapshot = newest();
    EXPECT_TRUE(must(read_after(snapshot)).changes.empty());
    must(client.put("later", "", patience));
    EXPECT_EQ(must(read_after(snapshot)).changes.at(0).key, "later");
}

}  // namespace
}  // namespace quorate::etcd::test
