// A snapshot and the changes after it are the store itself, at every revision between: etcd's own
// hash is the judge. QUORATE_ETCD names another release.
#include "adapters/backup/tail.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>
#include <random>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/read_back.hpp"
#include "adapters/backup/spool.hpp"
#include "adapters/backup/tail_writer.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/object_store/packing.hpp"
#include "adapters/revisions/compact.hpp"
#include "adapters/revisions/content.hpp"
#include "tests/contract/revisions/objects.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::backup {
namespace {

using etcd::test::must;
using etcd::test::patience;
namespace fs = std::filesystem;

struct Tail : testing::Test {
    etcd::Client& client() { return cluster.at(0).client(); }

    // Puts, puts of large values, and deletions, some of them of keys that are not there.
    void write(int changes) {
        for (int i = 0; i < changes; ++i) {
            const std::string key = "key" + std::to_string(random() % 40);
            if (random() % 4 == 0)
                must(client().erase(key, patience));
            else
                must(client().put(key, std::string(random() % 9000, 'x') + std::to_string(i),
                                  patience));
        }
        client().put("the end", "", patience);
    }

    NewSnapshot new_snapshot() {
        auto taken = take_snapshot(client(), {Lineage{"0c6e"}, Epoch{1}, "a", "3"}, *store,
                                   dir.path() / "work");
        if (!taken) throw std::runtime_error(taken.error().what);
        return std::move(*taken);
    }
    Manifest snapshot() { return new_snapshot().manifest; }

    // Every change that `tail` lacks.
    std::vector<etcd::Change> next(const TailWriter& tail) {
        const Revision newest = client().status(patience).revision;
        std::vector<etcd::Change> all;
        while (all.empty() || all.back().revision < newest)
            all = must(client().changes(tail.reached(), seconds(1)));
        return all;
    }

    // Reads until the newest revision, and writes it in pieces of about this many changes.
    void follow(const Manifest& from, std::size_t piece) {
        const Revision newest = client().status(patience).revision;
        std::vector<etcd::Change> all;
        while (all.empty() || all.back().revision < newest)
            all = must(client().changes(from.content.revision, seconds(1)));
        std::erase_if(all, [&](const auto& one) { return one.revision <= from.content.revision; });
        for (auto begin = all.begin(); begin != all.end();) {
            auto end = begin;
            while (end != all.end() && (end < begin + static_cast<std::ptrdiff_t>(piece) ||
                                        end->revision == (end - 1)->revision))
                ++end;
            const auto written = write_piece(*store, from, {begin, end}, {}, now, {});
            ASSERT_TRUE(written) << written.error().what;
            now = now + seconds(1);
            begin = end;
        }
    }

    Result<Point> find(const Moment& moment) {
        return find_point(*store, *list_snapshots(*store), moment, {});
    }
    // The hash that etcd gave for this revision, and that of what is restored.
    void expect_equal(Revision revision) {
        const auto point = find({.revision = revision});
        ASSERT_TRUE(point) << point.error().what;
        const fs::path db = dir / "restored.db";
        const auto got = fetch_point(*store, *point, db, {});
        ASSERT_TRUE(got) << got.error().what;
        const ContentHash live = must(client().hash(revision, patience));
        const auto log = revisions::read_log_hash(db);
        ASSERT_TRUE(log) << log.error().what;
        EXPECT_EQ(live.hash, log->hash(revision, live.compact_revision))
            << "at revision " << revision.value;
        EXPECT_EQ(revision, revisions::read_content(db)->revision);
    }

    etcd::test::Cluster cluster{{}};
    test::TempDir dir;
    fs::path place = [this] {
        fs::create_directories(dir / "work");
        fs::create_directories(dir / "store");
        return dir / "store";
    }();
    std::unique_ptr<store::ObjectStore> store = std::move(*store::open_store(place));
    Instant now{1'790'000'000'000'000};
    std::mt19937 random{7};
};

struct ReadingBack : Tail {
    // A signed snapshot and one piece after it.
    void SetUp() override {
        const Protection protection{.signing_key = *pki::new_signing_key()};
        request = {Lineage{"0c6e"}, Epoch{1}, protection.signing_key.public_key};
        tail.emplace(*take_snapshot(client(), {request.lineage, request.epoch, "a", "3"}, *store,
                                    dir / "work", protection),
                     protection);
        write(3);
        ASSERT_TRUE(tail->take(client(), next(*tail)));
        ASSERT_TRUE(tail->write(*store));
    }
    void flip_a_byte_of(const std::string& suffix) {
        for (const auto& file : fs::directory_iterator(place))
            if (file.path().string().ends_with(suffix)) {
                std::string bytes = test::text_of(file);
                bytes[bytes.size() / 2] ^= 1;
                std::ofstream(file.path()) << bytes;
            }
    }

