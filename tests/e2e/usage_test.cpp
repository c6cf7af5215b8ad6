// `quorate usage` on real etcd.
#include <gtest/gtest.h>

#include <fstream>

#include "tests/e2e/support/cluster.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::e2e {
namespace {

using etcd::test::must;

struct UsageOfEtcd : testing::Test {
    Revision put(const std::string& key, std::size_t kilobytes) {
        return must(client.put(key, std::string(kilobytes * 1000, 'x'), deadline));
    }
    // The field of one row. Sizes are in whole kilobytes, which hides the overhead of a record.
    std::int64_t field(const std::string& row, const std::string& name,
                       std::vector<std::string> options = {}) {
        if (options.empty()) options = {"--endpoint", url};
        options.insert(options.begin(), {quorate_binary(), "usage", "--output", "json"});
        const Ran ran = run(options);
        if (ran.status != 0) throw std::runtime_error(ran.err);
        const auto json = nlohmann::json::parse(ran.out);
        for (const auto& one : json.at("prefixes"))
            if (one.at("name") == row)
                return one.at(name).get<std::int64_t>() / (name == "keys" ? 1 : 1000);
        throw std::runtime_error("no row " + row + " in " + ran.out);
    }

    const Span deadline = etcd::test::patience;
    etcd::test::Cluster bare{{}};
    etcd::Client& client = bare.at(0).client();
    const std::string url = bare.at(0).endpoint().client_url;
};

TEST_F(UsageOfEtcd, CountsOverwrittenAndDeletedValuesAsHistory) {
    put("/app/a", 10);
    put("/app/a", 3);
    put("/app/b", 20);
    must(client.erase("/app/b", deadline));
    EXPECT_EQ(field("/app/", "live_bytes"), 3);
    EXPECT_EQ(field("/app/", "history_bytes"), 30);
}

TEST_F(UsageOfEtcd, MeasuresGrowthFromTheLastCompaction) {
    put("/shrinks/a", 9);
    must(client.compact(put("/grows/a", 10), deadline));
    put("/grows/b", 4);
    must(client.erase("/shrinks/a", deadline));
    EXPECT_EQ(field("/grows/", "growth_bytes"), 4);
    EXPECT_EQ(field("/shrinks/", "growth_bytes"), -9);
}

TEST_F(UsageOfEtcd, CountsKubernetesObjectsByResource) {
    put("/registry/example.com/widgets/one/a", 1);
    put("/registry/example.com/widgets/two/a", 1);
    EXPECT_EQ(field("widgets.example.com", "keys"), 2);
}

TEST_F(UsageOfEtcd, CountsTheOnlyControlPlaneByResourceUnderAnyPrefix) {
    put("/kubernetes.io/pods/one/a", 1);
    put("/kubernetes.io/namespaces/kube-system", 1);
    EXPECT_EQ(field("pods", "keys"), 1);
}

TEST_F(UsageOfEtcd, GivesEachOfSeveralControlPlanesOneRow) {
    for (const std::string root : {"/registry/", "/all/t1/", "/all/t10/"}) {
        put(root + "pods/one/a", 1);
        put(root + "namespaces/kube-system", 1);
    }
    EXPECT_EQ(field("/all/t1/", "keys"), 2);
    EXPECT_EQ(field("/registry/", "keys"), 2);
}

TEST_F(UsageOfEtcd, SplitsAPrefixByTheNextPart) {
    put("/registry/pods/one/a", 1);
    put("/registry/pods/two/a", 1);
    EXPECT_EQ(
        field("/registry/pods/one/", "keys", {"--endpoint", url, "--prefix", "/registry/pods/"}),
        1);
}

TEST_F(UsageOfEtcd, CountsEachKeyOnceInASnapshotOfSeveralParts) {
    for (int i = 0; i < 21; ++i)
        put("/app/" + std::to_string(i % 7), 1000);
    must(client.snapshot(bare.dir() / "snapshot", deadline));
    EXPECT_EQ(field("/app/", "keys", {"--snapshot-file", bare.dir() / "snapshot"}), 7);
}

TEST(Usage, RefusesAnEmptySnapshot) {
    const TempDir dir;
    std::ofstream(dir / "empty").close();
    EXPECT_EQ(run({quorate_binary(), "usage", "--snapshot-file", dir / "empty"}).status, 7);
}

TEST(Usage, ReadsAClusterOfQuorate) {
    Cluster cluster({.replicas = 1, .set = {}});
    cluster.put("/app/a", "value");
    const Ran ran = cluster.command({"usage"});
    EXPECT_NE(ran.out.find("\n/app/ "), std::string::npos) << ran.out << ran.err;
}

}  // namespace
}  // namespace quorate::e2e
