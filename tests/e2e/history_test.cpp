// `quorate history` on a running cluster and on a store alone, with the commands that it prints.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "adapters/backup/merger.hpp"
#include "adapters/clock/clock.hpp"
#include "tests/e2e/support/cluster.hpp"
#include "tests/support/seed.hpp"

namespace quorate::e2e {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

struct History : testing::Test {
    void start(int replicas, const Cluster::Words& settings = {}) {
        cluster.emplace(Cluster::Options{.replicas = replicas, .set = settings});
    }
    // Until an agent reports the first snapshot, `history` offers no restore.
    void start_with_defaults() {
        start(1);
        cluster->await("the local backup", [&] {
            return cluster->command({"status"}).out.contains("local backup: back to");
        });
    }
    void start_with_store(int replicas) {
        std::filesystem::create_directory(store);
        start(replicas, {"backup_store=" + store});
    }
    // On the store alone.
    Ran history(Cluster::Words words) const {
        words.insert(words.begin(),
                     {quorate_binary(), "history", "--from", store, "--dir", dir / "none"});
        return run(words);
    }
    void await_saved(Revision revision, const std::string& in) {
        cluster->await("revision " + std::to_string(revision.value) + " in the backup", [&] {
            const Ran ran = run({quorate_binary(), "history", "--from", in, "--dir", dir / "none",
                                 "--output", "json"});
            return ran.status == 0 &&
                   nlohmann::json::parse(ran.out)["end_revision"] >= revision.value;
        });
    }
    // Runs the command after `words` in the output of another one, as a shell would.
    static Ran run_printed(const Ran& printing, const std::string& words) {
        const std::size_t at = printing.out.find(words + ": quorate ");
        if (at == std::string::npos) throw std::runtime_error(printing.out + printing.err);
        const std::size_t begin = at + words.size() + std::string_view(": quorate").size();
        return run({"bash", "-c",
                    std::string(quorate_binary()) +
                        printing.out.substr(begin, printing.out.find('\n', begin) - begin)});
    }
    std::string value_of(const std::string& key) const {
        const auto answer = cluster->serving_client()->get(key, seconds(30));
        return std::get<std::optional<std::string>>(answer).value_or("absent");
    }