    ReadBackRequest request;
    std::optional<TailWriter> tail;
};

TEST_F(ReadingBack, FindsOnlyTheStateOfThisEpochAndKey) {
    EXPECT_EQ(read_back(*store, request)->revision, tail->written());
    EXPECT_EQ(read_back(*store, {request.lineage, Epoch{2}})->snapshot, "");
    EXPECT_EQ(read_back(*store, {request.lineage, request.epoch, "another key"})->snapshot, "");
}

TEST_F(ReadingBack, RefusesADamagedSnapshot) {
    flip_a_byte_of(".db.zst");
    EXPECT_FALSE(read_back(*store, request));
}

TEST_F(ReadingBack, TakesAnEmptiedSnapshotForDamageAndNotForAnEmptyStore) {
    fs::resize_file(place / (tail->snapshot().name + ".db.zst"), 0);
    EXPECT_FALSE(read_back(*store, request));
}

TEST_F(ReadingBack, RefusesChangesWithAHole) {
    write(3);
    ASSERT_TRUE(tail->take(client(), next(*tail)));
    ASSERT_TRUE(tail->write(*store));
    ASSERT_TRUE(store->remove(pieces_of(*store->objects(), tail->snapshot()).front().object));
    EXPECT_FALSE(read_back(*store, request));
}

TEST_F(ReadingBack, RefusesADamagedPieceThatItHasNotReadBefore) {
    const auto verified = read_back(*store, request);
    flip_a_byte_of(".tail.zst");
    EXPECT_FALSE(read_back(*store, request));
    request.before = *verified;
    EXPECT_TRUE(read_back(*store, request));
}

TEST_F(Tail, IsTheStoreAtEveryRevision) {
    write(150);
    const Manifest first = snapshot();
    write(400);
    follow(first, 30);
    const std::int64_t base = first.content.revision.value;
    const std::int64_t newest = client().status(patience).revision.value;
    for (const std::int64_t revision : {base, base + 1, (base + newest) / 2, newest - 1, newest})
        expect_equal(Revision{revision});
    EXPECT_EQ(newest, find({})->revision.value);
    EXPECT_FALSE(find({.revision = Revision{newest + 1}}));
    expect_equal(Revision{base - 1});
}

TEST_F(Tail, IsProvenByEtcdsOwnHashWhateverWasCompacted) {
    write(60);
    TailWriter tail(new_snapshot(), {});
    for (const int kept : {1000, 30, 5, 0}) {
        write(60);
        ASSERT_TRUE(tail.take(client(), next(tail)));
        ASSERT_TRUE(tail.write(*store));
        const auto equal = tail.prove(client());
        ASSERT_TRUE(equal) << equal.error().what;
        EXPECT_TRUE(*equal);
        const Revision compacted{tail.reached().value - kept};
        if (compacted.value > 0) must(client().compact(compacted, patience));
    }
    EXPECT_EQ(tail.reached(), find({})->revision);
    write(20);
    std::vector<etcd::Change> changes = next(tail);
    changes[changes.size() / 2].record.back() ^= 1;
    ASSERT_TRUE(tail.take(client(), changes));
    EXPECT_FALSE(tail.prove(client())) << "one changed bit";
}

TEST_F(Tail, AndItsSnapshotAreProvenWhileNothingFollowsACompaction) {
    write(60);
    must(client().compact(client().status(patience).revision, patience));
    NewSnapshot taken = new_snapshot();
    EXPECT_TRUE(taken.manifest.proof);
    TailWriter tail(std::move(taken), {});
    const auto equal = tail.prove(client());
    ASSERT_TRUE(equal) << equal.error().what;
    EXPECT_TRUE(*equal);
}

// A restore reads the snapshot and the changes one after the other.
TEST_F(Tail, IsCompactedWithItsSnapshotAsIfTheyWereOneFile) {
    write(100);
    const Manifest first = snapshot();
    write(300);
    follow(first, 50);
    const auto compacted = [&](const fs::path& changes) {
        const fs::path fetched = dir / "fetched.db";
        const fs::path db = dir / "compacted.db";
        EXPECT_TRUE(fetch_point(*store, *find({}), fetched, {}, changes));
        EXPECT_EQ(fs::exists(changes),
                  revisions::read_content(fetched)->revision == first.content.revision);
        revisions::Compaction compaction({fetched, Revision{}, 1000, changes});
        EXPECT_TRUE(compaction.write_without_keys(db));
        EXPECT_EQ(revisions::read_content(db)->records, 0);
        EXPECT_TRUE(compaction.add_keys(db));
        const revisions::Content content = *revisions::read_content(db);
        EXPECT_EQ(content.revision.value, find({})->revision.value + 1000);
        EXPECT_GT(content.keys, 0);
        EXPECT_EQ(content.keys, content.records);
        std::map<std::string, std::string> records;
        EXPECT_TRUE(disk::walk_db(db, [&](const disk::DbRecord& record) {
            records[std::string(record.bucket) + std::string(record.key)] = record.value;
        }));
        return records;
    };
    EXPECT_EQ(compacted({}), compacted(dir / "changes.db"));
}

TEST_F(Tail, MayFollowAnEmptyStore) {
    TailWriter tail(new_snapshot(), {});
    write(5);
    ASSERT_TRUE(tail.take(client(), next(tail)));
    ASSERT_TRUE(tail.write(*store));
    expect_equal(tail.reached());
}

TEST_F(Tail, FindsAMomentByItsTimeAndByADeletion) {
    write(5);
    const Manifest first = snapshot();
    const Revision deleted = must(client().erase("the end", patience));
    write(50);
    now = first.taken_at + seconds(10);
    follow(first, 1);
    EXPECT_EQ(deleted.value - 1, find({.deleted_key = "the end"})->revision.value);
    EXPECT_FALSE(find({.deleted_key = "never there"}));
    EXPECT_EQ(first.content.revision, find({.time = first.taken_at + seconds(9)})->revision);
    EXPECT_EQ(deleted, find({.time = first.taken_at + seconds(10)})->revision);
    EXPECT_FALSE(find({.time = first.taken_at - seconds(1)}));
}

TEST_F(Tail, FindsADeletionThatHappenedWhileNoBackupRan) {
    must(client().put("short", "value", patience));
    const Manifest first = snapshot();
    must(client().put("long", "value", patience));
    follow(first, 10);
    const Revision last = client().status(patience).revision;
    must(client().erase("short", patience));
    must(client().erase("long", patience));
    must(client().put("long", "again", patience));
    must(client().erase("long", patience));
    must(client().compact(must(client().put("later", "write", patience)), patience));
    const Manifest second = snapshot();
    write(5);
    follow(second, 10);
    for (const char* key : {"short", "long"}) {
        const auto found = find({.deleted_key = key});
        ASSERT_TRUE(found) << found.error().what;
        EXPECT_EQ(found->revision, last) << key;
        EXPECT_EQ(found->snapshot.name, first.name) << key;
    }
    EXPECT_FALSE(find({.deleted_key = "the end"})) << "it still exists";
}

// A Kubernetes object as the API server stores it: an envelope with the metadata alone.
std::string stored_object(bool is_terminating) {
    const auto field = [](char tag, const std::string& bytes) {
        return std::string{tag, static_cast<char>(bytes.size())} + bytes;
    };
    const std::string timestamp = is_terminating ? field('\x4A', "\x08\x01") : "";
    return std::string("k8s\0", 4) + field('\x12', field('\x0A', field('\x2A', "uid") + timestamp));
}

TEST_F(Tail, FindsTheStateBeforeADeletionTimestampWasSet) {
    const std::map<std::string, std::pair<std::string, std::string>> objects = {
        {"/registry/namespaces/prod", {stored_object(false), stored_object(true)}},
        {"/registry/example.com/widgets/prod/a",
         {R"({"metadata":{"deletionTimestamp":null}})",
          R"({"metadata":{"deletionTimestamp":"2026-12-22T14:03:00Z"}})"}}};
    for (const auto& [key, values] : objects)
        must(client().put(key, values.first, patience));
    const Manifest first = snapshot();
    std::map<std::string, Revision> marked;
    for (const auto& [key, values] : objects)
        marked[key] = must(client().put(key, values.second, patience));
    follow(first, 10);
    const Manifest second = snapshot();
    for (const auto& [key, values] : objects) {
        must(client().put(key, values.second, patience));
        must(client().erase(key, patience));
    }
    follow(second, 10);
    for (const auto& [key, revision] : marked)
        EXPECT_EQ(find({.deleted_key = key})->revision.value, revision.value - 1) << key;
}

TEST_F(Tail, DoesNotGuessWhenTheDeletionOfAnEncryptedNamespaceBegan) {
    const std::string key = "/registry/namespaces/prod";
    must(client().put(key, "k8s:enc:aescbc:v1:key1:active", patience));
    const Manifest first = snapshot();
    must(client().put(key, "k8s:enc:aescbc:v1:key1:terminating", patience));
    must(client().erase(key, patience));
    follow(first, 10);
    const auto found = find({.deleted_key = key});
    ASSERT_FALSE(found);
    EXPECT_NE(found.error().what.find("encrypted at rest"), std::string::npos);
}

TEST_F(Tail, TakesANameAsAPrefixOnlyIfNoKeyHasIt) {
    for (const char* key : {"/app/a", "/app/ab", "/app/b"})
        must(client().put(key, "value", patience));
    const Manifest first = snapshot();
    const Revision began = must(client().erase("/app/ab", patience));
    snapshot();  // beside the continuous backup, which goes on
    write(3);
    must(client().erase("/app/b", patience));
    follow(first, 10);
    for (const char* prefix : {"/app/", "/app"})
        EXPECT_EQ(find({.deleted_key = prefix})->revision.value, began.value - 1) << prefix;
    EXPECT_FALSE(find({.deleted_key = "/app/a"})) << "it still exists";
}

TEST_F(Tail, FindsTheDeletionUnderANameThatIsAlsoAKeyIfItsKindIsGiven) {
    for (const char* key : {"/app", "/app/a", "/registry/namespaces/prod", "/registry/pods/prod/a"})
        must(client().put(key, "value", patience));
    const Manifest first = snapshot();
    const Revision of_key = must(client().erase("/app/a", patience));
    const Revision of_pod = must(client().erase("/registry/pods/prod/a", patience));
    follow(first, 10);
    using Kind = KeySelection::Kind;
    EXPECT_EQ(find({.deleted_key = "/app", .deleted_kind = Kind::prefix})->revision.value,
              of_key.value - 1);
    EXPECT_EQ(find({.deleted_key = "prod", .deleted_kind = Kind::kube_namespace})->revision.value,
              of_pod.value - 1);
}

TEST_F(Tail, EndsBeforeAPieceThatIsMissing) {
    write(5);
    const Manifest first = snapshot();
    write(50);
    follow(first, 10);
    const auto pieces = pieces_of(*store->objects(), first);
    ASSERT_GT(pieces.size(), 3U);
    ASSERT_TRUE(store->remove(pieces[2].object));
    EXPECT_EQ(pieces[1].last, find({})->revision);
    expect_equal(pieces[1].last);
    const auto beyond = find({.revision = pieces[3].last});
    ASSERT_FALSE(beyond);
    EXPECT_NE(std::string::npos, beyond.error().what.find(std::to_string(pieces[1].last.value)));
    EXPECT_NE(std::string::npos, find({})->note.find("missing"));
    ASSERT_TRUE(delete_snapshot(*store, *store->objects(), first.name));
    EXPECT_TRUE(store->objects()->empty()) << "its pieces go with a snapshot";
}

// A snapshot of a schedule beside a backup that goes on.
TEST_F(Tail, TheNewestIsTheOneThatReachesFurthest) {
    write(5);
    const Manifest first = snapshot();
    write(5);
    const Manifest beside = snapshot();
    write(5);
    const Revision newest = client().status(patience).revision;
    now = first.taken_at + seconds(10);
    follow(first, 100);
    EXPECT_EQ(newest, find({})->revision);
    EXPECT_EQ(newest, find({.time = now})->revision);
    EXPECT_EQ(beside.content.revision, find({.time = first.taken_at + seconds(9)})->revision);
}

// gardener/etcd-backup-restore#1045: a replay let the lease end a second time, and lost a write.
TEST_F(Tail, HasAKeyThatEndedWithItsLeaseOnce) {
    const auto etcdctl = [&](std::vector<std::string> words) {
        words.insert(words.begin(), {"env", "ETCDCTL_API=3", "etcdctl", "--endpoints",
                                     cluster.at(0).endpoint().client_url});
        const test::Ran ran = test::run(words);
        EXPECT_EQ(ran.status, 0) << ran.err;
        return ran.out;
    };
    const std::string granted = etcdctl({"lease", "grant", "2"});
    const std::string lease = granted.substr(6, granted.find(' ', 6) - 6);
    etcdctl({"put", "--lease", lease, "short", "value"});
    const Manifest first = snapshot();
    ASSERT_TRUE(
        test::eventually([&] { return !must(client().get("short", patience)).has_value(); }));
    write(20);
    follow(first, 5);
    expect_equal(client().status(patience).revision);
}

// gardener/etcd-backup-restore#1043: two leaders wrote the same changes, and no restore was
// possible.
TEST_F(Tail, MayBeWrittenByTwoAtOnce) {
    write(5);
    const Manifest first = snapshot();
    write(90);
    follow(first, 30);
    follow(first, 47);
    const Revision newest = client().status(patience).revision;
    for (const std::int64_t back : {0, 31, 62})
        expect_equal(Revision{newest.value - back});
}

TEST_F(Tail, GoesOnWithWhatAnotherWriterHasLeft) {
    const auto prove = [&](TailWriter& tail) {
        while (!*tail.read_back(*store, dir / "work", {}))
            ;
        return tail.prove(client());
    };
    write(5);
    const Manifest first = snapshot();
    write(60);
    follow(first, 10);
    write(10);
    TailWriter tail = *TailWriter::go_on(*store, *find({}));
    ASSERT_TRUE(tail.take(client(), next(tail)));
    ASSERT_TRUE(tail.write(*store));
    const auto equal = prove(tail);
    ASSERT_TRUE(equal) << equal.error().what;
    EXPECT_TRUE(*equal);
    expect_equal(client().status(patience).revision);

    write(10);
    std::vector<etcd::Change> changes = next(tail);
    EXPECT_TRUE(TailWriter::go_on(tail.position({}), {}).take(client(), changes));
    changes.front().record.back() ^= 1;
    EXPECT_FALSE(TailWriter::go_on(tail.position({}), {}).take(client(), changes)) << "another log";
    changes.front().record.back() ^= 1;
    changes.back().record.back() ^= 1;
    ASSERT_TRUE(write_piece(*store, first, changes, {}, clock::wall(), {}));
    TailWriter after_damage = *TailWriter::go_on(*store, *find({}));
    EXPECT_FALSE(after_damage.take(client(), next(after_damage))) << "the last revision differs";
    EXPECT_FALSE(prove(after_damage)) << "what is in the store differs";
}

// The store has the object, but the writer does not know it.
TEST_F(Tail, GoesOnAfterALostAnswer) {
    struct Lossy final : store::ObjectStore {
        struct Writing final : store::Upload {
            explicit Writing(std::unique_ptr<store::Upload> real_one) : real(std::move(real_one)) {}
            Result<void> write(std::string_view bytes) override { return real->write(bytes); }
            Result<void> finish() override {
                if (auto done = real->finish(); !done) return done;
                return unavailable("does not answer", "the store");
            }
            std::unique_ptr<store::Upload> real;
        };
        explicit Lossy(store::ObjectStore& real_one) : real(real_one) {}
        Result<std::vector<store::Object>> objects() override { return real.objects(); }
        Result<void> read(const std::string& name, const store::Sink& to) override {
            return real.read(name, to);
        }
        Result<std::unique_ptr<store::Upload>> create(const std::string& name) override {
            auto upload = real.create(name);
            if (!upload || !std::exchange(loses, false)) return upload;
            return std::make_unique<Writing>(std::move(*upload));
        }
        Result<void> remove(const std::string& name) override { return real.remove(name); }
        store::ObjectStore& real;
        bool loses = false;
    } lossy(*store);
    TailWriter tail(new_snapshot(), {});
    write(5);
    ASSERT_TRUE(tail.take(client(), next(tail)));
    lossy.loses = true;
    EXPECT_FALSE(tail.write(lossy));
    const auto again = tail.write(lossy);
    ASSERT_TRUE(again) << again.error().what;
    expect_equal(tail.reached());
}

TEST_F(Tail, LetsRenewedLeasesWaitUnderThePrefixOfAnyControlPlane) {
    must(client().put("/all/t1/namespaces/kube-system", "", patience));
    TailWriter tail(new_snapshot(), {});
    const auto is_due_after = [&](const std::string& key) {
        must(client().put(key, "", patience));
        return !tail.take(client(), next(tail)) || tail.is_due();
    };
    EXPECT_FALSE(is_due_after("/all/t1/leases/kube-system/a"));
    EXPECT_FALSE(is_due_after("/registry/masterleases/a"));
    EXPECT_TRUE(is_due_after("/all/app/leases/a"));
}

// As when the disk for backups is not mounted.
TEST_F(Tail, WaitsInItsSpoolForAStoreThatHasItsSnapshot) {
    const Spool spool(dir / "spool");
    TailWriter tail(new_snapshot(), {});
    write(5);
    ASSERT_TRUE(tail.take(client(), next(tail)));
    ASSERT_TRUE(tail.write(**spool.open()));
    fs::rename(place, dir / "elsewhere");
    fs::create_directory(place);
    const auto sent = spool.send(*store, tail.snapshot().name);
    ASSERT_TRUE(sent) << sent.error().what;
    EXPECT_TRUE(sent->lacks_snapshot);
    EXPECT_EQ(sent->left.size(), 1U);
    EXPECT_TRUE(store->objects()->empty());
    fs::remove(place);
    fs::rename(dir / "elsewhere", place);
    const auto again = spool.send(*store, tail.snapshot().name);
    ASSERT_TRUE(again) << again.error().what;
    EXPECT_FALSE(again->lacks_snapshot);
    expect_equal(tail.reached());
}

TEST_F(Tail, SetsADamagedFileOfItsSpoolAside) {
    const Spool spool(dir / "spool");
    const fs::path pieces = dir / "spool" / "pieces";
    TailWriter tail(new_snapshot(), {});
    for (int i = 0; i < 3; ++i) {
        write(5);
        ASSERT_TRUE(tail.take(client(), next(tail)));
        ASSERT_TRUE(tail.write(**spool.open()));
    }
    const auto names = (*spool.open())->objects();
    ASSERT_EQ(names->size(), 3U);
    const std::string& damaged = names->at(1).name;
    fs::resize_file(pieces / damaged, 50);
    std::ofstream(pieces / "notes.txt") << "of a person";
    std::ofstream(dir / "spool" / "position.json") << "{";
    EXPECT_FALSE(spool.noted());
    const auto sent = spool.send(*store, tail.snapshot().name);
    ASSERT_TRUE(sent) << sent.error().what;
    ASSERT_EQ(sent->left.size(), 1U);
    EXPECT_EQ(sent->left.front().where, damaged);
    EXPECT_TRUE(fs::exists(pieces / (damaged + ".damaged")));
    EXPECT_TRUE(fs::exists(pieces / "notes.txt"));
    EXPECT_EQ((*spool.open())->objects()->size(), 2U);
    EXPECT_FALSE(*tail.is_whole(*store, tail.reached())) << "so a new snapshot follows";
}

struct SignedTail : Tail {
    // A snapshot and two pieces.
    void back_up() {
        TailWriter tail(*take_snapshot(client(), origin, *store, dir / "work", protection),
                        protection);
        for (int i = 0; i < 2; ++i) {
            write(5);
            ASSERT_TRUE(tail.take(client(), next(tail)));
            ASSERT_TRUE(tail.write(*store));
        }
    }
    Result<std::string> fetch_newest() {
        const auto point = find({});
        return point ? fetch_point(*store, *point, dir / "x.db", {})
                     : std::unexpected(point.error());
    }

