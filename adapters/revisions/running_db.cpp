#include "adapters/revisions/running_db.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <unordered_set>

#include "adapters/base/memory.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

// A part takes less time than a put. etcd commits every 100 ms, and at once after a deletion.
constexpr std::uint64_t part_size_max = 256 << 10;
constexpr int overwritten_in_a_row_max = 1000;
constexpr int compactions_meanwhile_max = 4;
constexpr Span commit_patience = seconds(3);
// A tenth of a core that others want too. With less, a busy machine would delay each repair.
constexpr int reader_niceness = 10;
constexpr Span busy_yield_min = milliseconds(2);  // etcd needs less for a put

class RunningDb {
  public:
    static Result<RunningDb> open(const std::filesystem::path& data, std::stop_token stop) {
        auto file = QUORATE_TRY(disk::File::open(data / "member" / "snap" / "db"));
        // The file may have been replaced under an etcd that serves the former one.
        if (!QUORATE_TRY(disk::db_in_use(data)))
            return unavailable("no etcd has this file open", file.path());
        return RunningDb(std::move(file), std::move(stop));
    }

    // A snapshot from the leader waits beside the db until etcd installs it.
    static Result<RunningDb> open_before_start(const std::filesystem::path& data,
                                               std::stop_token stop) {
        const std::filesystem::path snap = data / "member" / "snap";
        for (const std::string& name : QUORATE_TRY(names_in(snap)))
            if (name.ends_with(".snap.db")) return unavailable("may replace the db", snap / name);
        return RunningDb(QUORATE_TRY(disk::File::open(snap / "db")), std::move(stop));
    }

    // By the rule of adapters/revisions/log_hash.hpp. That class keeps each record, which here
    // could take more memory than etcd does.
    Result<ContentHash> hash(Revision at) {
        for (int attempt = 0; attempt < compactions_meanwhile_max; ++attempt) {
            const Revision first = QUORATE_TRY(compacted());
            if (first > at) break;
            std::uint32_t sum = 0;
            std::uint64_t size = 0;
            bool any_lives = false;
            QUORATE_TRY(each_record(at, [&](const Record& record, bool lives) {
                any_lives |= lives;
                if (!lives && record.revision <= first) return;
                sum = disk::crc32c_of_both(record.checksum, sum, size);
                size += record.size;
            }));
            if (QUORATE_TRY(compacted()) != first) continue;
            if (!any_lives) break;
            return ContentHash{{},
                               true,
                               QUORATE_TRY(revision()),
                               first,
                               disk::crc32c_of_both(wire::crc32c("key"), sum, size)};
        }
        return unavailable("has no hash for revision " + std::to_string(at.value), file_.path());
    }

    Result<LiveData> live_data() {
        LiveData data{QUORATE_TRY(revision()), {}};
        QUORATE_TRY(each_record(data.revision, [&](const Record& record, bool lives) {
            if (lives) data.size.value += record.size;
        }));
        return data;
    }

    // Gives the index up to which the db has applied the log.
    Result<LogIndex> read_all_buckets() {
        LogIndex applied;
        for (const char* bucket : {"alarm", "auth", "authRoles", "authUsers", "cluster", "key",
                                   "lease", "members", "members_removed", "meta"}) {
            for (disk::DbPart next{.bucket = bucket, .size = part_size_max};; let_others_run()) {
                std::string oldest;
                const auto see = [&](const disk::DbRecord& one) {
                    oldest = one.key;
                    if (one.bucket == "meta" && one.key == "consistent_index" &&
                        one.value.size() == sizeof applied.value)
                        applied.value = disk::load_be64(one.value);
                };
                if (QUORATE_TRY(read_part(
                        next, [] {}, see)) == disk::PartRead::all)
                    break;
                next.before = std::move(oldest);
            }
        }
        return applied;
    }

    // -1: it was never compacted. A compaction counts from its start, as for HashKV.
    Result<Revision> compacted() {
        Revision found;
        QUORATE_TRY(read_part(
            {.bucket = "meta"}, [&] { found = Revision{-1}; },
            [&](const disk::DbRecord& record) {
                if (!is_compact_revision(record)) return;
                found = std::max(found, {RecordKey(record.value).place.main});
            }));
        return found;
    }

    // A compaction may have removed the record of the newest revision.
    Result<Revision> revision() {
        Revision found;
        QUORATE_TRY(read_part(
            {.bucket = "key", .size = 1}, [&] { found = Revision{1}; },
            [&](const disk::DbRecord& record) {
                found = std::max(found, {RecordKey(record.key).place.main});
            }));
        return std::max(found, QUORATE_TRY(compacted()));
    }

  private:
    struct Record {
        std::uint64_t key = 0;  // its hash
        Revision revision;
        std::uint32_t checksum = 0;
        std::uint64_t size = 0;  // of what has this checksum, in bytes
        bool deletes = false;
    };

    RunningDb(disk::File file, std::stop_token stop)
        : file_(std::move(file)), stop_(std::move(stop)) {}

