// etcd refuses writes because its database is full. Agents make room while it serves reads, and
// report when only a person can free space (S13).
#include <gtest/gtest.h>

#include <stdexcept>

#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

struct Space : Lifecycle {
    static constexpr std::size_t value_bytes = 1U << 20;

    Cluster::Options small_quota() {
        return {.replicas = 3,
                .policy = "parallel",
                .set = {"etcd_arguments=--quota-backend-bytes=16777216", "heartbeat_period=1s"}};
    }
    bool alarm_stands() {
        const auto alarms = cluster().serving_client()->alarms(seconds(5));
        const auto* listed = std::get_if<std::vector<etcd::Alarm>>(&alarms);
        return listed != nullptr && !listed->empty();
    }
    // Writes until etcd raises its alarm, at most 40 MiB. Returns the first number that failed.
    int fill(const std::function<std::string(int)>& key_of, int from = 0) {
        const auto client = cluster().serving_client();
        for (int i = from; i < from + 40; ++i) {
            const auto put = client->put(key_of(i), std::string(value_bytes, 'x'), seconds(10));
            const auto* refused = std::get_if<Refused>(&put);
            if (refused != nullptr && refused->refusal == Refusal::no_space) return i;
        }
        throw std::runtime_error("etcd took it all");
    }
    // How much is needed when etcd first refuses depends on its pages. The space that a
    // defragmentation frees is filled again.
    nlohmann::json fill_until_parked() {
        written = fill(key);
        nlohmann::json parked;
        cluster().await("a park", [&] {
            const nlohmann::json now = cluster().status();
            if (now.is_object() && now.contains("parked")) parked = now["parked"];
            if (parked.is_null() && !alarm_stands()) written = fill(key, written);
            return !parked.is_null();
        });
        return parked;
    }
    static std::string key(int i) { return "wanted/" + std::to_string(i); }

    int written = 0;
};

TEST_F(Space, ADatabaseFullOfOldRevisionsGetsRoomAgain) {
    form(small_quota());
    const auto ids = cluster().member_ids(3);
    fill([](int) { return "the same"; });
    cluster().await("an end of the alarm", [&] { return !alarm_stands(); });
    EXPECT_TRUE(writer().goes_on());
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
}

TEST_F(Space, ADatabaseFullOfWhatIsWantedParksUntilKeysAreDeleted) {
    form(small_quota());
    const nlohmann::json parked = fill_until_parked();
    EXPECT_NE(parked["reason"].get<std::string>().find("full"), std::string::npos) << parked;
    EXPECT_NE(parked["next_step"].get<std::string>().find("delete"), std::string::npos) << parked;
    EXPECT_TRUE(alarm_stands());
    const auto client = cluster().serving_client();
    Revision last;
    for (int i = 0; i < written; ++i)
        if (const auto gone = client->erase(key(i), seconds(10));
            const auto* revision = std::get_if<Revision>(&gone))
            last = *revision;
    EXPECT_TRUE(std::holds_alternative<Done>(client->compact(last, seconds(10))));
    cluster().await("an end of the alarm", [&] { return !alarm_stands(); });
    EXPECT_TRUE(writer().goes_on());
    cluster().await_steady(3);
}

using LongSpace = Space;

TEST_F(LongSpace, AFullDatabaseTakesWritesAgainWithTheQuotaThatIsAdvised) {
    form(small_quota());
    EXPECT_NE(fill_until_parked().dump().find("quorate set quota=32MiB"), std::string::npos);
    EXPECT_EQ(cluster().command({"set", "quota=2MiB"}).status, 2) << "less than the data";
    const Ran raised = cluster().command({"set", "quota=32MiB"});
    EXPECT_EQ(raised.status, 0) << raised.out << raised.err;
    EXPECT_TRUE(writer().goes_on());
}

}  // namespace
}  // namespace quorate::e2e