    const Origin origin{Lineage{"0c6e"}, Epoch{1}, "a", "3"};
    const Protection protection{{}, *pki::new_signing_key()};
};

// The thief has the key of `protection`.
struct TailAfterLockOut : SignedTail {
    void SetUp() override {
        back_up();
        before = *find({});
    }
    // Returns the new public key.
    std::string replace_key(Span ago = {}) {
        key = *pki::next_signing_key(key.pem, clock::wall() - ago);
        write(3);
        EXPECT_TRUE(take_snapshot(client(), origin, *store, dir / "work", {{}, key}));
        return key.public_key;
    }
    void forge_piece(Revision first, Instant complete_at, Revision last = {}) {
        std::vector<etcd::Change> evil;
        for (Revision at = first; at <= std::max(first, last); ++at.value) {
            evil.emplace_back().revision = at;
            evil.back().record = revisions::new_record("evil", "", at.value);
        }
        ASSERT_TRUE(write_piece(*store, before.snapshot, evil, {}, complete_at, protection));
    }
    Result<Point> restore(const std::vector<std::string>& signers, const Moment& moment = {},
                          const std::string& snapshot = "") {
        const Point point =
            QUORATE_TRY(find_point(*store, *list_snapshots(*store, signers), moment, {}, {},
                                   {.signers = signers, .snapshot = snapshot}));
        fs::remove(dir / "x.db");
        QUORATE_TRY(fetch_point(*store, point, dir / "x.db", {}));
        return point;
    }
    static bool says(const Result<Point>& result, const std::string& part) {
        return !result && result.error().what.find(part) != std::string::npos;
    }

