// No replica has a usable volume. `status` leads to a plan that ranks what is left, and the cluster
// begins again with the chosen source.
#include <gmock/gmock.h>

#include <csignal>
#include <map>

#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/wal.hpp"
#include "tests/contract/disk/files.hpp"
#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

using Json = nlohmann::json;
using Words = Cluster::Words;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

struct Salvage : testing::Test {
    void SetUp() override {
        if (etcd_release() == nullptr)
            GTEST_SKIP() << "this etcd is not built here: tools/etcd-versions builds it";
    }
    void TearDown() override {
        if (cluster && HasFailure()) ADD_FAILURE() << "at the end:" << cluster->picture();
    }

    void form(int count = 3) {
        for (int i = 0; i < count; ++i)
            replicas.push_back(i);
        cluster.emplace(Cluster::Options{.replicas = count, .set = {"snapshot_count=20"}});
    }

    // Each value fills about a sixteenth of a disk block. Returns the store's revision. The wait
    // for the databases writes one more key, which is not counted in `written`.
    Revision write(int count) {
        for (; count > 0; --count)
            cluster->put(key(written++), std::string(200, 'v'));
        for (const int replica : replicas)
            cluster->await_committed(replica, key(written - 1));
        return cluster->client(cluster->leader())->status(seconds(10)).revision;
    }
    static std::string key(int number) { return "key-" + std::to_string(number); }
    int keys_served() const {
        const auto keys = cluster->serving_client()->keys("key-", seconds(30));
        return static_cast<int>(std::get<std::vector<std::string>>(keys).size());
    }

    Ran etcdctl(const std::string& words) const {
        return run({"sh", "-c",
                    ". '" + cluster->layout().client_env().string() +
                        "' && ETCDCTL_API=3 etcdctl " + words});
    }

    std::string new_store() const {
        fs::create_directory(dir / "store");
        return "file://" + (dir / "store").string();
    }

    fs::path db(int replica) const { return disk::db_of(cluster->disk(replica)); }
    fs::path segment(int replica) const { return disk::segments_of(cluster->disk(replica)).back(); }
    fs::path former_db(int replica) const { return dir / ("db-" + std::to_string(replica)); }
    void keep_databases() {
        for (const int replica : replicas) {
            const auto pids = cluster->suspend({replica});
            disk::write_bytes(former_db(replica), disk::bytes_of(db(replica)));
            for (const pid_t pid : pids)
                ::kill(pid, SIGCONT);
        }
    }
    void turn_back_database(int replica) const {
        disk::write_bytes(db(replica), disk::bytes_of(former_db(replica)));
    }
    // The block that has this key.
    void spoil_block(int replica, int number, char filling) const {
        const std::size_t at = disk::bytes_of(segment(replica)).find(key(number));
        ASSERT_NE(at, std::string::npos);
        disk::overwrite(segment(replica), at / 4096 * 4096, std::string(4096, filling));
    }
    void lose_log(int replica) const { fs::remove_all(disk::wal_of(cluster->disk(replica))); }

    // Returns the status as text, once every replica has given its cause and there is a plan.
    std::string after_power_cut(const std::function<void(int replica)>& damage) {
        cluster->while_dead(replicas, [&] { std::ranges::for_each(replicas, damage); });
        cluster->await("the cluster to park", [&] {
            const Json status = cluster->status();
            if (!status.is_object() || status["problems"].size() <= replicas.size()) return false;
            return std::ranges::all_of(status["problems"], [](const Json& one) {
                return one["topic"] == "unusable" || one["topic"] == "quorum" ||
                       one["topic"] == "parked";
            });
        });
        return cluster->command({"status"}).out;
    }

