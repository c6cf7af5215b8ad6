// The right backup comes back: with wrong clocks, new machines, copies and strangers in one store,
// a restore serves the wanted cluster's newest state or stops, and a prune leaves that state alone.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/pki/signing_key.hpp"
#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct RightBackup : testing::Test {
    using Words = Cluster::Words;

    RightBackup() { fs::create_directory(store); }

    static void put_keys(Cluster& into, int from, int to) {
        for (int i = from; i < to; ++i)
            into.put("key" + std::to_string(i), "value");
    }
    std::size_t keys() const {
        return std::get<Words>(cluster.serving_client()->keys("", seconds(30))).size();
    }

    // Returns its manifest.
    nlohmann::json snapshot(const Cluster& of, Words more = {}) const {
        more.insert(more.begin(), {"backup", "create", store, "--output", "json"});
        const Ran made = of.command(more);
        EXPECT_EQ(made.status, 0) << made.err;
        return nlohmann::json::parse(made.out, nullptr, false);
    }
    void snapshot_by_a_clock_ahead(std::int64_t by_seconds) const {
        std::ofstream(dir / "shift", std::ios::binary)
            .write(reinterpret_cast<const char*>(&by_seconds), sizeof by_seconds);
        const Ran made = run({"env", "LD_PRELOAD=" QUORATE_SHIFTED_CLOCK,
                              "QUORATE_SHIFTED_BY=" + (dir / "shift").string(), quorate_binary(),
                              "backup", "create", store, "--dir", cluster.layout().home()});
        ASSERT_EQ(made.status, 0) << made.err;
    }
    Ran plan(Words more = {}) const {
        more.insert(more.begin(), {"restore", "plan", store, "--output", "json"});
        return cluster.command(more);
    }
    nlohmann::json planned(const Words& more = {}) const {
        const Ran ran = plan(more);
        EXPECT_EQ(ran.status, 0) << ran.err;
        return nlohmann::json::parse(ran.out, nullptr, false);
    }
    void restore(const Words& more = {}) {
        const Ran done =
            cluster.command({"restore", "apply", "--approve", planned(more)["plan_id"]});
        ASSERT_EQ(done.status, 0) << done.err;
    }

    // Nothing is left but the store.
    void lose_machine() {
        cluster.stop_all();
        for (const auto& entry : fs::directory_iterator(cluster.layout().home()))
            fs::remove_all(entry.path());
    }
    void up(const Words& more) {
        cluster.start(more);
        cluster.await_steady(1);
    }
    // For a start that is to be refused, which happens before any port is taken.
    Ran refused_up(Words more) const {
        more.insert(more.begin(), {"up", "--detach", "--replicas", "1", "--port-base",
                                   std::to_string(cluster.ports().client)});
        const Ran ran = cluster.command(more);
        EXPECT_EQ(ran.status, 2) << ran.out << ran.err;
        EXPECT_EQ(std::ranges::count(ran.err, '\n'), 1) << ran.err;
        EXPECT_FALSE(fs::exists(cluster.layout().cluster())) << "nothing was changed";
        return ran;
    }
    Ran etcdctl(const std::string& words) const {
        return run(
            {"sh", "-c",
             ". " + cluster.layout().client_env().string() + " && ETCDCTL_API=3 etcdctl " + words});
    }
    void await_backup() {
        const std::int64_t now = clock::wall().us;
        cluster.await("the backup", [&] {
            const nlohmann::json status = cluster.status();
            return status.is_object() && status["backup"].is_object() &&
                   status["backup"].value("stored_until_us", std::int64_t{0}) > now;
        });
    }

    // What a forger without the cluster's key can write: a stranger's data under its name.
    void forge(nlohmann::json claimed, std::int64_t revision) const {
        const nlohmann::json stranger = [&] {
            Cluster other(one_replica());
            other.put("evil", "value");
            return snapshot(other);
        }();
        const fs::path file = store / backup::manifest_object(stranger["name"]);
        backup::Manifest forged = *backup::parse_manifest(text_of(file), "");
        forged.origin = backup::parse_manifest(claimed.dump(), "")->origin;
        forged.content.revision = Revision{revision};
        forged.signer.clear();
        std::ofstream(file) << backup::to_json(forged);
    }
    std::string public_key() const {
        return *pki::public_signing_key(cluster.layout().pki() / pki::signing_key_file);
    }

    static bool has(const std::string& text, const std::string& part) {
        return text.find(part) != std::string::npos;
    }
    static Cluster::Options one_replica() { return {.replicas = 1, .set = {}}; }

    const TempDir dir;
    const fs::path store = dir / "store";
    Cluster cluster{one_replica()};
};
struct LongRightBackup : RightBackup {};

