// Backups of etcd-backup-restore, written here as it writes them, from a real etcd.
#include "adapters/revisions/import/deltas.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <nlohmann/json.hpp>

#include "adapters/base/base64.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/record.hpp"
#include "tests/contract/revisions/objects.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/process.hpp"

namespace quorate::revisions {
namespace {

using etcd::test::must;
using etcd::test::patience;
using Json = nlohmann::json;
namespace fs = std::filesystem;

struct Deltas : testing::Test {
    etcd::Client& client() { return cluster.at(0).client(); }

    void write(int changes) {
        for (int i = 0; i < changes; ++i) {
            const std::string key = "key" + std::to_string(i % 7);
            if (i % 5 == 4)
                must(client().erase(key, patience));
            else
                must(client().put(key, std::string(static_cast<std::size_t>(i), 'x'), patience));
        }
        must(client().put("the end", std::to_string(changes), patience));
    }
    Revision newest() { return client().status(patience).revision; }

    // `named`: the revision in its name, which may be older than the file.
    void full(Revision named, const std::string& ending = "") {
        const fs::path file = dir / "full.db";
        must(client().snapshot(file, patience));
        const std::string name =
            "Full-00000000-" + number(named) + "-" + std::to_string(++time) + ending;
        const std::string command = ending == ".gz" ? "gzip -c " : "cat ";
        const test::Ran ran =
            test::run({"sh", "-c", command + file.string() + " > " + (place / name).string()});
        ASSERT_EQ(ran.status, 0) << ran.err;
        fs::remove(file);
    }

    // `made_at`: Unix seconds; 0 means the present time. `change`: edits each event.
    void delta(
        Revision first, Revision last, int made_at = 0,
        const std::function<void(Json&)>& change_event = [](Json&) {}) {
        std::vector<etcd::Change> changes;
        while (changes.empty() || changes.back().revision < last)
            changes = must(client().changes(Revision{first.value - 1}, seconds(1)));
        Json events = Json::array();
        for (const etcd::Change& change : changes)
            if (change.revision <= last) {
                Json event = event_of(change);
                change_event(event);
                events.push_back({{"etcdEvent", event}});
            }
        const std::string text = events.dump();
        Sha256 hash;
        hash.add(text);
        ASSERT_TRUE(store::put(*store,
                               "Incr-" + number(first) + "-" + number(last) + "-" +
                                   std::to_string(made_at == 0 ? ++time : made_at),
                               text + hash.finish()));
    }

    void change_a_byte(const std::string& object) const {
        std::fstream file(place / object, std::ios::in | std::ios::out | std::ios::binary);
        file.seekp(40);
        file.put('#');
    }

    // The hash that etcd gave for this revision, and that of what is restored.
    void expect_restored(Revision revision) {
        const fs::path db = dir / "restored.db";
        const auto done = fetch_with_deltas(*store, db);
        ASSERT_TRUE(done) << done.error().what;
        EXPECT_EQ(done->revision, revision);
        const ContentHash live = must(client().hash(revision, patience));
        const auto log = read_log_hash(db);
        ASSERT_TRUE(log) << log.error().what;
        EXPECT_EQ(live.hash, log->hash(revision, live.compact_revision));
        fs::remove(db);
    }

    static std::string number(Revision revision) {
        std::string digits = std::to_string(revision.value);
        return digits.insert(0, 8 - digits.size(), '0');
    }
    // As Go writes it: without what is zero or empty.
    static Json event_of(const etcd::Change& change) {
        Json kv = {{"key", to_base64(change.key)}, {"mod_revision", change.revision.value}};
        disk::ProtoReader reader(change.record);
        for (disk::ProtoField field; reader.next(field);) {
            if (field.number == 2) kv["create_revision"] = field.value;
            if (field.number == 4) kv["version"] = field.value;
            if (field.number == 5) kv["value"] = to_base64(user_value(change.record));
            if (field.number == 6) kv["lease"] = field.value;
        }
        Json event = {{"kv", kv}};
        if (change.deletes) event["type"] = 1;
        return event;
    }

