// etcd refuses writes because its database is full. Agents make room while it serves reads, and
// report when only a person can free space (S13).
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <stdexcept>

#include "adapters/http/client.hpp"
#include "tests/e2e/support/control_plane.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

struct Space : Lifecycle {
    static constexpr std::size_t value_bytes = 1U << 20;

    Cluster::Options small_quota() {
        return {.replicas = 3,
                .set = {"etcd_arguments=--quota-backend-bytes=16777216", "heartbeat_period=1s",
                        "compaction=off"}};
    }
    std::uint64_t mib_of(int ordinal, Bytes MemberStatus::*size) {
        return (cluster().client(ordinal)->status(seconds(5)).*size).value >> 20;
    }
    void await_files_below(std::uint64_t mib) {
        for (int i = 0; i < 3; ++i)
            cluster().await("a smaller file", [&] {
                const MemberStatus status = cluster().client(i)->status(seconds(5));
                return status.serves && status.db_size < Bytes{mib << 20};
            });
    }
    bool status_says(const std::string& text) {
        return cluster().command({"status"}).out.find(text) != std::string::npos;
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

TEST_F(Space, AFullDatabaseGetsRoomWhileAMemberStaysAway) {
    Cluster::Options options = small_quota();
    options.set.emplace_back("unresponsive_after=1h");
    form(options);
    const std::vector<pid_t> suspended = cluster().suspend({2});
    const auto client = cluster().client(0);
    cluster().put("a leader is elected", "");
    fill([](int) { return "the same"; });
    cluster().await("a write", [&] {
        return std::holds_alternative<Revision>(client->put("room", "", seconds(5)));
    });
    for (const pid_t pid : suspended)
        ::kill(pid, SIGCONT);
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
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

// The client waits for each compaction, so that a slow agent does not fail the test.
TEST_F(Space, HistoryIsCompactedBeforeItFillsTheQuota) {
    form({.set = {"quota=32MiB"}});
    for (int i = 0; i < 3 * 32 * 4; ++i) {
        cluster().put("the same", std::string(value_bytes / 4, 'x'));
        if (i % 8 != 0) continue;
        cluster().await("a compaction", [&] {
            return mib_of(cluster().leader(), &MemberStatus::db_size_in_use) < 26;
        });
    }
    EXPECT_FALSE(alarm_stands());
    EXPECT_TRUE(status_says("compacted by Quorate"));
}

struct Forecast : Space {
    double live_mib() {
        const std::string page =
            http::get({Cluster::host(0), cluster().ports().pages, "/metrics"}, seconds(30)).value();
        const std::size_t line = page.find("\nquorate_live_data_bytes");
        return std::stod(page.substr(page.find(' ', line))) / (1 << 20);
    }
    void grow(const std::string& prefix) {
        for (int mib = 2; mib <= 8; mib += 2) {
            for (const int number : {mib, mib + 1})
                cluster().put(prefix + key(number), std::string(value_bytes, 'x'));
            cluster().await("a measurement", [&] { return live_mib() >= mib; });
        }
    }
};

TEST_F(Forecast, NamesThePrefixThatGrows) {
    form({.replicas = 1, .set = {"quota=32MiB", "compaction=off"}});
    grow("");
    cluster().await("a forecast", [&] { return status_says("the newest keys are in wanted/"); });
}

TEST_F(Forecast, NamesTheControlPlaneThatGrows) {
    form({.replicas = 1, .set = {"quota=32MiB", "compaction=off"}});
    cluster().put("/all/t1/namespaces/kube-system", "");
    grow("/all/t1/");
    cluster().await("a forecast", [&] { return status_says("the newest keys are in /all/t1/ "); });
}

TEST_F(Space, AQuotaThatDoesNotFitTheDiskIsRefused) {
    form({.replicas = 1, .set = {}});
    const Ran ran = cluster().command({"set", "quota=1000000GiB"});
    EXPECT_EQ(ran.status, 2);
    EXPECT_NE(ran.err.find("does not fit the disk"), std::string::npos) << ran.err;
}

TEST_F(Space, AKubernetesClusterIsLeftToItsApiServer) {
    form({.replicas = 1, .set = {}});
    cluster().put("/registry/namespaces/kube-system", "");
    cluster().await("its name in the status",
                    [&] { return status_says("compacted by kube-apiserver"); });
}

TEST_F(Space, EachMemberIsDefragmentedAfterKeysWereDeleted) {
    // etcd 3.4 cannot defragment before it serves.
    const std::string release = etcd_release()->version < Version{3, 5, 0} ? "3.5" : "";
    form({.set = {"quota=64MiB", "defragment_after=2s"}, .etcd = release});
    const auto ids = cluster().member_ids(3);
    for (int i = 0; i < 20; ++i)
        cluster().put(key(i), std::string(value_bytes, 'x'));
    for (int i = 0; i < 20; ++i)
        cluster().erase(key(i));
    const Revision last = cluster().put("after", "");
    cluster().await("the compaction", [&] {
        return !std::holds_alternative<Unknown>(
            cluster().serving_client()->compact(last, seconds(10)));
    });
    await_files_below(10);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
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

TEST_F(LongSpace, NoWriteIsRefusedWhileAnApiServerDoesNotCompact) {
    if (ControlPlane::programs().empty())
        GTEST_SKIP() << "no Kubernetes is built here: tools/kube-versions builds one";
    form({.set = {"quota=64MiB"}});
    const test::TempDir dir;
    ControlPlane control_plane(dir.path());
    control_plane.start_api_server(cluster(), {"--etcd-compaction-interval=0"});
    cluster().await("its name in the status",
                    [&] { return status_says("compacted by kube-apiserver"); });
    // Twice the quota. The pace is that of the writer: ten of its puts for each MiB.
    for (int i = 0; i < 128; ++i) {
        const auto put =
            cluster().serving_client()->put("one", std::string(value_bytes, 'x'), seconds(10));
        const auto* refused = std::get_if<Refused>(&put);
        ASSERT_FALSE(refused != nullptr && refused->refusal == Refusal::no_space) << i;
        ASSERT_TRUE(writer().goes_on(10));
    }
    EXPECT_EQ(control_plane.kubectl({"create", "namespace", "shop"}).status, 0);
}

// A watch cache that fills itself again ends all its watches, and their informers list again.
TEST_F(LongSpace, AnApiServerListsNothingAgainWhileTheMembersAreDefragmented) {
    if (ControlPlane::programs().empty()) GTEST_SKIP() << "no Kubernetes: run tools/kube-versions";
    form({.set = {"quota=64MiB", "defragment_after=2s"}});
    const test::TempDir dir;
    ControlPlane control_plane(dir.path());
    control_plane.start_api_server(cluster(), {"--etcd-compaction-interval=20s"});
    control_plane.start_controllers();
    const auto lists = [&] {
        std::istringstream metrics(control_plane.kubectl({"get", "--raw", "/metrics"}).out);
        int sum = 0;
        for (std::string line; std::getline(metrics, line);)
            if (line.starts_with("apiserver_watch_cache_initializations_total"))
                sum += std::stoi(line.substr(line.rfind(' ')));
        return sum;
    };
    const int at_start = lists();
    ASSERT_GT(at_start, 0);
    std::ofstream(dir / "value") << std::string(1'000'000, 'x');
    for (int i = 0; i < 20; ++i)
        control_plane.kubectl(
            {"create", "configmap", "c" + std::to_string(i), "--from-file", dir / "value"});
    ASSERT_GE(mib_of(cluster().leader(), &MemberStatus::db_size), 18U);
    ASSERT_EQ(control_plane.kubectl({"delete", "configmaps", "--all"}).status, 0);
    await_files_below(15);
    cluster().await_steady(3);
    ASSERT_EQ(control_plane.kubectl({"create", "deployment", "web", "--image=none"}).status, 0);
    control_plane.await_pods(1);
    EXPECT_EQ(lists(), at_start);
}

TEST_F(Space, ACheckOfAHealthyClusterFindsOnlyThatItHasNoBackup) {
    form({.replicas = 1, .set = {}});
    const auto checks = [&] {
        std::string names;
        const auto json =
            nlohmann::json::parse(cluster().command({"check", "--output", "json"}).out);
        for (const auto& finding : json.at("findings"))
            if (finding.at("check") != "sync") names += finding.at("check").get<std::string>();
        return names;
    };
    EXPECT_EQ(checks(), "backup");
    const test::TempDir store;
    ASSERT_EQ(cluster().command({"backup", "enable", "file://" + store.path().string()}).status, 0);
    cluster().await("a check without findings", [&] { return checks().empty(); });
}

}  // namespace
}  // namespace quorate::e2e