    Ran recover(Words words) const {
        words.insert(words.begin(), "recover");
        return cluster->command(words);
    }
    Json plan(Words words = {}) const {
        words.insert(words.begin(), {"plan", "--output", "json"});
        const Ran ran = recover(words);
        const Json made = Json::parse(ran.out, nullptr, false);
        if (!made.contains("sources") || made["sources"].empty())
            throw std::runtime_error("no plan: " + ran.out + ran.err);
        return made;
    }
    static Json source_named(const Json& made, const std::string& name) {
        for (const Json& source : made["sources"])
            if (source["name"] == name) return source;
        throw std::runtime_error("no source " + name + " in " + made.dump());
    }
    static std::string last_line(const std::string& text) {
        const std::size_t begin = text.rfind('\n', text.size() - 2) + 1;
        return text.substr(text.find_first_not_of(' ', begin), std::string::npos);
    }
    // Types the command that the plan ends with.
    void salvage(Words words = {}) const {
        words.insert(words.begin(), "plan");
        const Ran planned = recover(words);
        ASSERT_EQ(planned.status, 0) << planned.out << planned.err;
        const Ran applied = type(last_line(planned.out));
        ASSERT_EQ(applied.status, 0) << planned.out << applied.out << applied.err;
    }

    TempDir dir;
    std::optional<Cluster> cluster;
    std::vector<int> replicas;
    int written = 0;
};
struct LongSalvage : Salvage {};

TEST_F(Salvage, DatabasesOlderThanTheirSnapshotsAreCompletedFromTheLogs) {
    form();
    // The databases then have users too, which must not replace the newer ones of the logs.
    ASSERT_EQ(etcdctl("role add early").status, 0);
    write(5);
    keep_databases();
    for (const char* words :
         {"user add root:secret", "user grant-role root root", "role add reader",
          "role grant-permission reader read key-1", "user add 'quorate client' --no-password",
          "user grant-role 'quorate client' root", "auth enable"})
        ASSERT_EQ(etcdctl(words).status, 0) << words;
    ASSERT_TRUE(
        std::holds_alternative<Done>(cluster->client(0)->grant(0xabc, hours(1), seconds(10))));
    ASSERT_EQ(etcdctl("put leased value --lease abc").status, 0);
    const Revision last = write(45);

    EXPECT_THAT(after_power_cut([&](int replica) { turn_back_database(replica); }),
                HasSubstr("can be salvaged; run: quorate recover plan"));
    const std::string log = disk::bytes_of(segment(0));
    const Json made = plan();
    EXPECT_EQ(made["sources"][0]["revision"], last.value) << made;
    EXPECT_EQ(made["sources"][0]["missing_entries"], 0) << made;
    EXPECT_EQ(source_named(made, "replica-1/db")["keys"], 5 + 1);
    ASSERT_EQ(recover({"apply", "--approve", made["plan_id"]}).status, 0);

    EXPECT_EQ(keys_served(), written);
    EXPECT_GT(cluster->put("after", "the salvage"), last);
    EXPECT_THAT(etcdctl("--dial-timeout 1m --user root:secret role get reader").out,
                HasSubstr("key-1"));
    EXPECT_NE(etcdctl("--user root:wrong get key-1").status, 0);
    EXPECT_THAT(etcdctl("lease timetolive abc --keys").out, HasSubstr("leased"));
    for (const int replica : replicas) {
        const fs::path kept =
            cluster->volume(replica) / "set-aside" / cluster->set_aside(replica).back() / "member";
        EXPECT_TRUE(disk::bytes_of(kept / "snap/db") == disk::bytes_of(former_db(replica)));
        if (replica == 0) {
            EXPECT_TRUE(disk::bytes_of(kept / "wal" / segment(0).filename()) == log);
        }
    }
    EXPECT_THAT(recover({"apply", "--approve", made["plan_id"]}).out,
                HasSubstr("carried out already"));
}

TEST_F(LongSalvage, BadBlocksBeforeTheDatabasesLoseNothingAndASecondSalvageWorksToo) {
    form();
    for (const std::uint64_t epoch : {2U, 3U}) {
        const int first = written;
        write(150);
        keep_databases();
        write(3);
        after_power_cut([&](int replica) {
            turn_back_database(replica);
            spoil_block(replica, first + 30 + 40 * replica, replica == 0 ? '\0' : '\xa5');
        });
        EXPECT_THAT(plan().dump(), Not(HasSubstr("replaced-by-restore")));
        ASSERT_NO_FATAL_FAILURE(salvage());
        EXPECT_EQ(keys_served(), written);
        EXPECT_EQ(cluster->record().epoch, Epoch{epoch});
    }
}

