// A backup in a store that loses, cuts off and changes objects, or is away, written by one or two
// agents at once, some pieces more than once. Whatever comes back is the cluster's content at the
// revision that was named, or nothing.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/packed.hpp"
#include "adapters/backup/spool.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/backup/tail_writer.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "tests/property/law.hpp"
#include "tests/support/memory_store.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::backup {
namespace {

namespace fs = std::filesystem;
using test::below;
using test::coin;
using test::MemoryStore;
using test::one_in;

using Records = std::map<std::string, std::string>;  // of bucket `key`

constexpr Instant begin{1'790'000'000'000'000};

// One change in each revision, from 2 on, as etcd counts.
std::vector<etcd::Change> any_history() {
    std::vector<etcd::Change> history;
    std::set<std::string> keys;
    const std::uint32_t size = 2 + below(30);
    for (std::uint32_t i = 0; i < size; ++i) {
        etcd::Change change;
        change.revision = Revision{2 + i};
        change.key = std::string(1, static_cast<char>('a' + below(4)));
        change.deletes = keys.contains(change.key) && one_in(3);
        if (change.deletes)
            keys.erase(change.key);
        else
            keys.insert(change.key);
        const std::string value = std::to_string(i);
        change.record = change.deletes
                            ? revisions::record_of({.key = change.key})
                            : revisions::new_record(change.key, value, change.revision.value);
        history.push_back(change);
    }
    return history;
}

Records content_at(const std::vector<etcd::Change>& history, Revision at) {
    Records records;
    for (const etcd::Change& change : history)
        if (change.revision <= at) records[revisions::key_of(change).bytes()] = change.record;
    return records;
}

Records content_of(const fs::path& db) {
    Records records;
    const auto walked = disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "key") records[std::string(record.key)] = record.value;
    });
    RC_ASSERT(walked.has_value());
    return records;
}