TEST_F(RightBackup, IsNotTheOneWithTheLatestDate) {
    put_keys(cluster, 0, 3);
    snapshot_by_a_clock_ahead(9 * 3600);
    for (const int count : {8, 13}) {
        put_keys(cluster, 0, count);
        snapshot(cluster, {"--keep", "last=1"});
    }
    EXPECT_EQ(planned()["keys"], 13);
}

TEST_F(RightBackup, OutlivesADeletionOfMostKeysAndEachOtherDeletionIsPrinted) {
    put_keys(cluster, 0, 6);
    const std::string full = snapshot(cluster)["name"];
    for (int i = 1; i < 6; ++i)
        cluster.erase("key" + std::to_string(i));
    snapshot(cluster, {"--keep", "last=1"});
    const std::string between = snapshot(cluster, {"--keep", "last=1"})["name"];
    const Ran last = cluster.command({"backup", "create", store, "--keep", "last=1"});
    EXPECT_TRUE(has(last.err, "deleted snapshot " + between)) << last.err;
    EXPECT_EQ(planned({"--snapshot", full})["keys"], 6);
}

// The old command on a new machine, and then the step that it prints; and all of it once more.
TEST_F(RightBackup, ComesBackOnANewMachineByThePrintedStep) {
    lose_machine();
    up({"--backup", store});
    for (const char* words :
         {"role add reader", "user add alice:secret", "user grant-role alice reader",
          "user add root:secret", "user grant-role root root", "user add 'quorate client:secret'",
          "user grant-role 'quorate client' root", "auth enable"})
        ASSERT_EQ(etcdctl(words).status, 0) << words;
    for (const int count : {5, 9}) {
        put_keys(cluster, 0, count);
        await_backup();
        lose_machine();
        const Ran stopped = refused_up({"--backup", store});
        EXPECT_TRUE(has(stopped.err, std::to_string(count) + " keys")) << stopped.err;
        ASSERT_TRUE(has(stopped.err, "add --from " + store.string())) << stopped.err;
        up({"--backup", store, "--from", store});
        EXPECT_EQ(keys(), count);
        EXPECT_TRUE(has(etcdctl("user get alice").out, "reader"));
        // The dial includes the login, and etcdctl allows it two seconds by default.
        const Ran denied = etcdctl("--dial-timeout 1m --user alice:secret get key0");
        EXPECT_TRUE(has(denied.err, "permission denied")) << denied.err;
    }
}

TEST_F(RightBackup, IsNotThatOfAnEmptyClusterBesideIt) {
    put_keys(cluster, 0, 5);
    const std::string lineage = snapshot(cluster)["cluster"];
    lose_machine();
    up({});
    snapshot(cluster);
    const Ran stopped = plan();
    EXPECT_EQ(stopped.status, 2);
    ASSERT_TRUE(has(stopped.err, "--cluster " + lineage.substr(0, 8))) << stopped.err;
    EXPECT_EQ(planned({"--cluster", lineage.substr(0, 8)})["keys"], 5);
}

TEST_F(RightBackup, IsNotThatOfACopy) {
    put_keys(cluster, 0, 5);
    snapshot(cluster);
    {
        Cluster copy(one_replica());
        const Ran shown = copy.command({"restore", "plan", store, "--output", "json"});
        ASSERT_EQ(shown.status, 0) << shown.err;
        const std::string token = nlohmann::json::parse(shown.out)["plan_id"];
        ASSERT_EQ(copy.command({"restore", "apply", "--approve", token}).status, 0);
        put_keys(cluster, 5, 25);
        snapshot(cluster);
        snapshot(copy);
    }
    const std::string name = snapshot(cluster)["cluster_name"];
    lose_machine();
    const Ran stopped = refused_up({"--from", store});
    EXPECT_TRUE(has(stopped.err, name + " (25 keys")) << stopped.err;
    up({"--from", store, "--cluster", name});
    EXPECT_EQ(keys(), 25U);
}

TEST_F(RightBackup, IsFoundInTheTimelineBeforeARestore) {
    put_keys(cluster, 0, 2);
    const nlohmann::json first = snapshot(cluster);
    put_keys(cluster, 2, 7);
    const Instant then{snapshot(cluster)["taken_at_us"].get<std::int64_t>() + 1000};
    restore({"--snapshot", first["name"]});
    const nlohmann::json after = snapshot(cluster);
    EXPECT_EQ(after["parents"][0]["timeline"], first["timeline"]);
    EXPECT_EQ(after["parents"][0]["revision"], first["revision"]);
    EXPECT_EQ(planned()["keys"], 2);
    // The same instant in another time zone.
    const std::string local =
        utc_text(then + hours(2)).substr(0, 19) + utc_stamp_ms(then).substr(15, 4) + "+02:00";
    EXPECT_EQ(planned({"--at", local})["keys"], 7);
    EXPECT_EQ(plan({"--at", "1970-01-01T00:00:00Z"}).status, 2) << "zero is not the newest";

    // Without a store it is the cluster's own, and a duration counts back from now.
    ASSERT_EQ(cluster.command({"backup", "enable", store}).status, 0);
    const auto day_ten_days_ago = [] { return utc_text(clock::wall() - hours(240)).substr(0, 10); };
    const std::string day = day_ten_days_ago();
    const std::string refusal = cluster.command({"restore", "plan", "--at", "10d ago"}).err;
    EXPECT_NE(refusal.find(store), std::string::npos) << refusal;
    EXPECT_TRUE(refusal.find(day) != refusal.npos || day != day_ten_days_ago()) << refusal;
}