TEST_F(LongSalvage, WithBadBlocksAfterTheDatabasesTheLogThatGoesFurthestWinsAndTheLossIsNamed) {
    form();
    write(5);
    keep_databases();
    const Revision last = write(150);
    after_power_cut([&](int replica) {
        turn_back_database(replica);
        spoil_block(replica, replica == 1 ? 110 : 50, '\xa5');
    });
    const Json made = plan();
    const Json& best = made["sources"][0];
    EXPECT_EQ(best["name"], "replica-1/db+log") << made;
    EXPECT_GE(best["missing_entries"], last.value - best["revision"].get<std::int64_t>());
    EXPECT_THAT(made["losses"][0].get<std::string>(), HasSubstr("log went on for up to"));
    ASSERT_NO_FATAL_FAILURE(salvage());
    EXPECT_EQ(best["keys"], keys_served() + 1);
    EXPECT_GT(keys_served(), 90);
}

TEST_F(LongSalvage, EachKindOfRemainsIsRankedAndAnotherCanBeChosen) {
    form();
    write(5);
    keep_databases();
    write(70);
    after_power_cut([&](int replica) {
        const fs::path received = db(replica).parent_path() / "0000000000000009.snap.db";
        if (replica == 0) disk::cut(db(0), 4096);
        if (replica == 1) fs::copy_file(former_db(1), received);
        if (replica == 1) fs::remove(db(1));
        if (replica == 2) turn_back_database(2);
        if (replica != 2) return;
        const fs::path kept = cluster->volume(2) / "set-aside/20260101T000000Z-damaged";
        fs::create_directories(kept / "member/snap");
        fs::copy_file(former_db(2), kept / "member/snap/db");
        lose_log(2);
    });
    const Json made = plan();
    EXPECT_EQ(source_named(made, "replica-0/log")["keys"], written + 2);
    EXPECT_EQ(source_named(made, "replica-1/0000000000000009.snap.db+log")["keys"], written + 2);
    EXPECT_EQ(source_named(made, "replica-2/20260101T000000Z-damaged/db")["keys"], 5 + 1);
    EXPECT_THAT(made["left_out"].dump(), HasSubstr("replica-0/db: the db is damaged"));
    EXPECT_EQ(recover({"plan", "--use", "replica-7/db"}).status, 2);
    ASSERT_NO_FATAL_FAILURE(salvage({"--use", "replica-2/db"}));
    EXPECT_EQ(keys_served(), 5);
}

TEST_F(LongSalvage, TheBackupWinsOnlyWhenItGoesFurther) {
    form(1);
    const std::string store = new_store();
    write(5);
    keep_databases();
    write(10);
    ASSERT_EQ(cluster->command({"backup", "create", store}).status, 0);
    write(60);
    after_power_cut([&](int replica) { turn_back_database(replica); });
    const Json before = plan({"--backup", store});
    EXPECT_EQ(before["chosen"], "replica-0/db+log");
    EXPECT_EQ(source_named(before, "backup")["revisions_behind"], 60 + 1);

    lose_log(0);
    EXPECT_EQ(recover({"apply", "--approve", before["plan_id"], "--backup", store}).status, 5);
    EXPECT_EQ(plan({"--backup", store})["chosen"], "backup");
    EXPECT_EQ(plan({"--backup", store + "-elsewhere"})["plan_id"], nullptr);
    ASSERT_NO_FATAL_FAILURE(salvage({"--backup", store}));
    EXPECT_EQ(keys_served(), 15);
}

TEST_F(LongSalvage, TheClustersOwnBackupIsRankedWithoutAnOption) {
    form(1);
    write(5);
    keep_databases();
    const std::string store = new_store();
    ASSERT_EQ(cluster->command({"backup", "enable", store}).status, 0);
    const Revision last = write(10);
    cluster->await("the backup of the last write", [&] {
        return run({quorate_binary(), "backup", "get", store, "--revision",
                    std::to_string(last.value), "--to", dir / "got.db"})
                   .status == 0;
    });
    after_power_cut([&](int replica) {
        turn_back_database(replica);
        lose_log(replica);
    });
    EXPECT_EQ(plan()["chosen"], "backup");
    ASSERT_NO_FATAL_FAILURE(salvage());
    EXPECT_EQ(keys_served(), written);
}