    // Those up to revision `at`, and whether each is the newest of a key that exists then. From the
    // newest to the oldest, because a compaction that is under way deletes in the other order: a
    // record that is still there shows that all later ones of its key were there too.
    Result<void> each_record(Revision at, const std::function<void(const Record&, bool)>& see) {
        std::unordered_set<std::uint64_t> seen;
        std::vector<Record> part;
        for (disk::DbPart next{.bucket = "key", .size = part_size_max};;) {
            std::string oldest;
            bool is_sound = true;
            const auto begin = [&] {
                part.clear();
                is_sound = true;
            };
            const auto read = QUORATE_TRY(read_part(next, begin, [&](const disk::DbRecord& one) {
                const RecordKey key(one.key);
                is_sound = is_sound && key.valid;
                oldest = one.key;
                if (key.place.main > at.value) return;
                part.push_back({disk::fnv1a64(user_key(one.value)),
                                {key.place.main},
                                wire::crc32c(one.value, wire::crc32c(one.key)),
                                one.key.size() + one.value.size(),
                                key.deletes});
            }));
            if (!is_sound) return refused("has a record without a revision", file_.path());
            for (const Record& record : part)
                see(record, seen.insert(record.key).second && !record.deletes);
            if (read == disk::PartRead::all) return {};
            next.before = std::move(oldest);
            let_others_run();
        }
    }

    // A low priority does not keep a woken thread of etcd from waiting for a whole time slice. On a
    // busy machine each yield costs one, so the work then goes on for ten times as long.
    void let_others_run() {
        const Instant before = clock::since_boot();
        if (before < yields_at_) return;
        std::this_thread::yield();
        const Instant after = clock::since_boot();
        if (after - before > busy_yield_min) yields_at_ = after + (after - before) * 10;
    }

    // Calls `begin` before each attempt. Only bucket `key` is large enough to read less next time.
    Result<disk::PartRead> read_part(disk::DbPart part, const std::function<void()>& begin,
                                     const disk::SeeRecord& see) {
        for (int attempt = 0; attempt < overwritten_in_a_row_max; ++attempt) {
            if (stop_.stop_requested()) return unavailable("is no longer needed", file_.path());
            begin();
            const auto read = QUORATE_TRY(disk::walk_running_db(file_, part, see));
            if (read != disk::PartRead::overwritten) return read;
            if (part.bucket == "key") part.size = std::max<std::uint64_t>(1, part.size / 4);
        }
        return unavailable("changes faster than it can be read", file_.path());
    }

    disk::File file_;
    std::stop_token stop_;
    Instant yields_at_;
};

Result<RunningDb> open_when_at(const std::filesystem::path& data, Revision at,
                               const std::stop_token& stop) {
    for (const Instant end = clock::since_boot() + commit_patience;;) {
        RunningDb db = QUORATE_TRY(RunningDb::open(data, stop));
        if (QUORATE_TRY(db.revision()) >= at) return db;
        if (clock::since_boot() >= end)
            return unavailable("does not have revision " + std::to_string(at.value) + " yet", data);
        std::this_thread::sleep_for(std::chrono::milliseconds(10));  // nothing announces a commit
    }
}

// A thread cannot raise its priority again, so the work gets one of its own.
template <class Work>
auto at_low_priority(const std::filesystem::path& data, Work work) {
    return disk::guarded(data, [&] {
        return std::async(std::launch::async,
                          [&] {
                              ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()),
                                            reader_niceness);
                              auto result = work();
                              release_free_memory();
                              return result;
                          })
            .get();
    });
}

}  // namespace

Result<ContentHash> hash_running_db(const std::filesystem::path& data, Revision at,
                                    const std::stop_token& stop) {
    return at_low_priority(data, [&]() -> Result<ContentHash> {
        return QUORATE_TRY(open_when_at(data, at, stop)).hash(at);
    });
}

Result<Revision> revision_before_start(const std::filesystem::path& data) {
    return QUORATE_TRY(RunningDb::open_before_start(data, {})).revision();
}

Result<ContentHash> hash_before_start(const std::filesystem::path& data,
                                      const std::stop_token& stop) {
    return at_low_priority(data, [&]() -> Result<ContentHash> {
        RunningDb db = QUORATE_TRY(RunningDb::open_before_start(data, stop));
        return db.hash(QUORATE_TRY(db.revision()));
    });
}

Result<std::string> scrub_running_member(const std::filesystem::path& data,
                                         const std::filesystem::path& wal,
                                         const std::stop_token& stop) {
    return at_low_priority(data, [&]() -> Result<std::string> {
        RunningDb db = QUORATE_TRY(RunningDb::open(data, stop));
        const auto applied = db.read_all_buckets();
        if (applied) return disk::fault_of_running_log(data, wal, *applied);
        if (applied.error().kind != FailureKind::refused) return std::unexpected(applied.error());
        return applied.error().what + " (" + applied.error().where + ")";
    });
}

Result<LiveData> measure_running_db(const std::filesystem::path& data,
                                    const std::stop_token& stop) {
    return at_low_priority(data, [&]() -> Result<LiveData> {
        return QUORATE_TRY(RunningDb::open(data, stop)).live_data();
    });
}

}  // namespace quorate::revisions