TEST_F(RightBackup, OfANewClusterCanBeAnyMomentAndSaysWhatItLeavesOut) {
    lose_machine();
    up({"--backup", store});
    await_backup();
    put_keys(cluster, 0, 4);
    cluster.erase("key0");
    await_backup();
    const std::string first = names_in(store)->front().substr(0, 32);
    const Ran alone = plan({"--snapshot", first});
    EXPECT_TRUE(has(alone.err, "the 5 changes after this snapshot are left out")) << alone.err;
    lose_machine();
    up({"--from", store, "--before-delete", "key0"});
    EXPECT_EQ(keys(), 4U);
}

TEST_F(RightBackup, IsNotAnOlderOneWithoutConsentWhenTheNewestIsDamaged) {
    put_keys(cluster, 0, 3);
    snapshot(cluster);
    put_keys(cluster, 3, 6);
    const std::string newest = snapshot(cluster)["name"];
    const fs::path data = store / (newest + ".db.zst");
    const fs::path manifest = store / (newest + ".json");
    const std::function<void()> damages[] = {[&] { std::fstream(data).seekp(100) << "damaged"; },
                                             [&] { fs::remove(data); },
                                             [&] { fs::resize_file(manifest, 20); }};
    for (const auto& damage : damages) {
        damage();
        EXPECT_EQ(plan().status, 5);
        EXPECT_EQ(planned({"--accept-loss", "later-changes"})["keys"], 3);
    }
}

TEST_F(RightBackup, IsNotThatOfTheTimelineBeforeWhenTheNewestOneCannotBeRead) {
    snapshot(cluster);
    restore();
    const std::string newest = snapshot(cluster)["name"];
    fs::resize_file(store / (newest + ".json"), 20);
    const Ran stopped = plan();
    EXPECT_EQ(stopped.status, 2);
    EXPECT_TRUE(has(stopped.err, "its timeline has no whole snapshot")) << stopped.err;
}

TEST_F(RightBackup, IsNotOneThatAStrangerAdded) {
    put_keys(cluster, 0, 3);
    forge(snapshot(cluster), 99);
    snapshot(cluster, {"--keep", "last=1"});
    const Ran stopped = plan();
    EXPECT_EQ(stopped.status, 2);
    EXPECT_TRUE(has(stopped.err, "NOT SIGNED")) << stopped.err;
    EXPECT_EQ(planned({"--signed-by", public_key()})["keys"], 3);
}

TEST_F(LongRightBackup, OutlastsALockOutWithoutTheThiefsSnapshots) {
    ASSERT_EQ(cluster.command({"backup", "enable", store, "--keep", "last=1"}).status, 0);
    put_keys(cluster, 0, 2);
    const nlohmann::json before = snapshot(cluster);
    put_keys(cluster, 2, 3);
    await_backup();
    const auto stolen = pki::read_signing_key(cluster.layout().pki() / pki::signing_key_file);
    const Ran locked = cluster.command({"lock-out", "--secrets"});
    ASSERT_EQ(locked.status, 0) << locked.err;
    await_backup();

    // The thief signs a copy of a snapshot as a later state.
    backup::Manifest forged = *backup::parse_manifest(before.dump(), "");
    forged.name = utc_stamp_ms(clock::wall()) + "-r900";
    forged.content.revision = Revision{900};
    const std::string copy = snapshot(cluster)["name"];
    const auto data = backup::parse_manifest(text_of(store / backup::manifest_object(copy)), "");
    fs::copy(store / (copy + ".db.zst"), store / (forged.name + ".db.zst"));
    forged.size = data->size;
    forged.sha256 = data->sha256;
    ASSERT_TRUE(backup::sign(forged, *stolen));
    std::ofstream(store / backup::manifest_object(forged.name)) << backup::to_json(forged);

    EXPECT_EQ(planned()["keys"], 3);
    EXPECT_EQ(planned({"--revision", std::to_string(before["revision"].get<int>())})["keys"], 2);
    EXPECT_TRUE(has(plan({"--snapshot", forged.name}).err, "may be a forgery"));
    EXPECT_TRUE(has(cluster.command({"backup", "list"}).err, forged.name + ": is signed by a key"));
    EXPECT_EQ(cluster.command({"backup", "verify"}).status, 0);
    lose_machine();
    EXPECT_TRUE(has(refused_up({"--from", store, "--signed-by", stolen->public_key}).err,
                    "has replaced the key"));
    up({"--from", store, "--signed-by", data->signer});
    EXPECT_EQ(keys(), 3U);
}