    const test::TempDir dir;
    const std::string store = dir / "store";
    std::optional<Cluster> cluster;
};

TEST_F(History, LeadsFromAWrongWriteToItsUndoingWithDefaultSettings) {
    start_with_defaults();
    cluster->put("/shop/prices", R"({"apple":3,"pear":4})");
    const Revision wrong = cluster->put("/shop/prices", R"({"apple":300,"pear":4})");
    const Ran listed = cluster->command({"history", "/shop/prices", "--since", "2d"});
    EXPECT_THAT(listed.out, ContainsRegex(std::to_string(wrong.value) + " +changed +22 B"));
    EXPECT_THAT(run_printed(listed, "To see the last change").out,
                HasSubstr("-  \"apple\": 3,\n+  \"apple\": 300,\n"));
    const Ran planned = run_printed(listed, "To take back revision " + std::to_string(wrong.value));
    EXPECT_THAT(run_printed(planned, "To compare them").out, HasSubstr("-  \"apple\": 300,\n"));
    EXPECT_EQ(run_printed(planned, "To restore them").status, 0);
    EXPECT_EQ(value_of("/shop/prices"), R"({"apple":3,"pear":4})");
}

TEST_F(History, LeadsToTheUndoingOfAnEarlierRevisionAlone) {
    start_with_defaults();
    std::vector<etcd::StoredKey> deleted;
    for (const char* key : {"/app/a", "/app/b", "/app/c", "/app/d"})
        deleted.push_back({.key = key, .value = "", .modified = cluster->put(key, "good")});
    const std::string wrong = std::to_string(cluster->put("/app/tmp", "good").value + 1);
    ASSERT_TRUE(std::get<bool>(cluster->serving_client()->compare_and_erase(deleted, seconds(30))));
    cluster->put("/app/b", "later");
    cluster->erase("/app/tmp");
    const Ran listed = cluster->command({"history", "--revision", wrong});
    cluster->put("/app/d", "between history and plan");
    cluster->erase("/app/d");
    const Ran planned = run_printed(listed, "To take back revision " + wrong);
    ASSERT_EQ(run_printed(planned, "To restore them").status, 0);
    const std::vector values{value_of("/app/a"), value_of("/app/b"), value_of("/app/c"),
                             value_of("/app/d"), value_of("/app/tmp")};
    EXPECT_THAT(values, testing::ElementsAre("good", "later", "good", "absent", "absent"));
}

TEST_F(History, LeadsToAPlanThatKeepsAWriteFromAfterTheListing) {
    start_with_defaults();
    cluster->put("/app/a", "good");
    const std::string wrong = std::to_string(cluster->put("/app/a", "wrong").value);
    const Ran listed = cluster->command({"history", "/app/a"});
    cluster->put("/app/a", "later");
    EXPECT_THAT(run_printed(listed, "To take back revision " + wrong).out,
                testing::AllOf(ContainsRegex("keep +/app/a"), HasSubstr("nothing to restore")));
}

TEST_F(History, PrintsTheValueOfASecretOnlyWhenAsked) {
    start(1, {"local_backup=off"});
    const std::string key = "/registry/secrets/prod/db";
    const std::string revision = std::to_string(cluster->put(key, "hunter2").value);
    for (const char* format : {"text", "json"})
        for (const char* option : {"--revision", "--diff"}) {
            const Ran ran =
                cluster->command({"history", key, option, revision, "--output", format});
            EXPECT_THAT(ran.out + ran.err, Not(HasSubstr("hunter2")));
            EXPECT_THAT(ran.err, HasSubstr("--show-secrets"));
        }
    EXPECT_EQ(cluster->command({"history", key, "--revision", revision, "--show-secrets"}).out,
              "hunter2\n");
}

// The snapshot's values are all out of date, so the restore writes a compacted snapshot.
TEST_F(History, OfManyChangesIsCompactedIntoDataThatEtcdServes) {
    start(1);
    const auto write_all = [&](char letter) {
        Revision last;
        for (int i = 0; i < 18; ++i)
            last = cluster->put("key" + std::to_string(i), std::string(1'000'000, letter));
        return last;
    };
    write_all('a');
    std::filesystem::create_directory(store);
    ASSERT_EQ(cluster->command({"backup", "enable", store}).status, 0);
    await_saved(Revision{1}, store);
    write_all('b');
    await_saved(write_all('c'), store);
    const Ran verified = cluster->command({"backup", "verify", store});
    EXPECT_EQ(verified.status, 0) << verified.err;
    const Ran planned = cluster->command({"restore", "plan"});
    cluster->put("key0", "later");
    const Ran restored = run_printed(planned, "To restore it");
    ASSERT_EQ(restored.status, 0) << restored.err;
    EXPECT_TRUE(value_of("key0") == std::string(1'000'000, 'c'));
}

TEST_F(History, AgreesWithEtcdThroughLeaderChangesARestoreAMergeAndAPrune) {
    start_with_store(3);
    std::mt19937 random{test::seed()};
    std::map<Revision, std::pair<std::string, std::string>> written;
    const auto write = [&] {
        for (auto count = 2 + random() % 3; count > 0; --count) {
            const std::string key = "key" + std::to_string(random() % 3);
            const std::string value = "\x1b\xff" + std::to_string(random());
            written[cluster->put(key, value)] = {key, value};
        }
        await_saved(written.rbegin()->first, store);
    };
    write();
    write();
    cluster->kill_etcd(cluster->leader());
    write();
    cluster->await_steady(3);
    const std::string target = std::to_string(std::next(written.begin())->first.value);
    const Ran restored =
        run_printed(cluster->command({"restore", "plan", "--revision", target}), "To restore it");
    ASSERT_EQ(restored.status, 0) << restored.err;
    write();

    const auto files = *store::open_store(store);
    const backup::Manifest first = backup::list_snapshots(*files)->snapshots.front();
    const backup::Protection protection{
        .signing_key = *pki::read_signing_key(cluster->layout().pki() / pki::signing_key_file)};
    backup::Merger merger([](const std::string&) {});
    const std::size_t before = backup::all_pieces_of(*files->objects(), first).size();
    for (const Span later : {hours(24), hours(25)})
        ASSERT_TRUE(merger.merge(*files, first.origin, protection, clock::wall() + later));
    EXPECT_LT(backup::all_pieces_of(*files->objects(), first).size(), before);

    const auto expect_known = [&](Revision from) {
        const auto listed = nlohmann::json::parse(history({"--prefix", "key", "-o", "json"}).out);
        std::set<std::int64_t> revisions;
        for (const auto& one : listed["writes"])
            revisions.insert(one["revision"].get<std::int64_t>());
        for (auto one = written.lower_bound(from); one != written.end(); ++one) {
            const auto& [key, value] = one->second;
            const std::string revision = std::to_string(one->first.value);
            EXPECT_TRUE(revisions.contains(one->first.value)) << revision;
            EXPECT_EQ(history({key, "--revision", revision, "--raw"}).out, value) << revision;
        }
    };
    expect_known({});
    EXPECT_THAT(history({"key0"}).out, HasSubstr("the cluster was restored"));
    ASSERT_EQ(cluster->command({"backup", "delete", store, first.name}).status, 0);
    expect_known(std::prev(written.end(), 2)->first);
}

}  // namespace
}  // namespace quorate::e2e