const test::TempDir& place() {
    static const test::TempDir here(::access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    return here;
}

Manifest put_snapshot(store::ObjectStore& store, const std::vector<etcd::Change>& history,
                      Revision at) {
    const fs::path db = place() / "base.db";
    revisions::SnapshotWriter writer(db);
    for (const auto& [key, record] : content_at(history, at))
        writer.add(key, record);
    RC_ASSERT(writer.finish().has_value());
    Manifest manifest;
    manifest.taken_at = begin + seconds(at.value);
    manifest.name = "20260921T000000." + std::to_string(100 + at.value) + "Z-r1";
    manifest.origin = {Lineage{"0c6e"}, Epoch{1}, "a", "3.6.16"};
    manifest.content = *revisions::read_content(db);
    const auto stored = put_packed(store, manifest.name + ".db.zst", {}, [&](const auto& to) {
        std::ifstream file(db, std::ios::binary);
        const std::string bytes(std::istreambuf_iterator<char>(file), {});
        return to(bytes);
    });
    RC_ASSERT(stored.has_value());
    manifest.db_size = fs::file_size(db);
    manifest.size = stored->size;
    manifest.sha256 = stored->sha256;
    auto upload = store.create(manifest_object(manifest.name));
    RC_ASSERT((*upload)->write(to_json(manifest)) && (*upload)->finish());
    return manifest;
}

// Pieces of any size. After some of them the agent was interrupted and wrote the last one again.
void follow(store::ObjectStore& store, const std::vector<etcd::Change>& history,
            const Manifest& from) {
    std::size_t at = static_cast<std::size_t>(from.content.revision.value) - 1;
    while (at < history.size()) {
        const std::size_t size = 1 + below(9);
        const std::size_t end = std::min(history.size(), at + size);
        const std::vector<etcd::Change> piece(history.begin() + static_cast<std::ptrdiff_t>(at),
                                              history.begin() + static_cast<std::ptrdiff_t>(end));
        const Instant now = begin + seconds(piece.back().revision.value);
        static_cast<void>(write_piece(store, from, piece, {}, now, {}).has_value());
        at = one_in(4) ? at + below(static_cast<std::uint32_t>(end - at)) : end;
        if (one_in(40)) return;  // it ended
    }
}

void damage(MemoryStore& store) {
    std::vector<std::string> names;
    for (const auto& [name, bytes] : store.bytes_of)
        names.push_back(name);
    const std::string& name = test::one_of(names);
    std::string& bytes = store.bytes_of[name];
    const std::uint32_t at = below(static_cast<std::uint32_t>(bytes.size()));
    const std::uint32_t kind = below(3);
    if (kind == 0) store.bytes_of.erase(name);
    if (kind == 1) bytes.resize(at);
    if (kind == 2) bytes[at] = static_cast<char>(bytes[at] ^ (1 << below(8)));
}

enum class Restored { no_point, damaged, whole };

// Whatever comes back is the content of the revision that it names.
Restored restore(store::ObjectStore& store, const std::vector<etcd::Change>& history,
                 const Moment& moment) {
    const auto listed = list_snapshots(store);
    RC_ASSERT(listed.has_value());
    const auto point = find_point(store, *listed, moment, {});
    if (!point) return Restored::no_point;
    const fs::path db = place() / "restored.db";
    const auto got = fetch_point(store, *point, db, {});
    if (!got) {
        RC_ASSERT(!fs::exists(db));
        return Restored::damaged;
    }
    const Records records = content_of(db);
    fs::remove(db);
    RC_ASSERT(moment.revision == Revision{} || point->revision == moment.revision);
    RC_ASSERT(records == content_at(history, point->revision));
    return Restored::whole;
}

RC_GTEST_PROP(BackupLaw, BringsBackTheContentOfTheRevisionThatItNames, ()) {
    const std::vector<etcd::Change> history = any_history();
    const Revision newest = history.back().revision;
    MemoryStore store;
    const std::uint32_t snapshots = 1 + below(2);
    for (std::uint32_t i = 0; i < snapshots; ++i) {
        const Revision at{2 + below(static_cast<std::uint32_t>(history.size()))};
        if (store.bytes_of.contains("20260921T000000." + std::to_string(100 + at.value) +
                                    "Z-r1.json"))
            continue;
        const Manifest manifest = put_snapshot(store, history, at);
        for (std::uint32_t agents = 1 + below(2); agents > 0; --agents)
            follow(store, history, manifest);
    }
    const std::uint32_t faults = below(4);
    for (std::uint32_t i = 0; i < faults && !store.bytes_of.empty(); ++i)
        damage(store);
    Moment moment;
    if (coin()) moment.revision = Revision{2 + below(static_cast<std::uint32_t>(newest.value))};

    const Restored restored = restore(store, history, moment);
    test::classify(restored == Restored::no_point, "nothing reaches that revision");
    test::classify(restored == Restored::damaged, "damage was found");
    test::classify(restored == Restored::whole, "restored");
    test::classify(restored == Restored::whole && faults > 0,
                   "restored from a store that was damaged");
    if (faults > 0) return;
    RC_ASSERT(restored == Restored::whole ||
              (restored == Restored::no_point && moment.revision != Revision{}));
}

// How a store may answer.
enum class Mood { well, away, refuses, full, stores_without_answer, stores_later };

class MoodyStore final : public store::ObjectStore {
  public:
    explicit MoodyStore(MemoryStore& real) : real_(real) {}

    Result<std::vector<store::Object>> objects() override {
        if (mood == Mood::away) return away();
        return real_.objects();
    }
    Result<void> read(const std::string& name, const store::Sink& to) override {
        if (mood == Mood::away) return away();
        return real_.read(name, to);
    }
    Result<std::unique_ptr<store::Upload>> create(const std::string& name) override {
        if (mood == Mood::away) return away();
        if (mood == Mood::refuses) return refused("may not write", "this key");
        auto upload = real_.create(name);
        if (!upload) return upload;
        return std::make_unique<Writing>(*this, std::move(*upload));
    }
    Result<void> remove(const std::string& name) override { return real_.remove(name); }

    void store_late_ones() {
        for (auto& upload : std::exchange(late_, {}))
            RC_ASSERT(upload->finish().has_value());
    }

    Mood mood = Mood::well;

  private:
    static std::unexpected<Failure> away() { return unavailable("does not answer", "the store"); }

    struct Writing final : store::Upload {
        Writing(MoodyStore& store, std::unique_ptr<store::Upload> real)
            : to(store), upload(std::move(real)) {}
        Result<void> write(std::string_view bytes) override {
            if (to.mood == Mood::full) return unavailable("is full", "the store");
            return upload->write(bytes);
        }
        Result<void> finish() override {
            if (to.mood == Mood::well) return upload->finish();
            if (to.mood == Mood::stores_later)
                to.late_.push_back(std::move(upload));
            else
                RC_ASSERT(upload->finish().has_value());
            return unknown("does not answer", "the store");
        }
        MoodyStore& to;
        std::unique_ptr<store::Upload> upload;
    };

    MemoryStore& real_;
    std::vector<std::unique_ptr<store::Upload>> late_;
};

// What was read waits in the spool for a store of any mood, while its writer is killed again and
// again, and perhaps another agent writes the same.
RC_GTEST_PROP(BackupLaw, HasAllThatWasReadWhenTheStoreIsBack, ()) {
    static const auto dead_client = *etcd::Client::create({"http://127.0.0.1:1", ""}, {});
    const std::vector<etcd::Change> history = any_history();
    MemoryStore real;
    MoodyStore store(real);
    const Manifest first = put_snapshot(
        real, history, Revision{2 + below(static_cast<std::uint32_t>(history.size()))});
    const fs::path directory = place() / "spool";
    fs::remove_all(directory);
    const Spool spool(directory, {.size = 1 << 30, .left = 0});
    RC_ASSERT(spool.open().has_value());

    TailWriter tail({first, {}}, {});
    spool.note(tail.position({}));
    bool was_killed = false;
    bool has_lost = false;
    const std::uint32_t steps = below(40);
    for (std::uint32_t i = 0; i < steps; ++i) {
        switch (below(7)) {
            case 0:
                store.mood = static_cast<Mood>(below(6));
                break;
            case 1:
            case 2: {
                std::vector<etcd::Change> changes;
                const std::int64_t until = tail.reached().value + below(6);
                for (const etcd::Change& change : history)
                    if (change.revision >= tail.reached() && change.revision.value <= until)
                        changes.push_back(change);
                RC_ASSERT(tail.take(*dead_client, changes));
                break;
            }
            case 3:
                // Past the spool when that is full.
                if (one_in(4) ? tail.write(store).has_value()
                              : tail.write(**spool.open()).has_value())
                    spool.note(tail.position({}));
                break;
            case 4:
                static_cast<void>(spool.send(store, first.name).has_value());
                break;
            case 5:
                if (!one_in(3)) break;
                was_killed = true;
                spool.tidy();
                tail = TailWriter::go_on(*spool.noted(), {});
                break;
            default:
                if (one_in(4)) follow(real, history, first);
                if (!one_in(8) || real.bytes_of.size() < 3) break;
                has_lost = true;
                real.bytes_of.erase(real.bytes_of.begin());  // a piece
        }
        if (one_in(10)) RC_ASSERT(restore(real, history, {}) == Restored::whole);
    }

    store.mood = Mood::well;
    store.store_late_ones();
    RC_ASSERT(tail.write(**spool.open()).has_value());
    const auto sent = spool.send(store, first.name);
    RC_ASSERT(sent && !sent->lacks_snapshot && sent->left.empty());
    RC_ASSERT((*spool.open())->objects()->empty());
    const bool is_whole = *tail.is_whole(store, tail.reached());
    RC_ASSERT(is_whole || has_lost);
    test::classify(was_killed, "killed");
    test::classify(!is_whole, "the store has lost a part");
    const auto point = find_point(store, *list_snapshots(store), {}, {});
    RC_ASSERT(point.has_value());
    if (is_whole) RC_ASSERT(point->revision >= tail.reached());
    const Revision any{first.content.revision.value +
                       below(static_cast<std::uint32_t>(point->revision.value -
                                                        first.content.revision.value + 1))};
    RC_ASSERT(restore(real, history, {.revision = any}) == Restored::whole);
}

}  // namespace
}  // namespace quorate::backup