TEST_F(LongSalvage, GoesOnWhenItsCommandIsKilled) {
    form();
    write(30);
    after_power_cut([&](int replica) { lose_log(replica); });
    const std::string token = plan()["plan_id"];
    Process apply({quorate_binary(), "recover", "apply", "--approve", token, "--dir",
                   cluster->layout().home()},
                  dir / "apply.log");
    cluster->await("the request", [&] { return cluster->record().operation.has_value(); });
    apply.kill();
    cluster->await_steady(3);
    EXPECT_EQ(keys_served(), written);
}

TEST_F(LongSalvage, CausesThatCanBeMendedComeFirstAndWithholdTheToken) {
    form();
    write(30);
    const auto ids = cluster->member_ids(3);
    const auto moved = [&](int replica) {
        return replica == 0   ? cluster->volume(0) / "identity"
               : replica == 1 ? disk::wal_of(cluster->disk(1))
                              : cluster->volume(2) / "etcd/member";
    };
    const std::string status = after_power_cut([&](int replica) {
        fs::rename(moved(replica), former_db(replica));
        if (replica == 1) fs::create_symlink(moved(1), moved(1));  // cannot be read, also by root
    });
    EXPECT_THAT(status, HasSubstr("first check that the volume is mounted (server 2); put the "
                                  "file named identity back"));
    EXPECT_THAT(last_line(status), HasSubstr("fix this error"));
    const Ran planned = recover({"plan"});
    EXPECT_EQ(planned.status, 5);
    EXPECT_THAT(planned.out, StartsWith("Look at this first"));
    EXPECT_THAT(planned.out, HasSubstr("server 1: its volume was not read"));
    EXPECT_THAT(planned.out, EndsWith("--use replica-0/db\n"));
    EXPECT_THAT(planned.out, Not(HasSubstr("--approve")));

    cluster->while_dead(replicas, [&] {
        fs::remove(moved(1));
        for (const int replica : replicas)
            fs::rename(former_db(replica), moved(replica));
    });
    cluster->await_steady(3);
    EXPECT_EQ(cluster->member_ids(3), ids);
    EXPECT_EQ(keys_served(), written);
}

// Up to the upload; from there on it is a restore (tests/kube/backup_test.cpp).
TEST_F(LongSalvage, ThePluginReadsEachPodAndUploadsTheBestSource) {
    form();
    write(5);
    keep_databases();
    write(70);
    after_power_cut([&](int replica) {
        turn_back_database(replica);
        if (replica != 1) lose_log(replica);
    });
    const fs::path home = cluster->layout().home();
    disk::write_bytes(dir / "kubectl", "#!/bin/sh\nexec python3 " QUORATE_E2E_SUPPORT
                                       "/kubectl_on_one_machine.py '" +
                                           quorate_binary() + "' '" + home.string() + "' \"$@\"\n");
    fs::permissions(dir / "kubectl", fs::perms::owner_all);
    fs::create_symlink(quorate_binary(), dir / "kubectl-quorate");
    const auto plugin = [&](Words words) {
        words.insert(words.begin(), {dir / "kubectl-quorate", "recover"});
        words.insert(words.end(), {"--kubectl", dir / "kubectl"});
        return run(words);
    };

    disk::write_bytes(home / "no-pod-1", "");
    const Ran without = plugin({"plan"});
    EXPECT_EQ(without.status, 5);
    EXPECT_THAT(without.out, HasSubstr("pod db-1: its volume was not read")) << without.err;
    fs::remove(home / "no-pod-1");

    const Ran planned = plugin({"plan"});
    const std::string token = plan()["plan_id"];
    ASSERT_THAT(planned.out,
                EndsWith("from replica-1/db+log:\n  kubectl quorate recover apply db --approve " +
                         token + "\n"))
        << planned.err;
    const Ran applied = plugin({"apply", "--approve", token});
    ASSERT_TRUE(fs::exists(home / "received")) << applied.out << applied.err;
    fs::rename(home / "received", dir / "received");
    EXPECT_EQ(source_named(plan({"--backup", dir / "received"}), "backup")["keys"], written + 2);
}

}  // namespace
}  // namespace quorate::e2e