    etcd::test::Cluster cluster{{}};
    test::TempDir dir;
    fs::path place = [this] {
        fs::create_directories(dir / "v2");
        return dir / "v2";
    }();
    std::unique_ptr<store::ObjectStore> store = std::move(*store::open_store(place));
    int time = 1'700'000'000;
};

TEST_F(Deltas, GiveTheStoreOfTheirLastChange) {
    write(30);
    const Revision base = newest();
    full(Revision{base.value - 5}, ".gz");  // gardener/etcd-backup-restore#1044
    write(30);
    const Revision middle = newest();
    write(30);
    // gardener/etcd-backup-restore#1043: after a change of the leader two wrote the same.
    delta(Revision{base.value - 4}, middle);
    delta(Revision{middle.value - 10}, newest());
    expect_restored(newest());
}

TEST_F(Deltas, NeedConsentOnlyForLeasesOfUnknownTime) {
    const auto put = [&](const std::string& key, std::int64_t lease) {
        etcd::Change change;
        change.key = key;
        change.lease = lease;
        must(client().repeat({change}, patience));
    };
    write(1);
    must(client().grant(1, hours(2), patience));
    const Revision base = newest();
    full(base);
    for (const std::int64_t lease : {2, 3})
        must(client().grant(lease, hours(2), patience));
    put("/of-an-earlier-lease", 1);
    put("/registry/events/a", 2);
    put("/lock", 3);
    must(client().erase("/lock", patience));
    const Revision released = newest();
    delta(Revision{base.value + 1}, released);
    EXPECT_TRUE(fetch_with_deltas(*store, dir / "x.db")->losses.empty());
    put("/lock", 3);
    delta(Revision{released.value + 1}, newest());
    EXPECT_EQ(fetch_with_deltas(*store, dir / "y.db")->losses.at(0).kind, LossKind::lease_times);
}

TEST_F(Deltas, DoNotRecordWhetherUsersHaveChanged) {
    ASSERT_EQ(test::run({"etcdctl", "--endpoints", cluster.at(0).endpoint().client_url, "role",
                         "add", "reader"})
                  .status,
              0);
    write(1);
    const Revision base = newest();
    full(base);
    EXPECT_TRUE(fetch_with_deltas(*store, dir / "x.db")->losses.empty());
    write(1);
    delta(Revision{base.value + 1}, newest());
    EXPECT_EQ(fetch_with_deltas(*store, dir / "y.db")->losses.at(0).kind, LossKind::users);
}

TEST_F(Deltas, AreNotNeeded) {
    write(5);
    full(newest());
    expect_restored(newest());
}

TEST_F(Deltas, EndBeforeAGap) {
    write(5);
    const Revision base = newest();
    full(base);
    write(10);
    const Revision reached = newest();
    delta(Revision{base.value + 1}, reached);
    write(10);
    delta(Revision{reached.value + 2}, newest());
    expect_restored(reached);
    EXPECT_NE(fetch_with_deltas(*store, dir / "x.db")->note.find("missing"), std::string::npos);
}

// gardener/etcd-backup-restore#749: truncated full ones, almost daily.
TEST_F(Deltas, FollowAnOlderFullOneWhenTheNewestIsCutOff) {
    write(5);
    const Revision base = newest();
    full(base);
    write(10);
    delta(Revision{base.value + 1}, newest());
    full(newest());
    const auto objects = *store->objects();
    const auto cut = place / objects[1].name;
    ASSERT_TRUE(objects[1].name.starts_with("Full-"));
    fs::resize_file(cut, fs::file_size(cut) / 2);
    expect_restored(newest());
}

TEST_F(Deltas, EndBeforeOneThatIsDamaged) {
    write(5);
    const Revision base = newest();
    full(base);
    write(5);
    delta(Revision{base.value + 1}, newest());
    change_a_byte(store->objects()->back().name);
    expect_restored(base);
    EXPECT_NE(fetch_with_deltas(*store, dir / "x.db")->note.find("is damaged"), std::string::npos);
}

// A restore had taken the cluster back, and the files of the history that was given up are still
// there.
TEST_F(Deltas, OfAHistoryThatWasGivenUpAreLeftOut) {
    write(5);
    const Revision base = newest();
    full(base);
    write(5);
    delta(Revision{base.value + 1}, newest(), 1'600'000'000,
          [](Json& event) { event["kv"]["value"] = to_base64("given up"); });
    delta(Revision{base.value + 1}, newest());
    expect_restored(newest());
}

TEST_F(Deltas, WithAnEventThatLacksItsKeyAreDamaged) {
    write(5);
    const Revision base = newest();
    full(base);
    write(5);
    delta(Revision{base.value + 1}, newest(), 0, [](Json& event) { event.erase("kv"); });
    expect_restored(base);
}

TEST_F(Deltas, WithoutAFullOneThatCanBeUsedLeaveNoFile) {
    write(5);
    full(newest());
    change_a_byte(store->objects()->back().name);
    const auto done = fetch_with_deltas(*store, dir / "x.db");
    ASSERT_FALSE(done);
    EXPECT_NE(done.error().what.find("is damaged"), std::string::npos) << done.error().what;
    EXPECT_FALSE(fs::exists(dir / "x.db"));
}

}  // namespace
}  // namespace quorate::revisions