TEST_F(RightBackup, IsTheOneThatWasPlanned) {
    put_keys(cluster, 0, 3);
    const std::string name = snapshot(cluster)["name"];
    const std::string token = planned()["plan_id"];
    cluster.put("evil", "value");
    const std::string other = snapshot(cluster)["name"];
    const fs::path file = store / backup::manifest_object(name);
    backup::Manifest forged = *backup::parse_manifest(text_of(file), "");
    const auto source = backup::parse_manifest(text_of(store / (other + ".json")), "");
    forged.sha256 = source->sha256;
    forged.size = source->size;
    forged.db_size = source->db_size;
    forged.signer.clear();
    std::ofstream(file) << backup::to_json(forged);
    fs::rename(store / (other + ".db.zst"), store / (name + ".db.zst"));
    const Ran applied = cluster.command({"restore", "apply", "--approve", token});
    EXPECT_EQ(applied.status, 7);
    EXPECT_TRUE(has(applied.err, "has changed since the restore was planned")) << applied.err;
}

TEST_F(RightBackup, NeverBecomesPlainByOmission) {
    const std::string identity = dir / "key.txt";
    ASSERT_EQ(run({"age-keygen", "-o", identity}).status, 0);
    std::string key = run({"age-keygen", "-y", identity}).out;
    key.pop_back();
    snapshot(cluster, {"--encrypt-to", key});
    cluster.put("later", "value");
    EXPECT_EQ(cluster.command({"backup", "create", store}).status, 2);
    snapshot(cluster, {"--encrypt-to", "none"});
    const Ran stopped = plan({"--identity", identity});
    EXPECT_TRUE(has(stopped.err, "is not encrypted")) << stopped.err;
}

// The machine is reset to an image of itself, and goes on from there.
TEST_F(RightBackup, IsLeftToAPersonAfterTheMachineWentBack) {
    put_keys(cluster, 0, 2);
    cluster.stop_all();
    ASSERT_EQ(run({"cp", "-a", cluster.layout().home(), dir / "image"}).status, 0);
    up({});
    put_keys(cluster, 2, 9);
    snapshot(cluster);
    lose_machine();
    ASSERT_EQ(run({"cp", "-aT", dir / "image", cluster.layout().home()}).status, 0);
    up({});
    const std::string later = snapshot(cluster, {"--keep", "last=1"})["name"];
    const Ran stopped = plan();
    EXPECT_EQ(stopped.status, 2);
    EXPECT_TRUE(has(stopped.err, "9 keys") && has(stopped.err, "--snapshot " + later))
        << stopped.err;
}

// Two volumes are lost. The learners get the ancestry with the data.
TEST_F(LongRightBackup, NamesTheTimelineThatARebuildLeft) {
    Cluster three({.replicas = 3, .set = {}});
    const Revision last = three.put("key", "value");
    const nlohmann::json before = snapshot(three);
    three.await("the write on replica 0",
                [&] { return three.client(0)->status(seconds(10)).revision >= last; });
    three.while_dead({1, 2}, [&] {
        for (const int lost : {1, 2})
            fs::remove_all(three.volume(lost));
    });
    Ran shown;
    three.await("a plan", [&] {
        shown = three.command({"recover", "plan", "--output", "json"});
        return shown.status == 0;
    });
    const std::string token = nlohmann::json::parse(shown.out)["plan_id"];
    ASSERT_EQ(three.command({"recover", "apply", "--approve", token}).status, 0);
    three.await("the next epoch", [&] { return three.record().epoch == Epoch{2}; });
    three.await_steady(3);
    three.stop_all();
    const Ran made = run({quorate_binary(), "backup", "create", store, "--data", three.volume(2),
                          "--etcd", three.etcd(), "--output", "json"});
    ASSERT_EQ(made.status, 0) << made.err;
    const nlohmann::json parent = nlohmann::json::parse(made.out)["parents"][0];
    EXPECT_EQ(parent["timeline"], before["timeline"]);
    EXPECT_EQ(parent["revision"], last.value);
    EXPECT_EQ(parent["signer"], before["signer"]);
}

}  // namespace
}  // namespace quorate::e2e