    const std::string old_key = protection.signing_key.public_key;
    pki::SigningKey key = protection.signing_key;
    Point before;
};

TEST_F(TailAfterLockOut, ComesBackWithTheNewestKeyAloneAlsoAfterASecondOne) {
    for (int round = 0; round < 2; ++round) {
        const auto point = restore({replace_key()}, {.revision = before.revision});
        ASSERT_TRUE(point) << point.error().what;
        EXPECT_EQ(point->snapshot.name, before.snapshot.name);
    }
}

TEST_F(TailAfterLockOut, RefusesASnapshotThatTheOldKeySignsLater) {
    const std::string new_key = replace_key();
    const Revision real = client().status(patience).revision;
    write(3);
    const std::string forged =
        take_snapshot(client(), origin, *store, dir / "work", protection)->manifest.name;
    for (const auto& given : {std::vector{new_key}, std::vector{old_key, new_key}}) {
        EXPECT_EQ(restore(given).value().revision, real);
        EXPECT_FALSE(restore(given, {}, forged));
    }
    EXPECT_TRUE(says(restore({old_key}), new_key + " has replaced the key"));
    EXPECT_TRUE(says(restore({}), "add --signed-by"));
    EXPECT_FALSE(restore({replace_key()}, {}, forged)) << "a second lock-out has endorsed it";
}

TEST_F(TailAfterLockOut, GetsNoLaterPieceOfTheOldKey) {
    const std::string new_key = replace_key();
    const Revision real = client().status(patience).revision;
    forge_piece(Revision{before.revision.value + 1}, now, Revision{real.value + 5});
    EXPECT_EQ(restore({new_key}).value().revision, real);
}

TEST_F(TailAfterLockOut, RefusesAPieceThatTheOldKeyHasReplaced) {
    const std::string new_key = replace_key();
    const Piece& piece = before.pieces.back();
    ASSERT_TRUE(store->remove(piece.object));
    forge_piece(piece.first, piece.complete_at, piece.last);
    EXPECT_TRUE(says(restore({new_key}, {.revision = before.revision}), "since the new key"));
}

TEST_F(TailAfterLockOut, RefusesAManifestThatTheOldKeyHasRewritten) {
    const std::string new_key = replace_key();
    Manifest forged = before.snapshot;
    forged.content.keys = 1'000;
    ASSERT_TRUE(sign(forged, protection.signing_key));
    std::ofstream(place / manifest_object(forged.name)) << to_json(forged);
    EXPECT_FALSE(restore({new_key}, {}, forged.name));
}

TEST_F(TailAfterLockOut, IsNotEndorsedInAStoreThatTheNewKeyReachesLate) {
    EXPECT_FALSE(
        restore({replace_key(hours(2))}, {.revision = before.revision}, before.snapshot.name));
}

TEST_F(SignedTail, ComesBackWhole) {
    back_up();
    EXPECT_EQ(find({})->snapshot.signer, protection.signing_key.public_key);
    expect_equal(client().status(patience).revision);
}

TEST_F(SignedTail, RefusesAPieceThatIsUnsignedOrSignedByAnotherKey) {
    back_up();
    const Point real = *find({});
    etcd::Change evil;
    evil.revision = Revision{real.revision.value + 1};
    evil.record = revisions::new_record("evil", "", evil.revision.value);
    for (const Protection& forger : {Protection{}, Protection{{}, *pki::new_signing_key()}}) {
        ASSERT_TRUE(write_piece(*store, real.snapshot, {evil}, {}, now, forger));
        const auto got = fetch_newest();
        ASSERT_FALSE(got);
        EXPECT_NE(got.error().what.find("forged"), std::string::npos) << got.error().what;
        ASSERT_TRUE(store->remove(got.error().where));
    }
}

TEST_F(SignedTail, RefusesAPieceUnderAnotherName) {
    back_up();
    const std::vector<Piece> pieces = find({})->pieces;
    std::string later = pieces[1].object;
    later.replace(later.rfind(".20"), 3, ".21");
    fs::rename(place / pieces[1].object, place / later);
    EXPECT_FALSE(fetch_newest());
}

TEST_F(SignedTail, RefusesAManifestThatWasChangedWithItsHash) {
    back_up();
    Manifest changed = find({})->snapshot;
    changed.sha256 = std::string(64, '0');
    const auto parsed = parse_manifest(to_json(changed), "x.json");
    ASSERT_FALSE(parsed);
    EXPECT_NE(parsed.error().what.find("forged"), std::string::npos);
}

TEST_F(Tail, HasOneDigestHoweverItIsCutAndAnotherWhenAChangeDiffers) {
    const Manifest first = snapshot();
    write(30);
    const auto digest_in_pieces_of = [&](std::size_t size, const auto& change) {
        for (const Piece& piece : pieces_of(*store->objects(), first))
            EXPECT_TRUE(store->remove(piece.object));
        follow(first, size);
        change();
        return *fetch_point(*store, *find({}), dir / "x.db", {});
    };
    const std::string digest = digest_in_pieces_of(7, [] {});
    EXPECT_EQ(digest_in_pieces_of(100, [] {}), digest);
    EXPECT_NE(digest_in_pieces_of(100,
                                  [&] {
                                      auto changes = next(TailWriter({first, {}}, {}));
                                      changes.back().record.back() ^= 1;
                                      EXPECT_TRUE(store->remove(find({})->pieces[0].object));
                                      EXPECT_TRUE(write_piece(*store, first, changes, {}, now, {}));
                                  }),
              digest);
}

TEST_F(Tail, StopsAtTheSizeThatItsManifestStates) {
    write(100);
    Manifest small = snapshot();
    small.db_size = 20 << 10;
    const auto got = fetch_snapshot(*store, small, dir / "x.db");
    ASSERT_FALSE(got);
    EXPECT_NE(got.error().what.find("unpacks to more"), std::string::npos) << got.error().what;
}

TEST_F(Tail, SaysThatItLacksUsersThatChangedAfterItsSnapshot) {
    const Manifest first = snapshot();
    write(10);
    follow(first, 100);
    const Revision changed{first.content.revision.value + 3};
    ASSERT_TRUE(note_users_changed(*store, first.name, changed));
    EXPECT_TRUE(find({})->has_stale_users);
    EXPECT_FALSE(find({.revision = changed})->has_stale_users);
}

// gardener/etcd-backup-restore#749: the newest snapshot was cut off.
TEST_F(Tail, GoesOnFromAnOlderSnapshotWhenTheNewestIsCutOff) {
    write(5);
    const Manifest first = snapshot();
    write(20);
    const Manifest second = snapshot();
    follow(first, 5);
    for (const auto& entry : fs::directory_iterator(place))
        if (entry.path().filename().string().starts_with(second.name + ".db"))
            fs::resize_file(entry.path(), fs::file_size(entry.path()) / 2);
    const Revision newest = client().status(patience).revision;
    EXPECT_EQ(first.name, find({})->snapshot.name);
    expect_equal(newest);
}

TEST_F(Tail, LeavesNoFileWhenAPieceIsDamaged) {
    write(5);
    const Manifest first = snapshot();
    write(50);
    follow(first, 10);
    const Point newest = *find({});
    std::ofstream(place / pieces_of(*store->objects(), first)[2].object) << "";
    const auto got = fetch_point(*store, newest, dir / "x.db", {});
    ASSERT_FALSE(got);
    EXPECT_NE(std::string::npos, got.error().where.find(".tail.zst")) << got.error().where;
    for (const auto& entry : fs::directory_iterator(dir.path()))
        EXPECT_FALSE(entry.is_regular_file()) << entry.path();
}

// Either the damage is found, or it is in bytes that nothing reads.
TEST_F(Tail, NoChangedByteComesBackAsContent) {
    write(20);
    const Manifest first = snapshot();
    write(60);
    follow(first, 20);
    const Point newest = *find({});
    ASSERT_TRUE(fetch_point(*store, newest, dir / "good.db", {}));
    const std::string good = test::text_of(dir / "good.db");
    std::vector<fs::path> objects;
    const auto all = store->objects();
    for (const store::Object& object : *all)
        if (!object.name.ends_with(".json")) objects.push_back(place / object.name);
    int found = 0;
    const int rounds = std::getenv("QUORATE_LONG") != nullptr ? 10'000 : 300;
    for (int round = 0; round < rounds; ++round) {
        const fs::path& object = objects[random() % objects.size()];
        const std::string text = test::text_of(object);
        std::string changed = text;
        changed[random() % text.size()] ^= static_cast<char>(1 + random() % 255);
        std::ofstream(object, std::ios::binary) << changed;
        const fs::path db = dir / "changed.db";
        if (fetch_point(*store, newest, db, {}))
            ASSERT_EQ(good, test::text_of(db)) << object << " in round " << round;
        else
            ++found;
        std::ofstream(object, std::ios::binary) << text;
    }
    EXPECT_GT(found, rounds * 9 / 10);
}

// Found by a fuzzer: the number of seconds overflowed.
TEST(Piece, WithALeaseThatIsLongerThanEtcdGrantsIsDamaged) {
    const test::TempDir dir;
    const auto store = std::move(*store::open_store(dir.path().string()));
    std::string packed;
    store::Packer packer([&](std::string_view bytes) {
        packed += bytes;
        return Result<void>();
    });
    const std::string id(8, '\1');
    const std::string seconds("\0\0\0\0\0\0\0\x10", 8);
    ASSERT_TRUE(packer.write("l" + id + seconds + std::string(4, '\0')) && packer.finish() &&
                store::put(*store, "piece", packed));
    revisions::LeaseTimes leases;
    const auto read = read_piece(
        *store, {"piece", {}, {}, {}, false}, {}, [](const etcd::Change&) {}, leases);
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().what, "is damaged");
}

}  // namespace
}  // namespace quorate::backup
