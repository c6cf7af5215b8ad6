#include "adapters/backup/store_copy.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <ranges>
#include <thread>
#include <utility>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/transfer.hpp"

namespace quorate::backup {
namespace {

// For the progress: a request to a store takes about as long as this many bytes do.
constexpr std::uint64_t bytes_for_a_request = 256 << 10;
constexpr std::chrono::milliseconds copy_report_period{200};

struct ObjectToCopy {
    store::Object object;
    std::string sha256 = {};  // in hex; empty: the manifest has none
    std::optional<Piece> piece = {};
};

struct ObjectFailure {
    std::string object;
    Failure why;
    bool is_of_target = false;
};

// What the target lacks of one snapshot.
struct SnapshotToCopy {
    std::string name;
    std::vector<ObjectToCopy> objects = {};  // the changes last, and in their order
    std::optional<store::Object> manifest = {};
};

struct StorePair {
    store::ObjectStore* from;
    store::ObjectStore* to;
};

const store::Object* object_named(const std::string& name,
                                  const std::vector<store::Object>& sorted) {
    const auto found = std::ranges::lower_bound(sorted, name, {}, &store::Object::name);
    return found != sorted.end() && found->name == name ? &*found : nullptr;
}

std::uint64_t work_of(const SnapshotToCopy& snapshot) {
    std::uint64_t work = snapshot.manifest ? snapshot.manifest->size + bytes_for_a_request : 0;
    for (const ObjectToCopy& one : snapshot.objects)
        work += one.object.size + bytes_for_a_request;
    return work;
}

// Without a private key, nothing shows damage in a piece that is encrypted and not signed.
Result<void> check_copied_piece(store::ObjectStore& store, const Piece& piece) {
    if (!piece.signer.empty()) QUORATE_TRY(verify_stored(store, piece));
    if (piece.signer.empty() && !piece.encrypted) QUORATE_TRY(times_in(store, piece, {}));
    return {};
}

// Copies some objects at once.
class ObjectBatch {
  public:
    enum class Order : std::uint8_t { any, as_listed };  // in which they appear in the target

    ObjectBatch(const std::vector<ObjectToCopy>& objects, Order order)
        : objects_(objects), order_(order) {}

    // `report` is called on this thread, with the work since its last call.
    void run(StorePair stores, const std::function<void(std::uint64_t)>& report) {
        std::vector<std::jthread> threads;
        const std::size_t count = std::min(objects_copied_at_once, objects_.size());
        running_ = count;
        while (threads.size() < count)
            threads.emplace_back([this, stores] { work(stores); });
        for (bool has_ended = false; !has_ended;) {
            std::unique_lock lock(mutex_);
            has_ended = changed_.wait_for(lock, copy_report_period, [&] { return running_ == 0; });
            const std::uint64_t done = std::exchange(unreported_, 0);
            lock.unlock();
            report(done);
        }
    }

    // After run().
    const std::vector<ObjectFailure>& failures() const { return failures_; }
    void add_to(CopiedSnapshot& counts) const {
        counts.objects += copied_.objects;
        counts.bytes += copied_.bytes;
    }

  private:
    void work(const StorePair& stores) {
        std::unique_lock lock(mutex_);
        while (next_ < objects_.size() && !gives_up_) {
            const std::size_t index = next_++;
            lock.unlock();
            const std::optional<ObjectFailure> failure = copy(stores, index);
            lock.lock();
            if (failure) {
                failures_.push_back(*failure);
                first_failed_ = std::min(first_failed_, index);
                // After a refused read the others are still tried, so that one more listing
                // explains all of them.
                gives_up_ |= failure->is_of_target || failure->why.kind != FailureKind::refused;
            }
            unreported_ += bytes_for_a_request;
            changed_.notify_all();
        }
        --running_;
        changed_.notify_all();
    }

    std::optional<ObjectFailure> copy(const StorePair& stores, std::size_t index) {
        const auto& [object, sha256, piece] = objects_[index];
        const auto failure_in = [&](bool is_of_target, Failure why) {
            return ObjectFailure{
                .object = object.name, .why = std::move(why), .is_of_target = is_of_target};
        };
        if (piece)
            if (const auto whole = check_copied_piece(*stores.from, *piece); !whole)
                return failure_in(false, whole.error());
        const auto upload = stores.to->create(object.name);
        if (!upload) return failure_in(true, upload.error());
        Sha256 hash;
        std::uint64_t size = 0;
        Result<void> written;
        const auto read = stores.from->read(object.name, [&](std::string_view bytes) {
            if (!sha256.empty()) hash.add(bytes);
            size += bytes.size();
            written = (*upload)->write(bytes);
            const std::scoped_lock lock(mutex_);
            unreported_ += bytes.size();
            return written;
        });
        if (!written) return failure_in(true, written.error());
        if (!read) return failure_in(false, read.error());
        if (!sha256.empty() && hex_of(hash.finish()) != sha256)
            return failure_in(
                false, refused("is damaged: its SHA-256 does not match the manifest", object.name)
                           .error());
        if (!await_turn(index)) return std::nullopt;
        if (const auto finished = (*upload)->finish(); !finished)
            return failure_in(true, finished.error());
        const std::scoped_lock lock(mutex_);
        ++copied_.objects;
        copied_.bytes += size;
        return std::nullopt;
    }

    // False: an earlier object has failed, so this one would leave a gap.
    bool await_turn(std::size_t index) {
        if (order_ == Order::any) return true;
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [&] { return first_failed_ < index || copied_.objects == index; });
        return first_failed_ >= index;
    }

    const std::vector<ObjectToCopy>& objects_;
    const Order order_;
    std::mutex mutex_;  // guards all below
    std::condition_variable changed_;
    std::size_t next_ = 0;
    std::size_t running_ = 0;
    std::size_t first_failed_ = objects_.size();
    bool gives_up_ = false;
    std::uint64_t unreported_ = 0;
    CopiedSnapshot copied_;
    std::vector<ObjectFailure> failures_;
};

class StoreCopy {
  public:
    StoreCopy(StorePair stores, const CopyRequest& request) : stores_(stores), request_(request) {}

    Result<CopyResult> run() {
        for (int listing = 0; listing < copy_listings_max; ++listing) {
            Listed source = QUORATE_TRY(list_snapshots(*stores_.from));
            const auto target = QUORATE_TRY(stores_.to->objects());
            QUORATE_TRY(explain_failures(source.objects, target));
            keep_named(source);
            if (listing == 0) QUORATE_TRY(check_names(source));
            QUORATE_TRY(check_plain(source));
            // A manifest that was pruned after the listing looks damaged, too.
            const bool rechecks = listing == 0 && !source.damaged.empty();
            const std::vector<SnapshotToCopy> plan = plan_of(source, target);
            QUORATE_TRY(copy_all(plan));
            if (failures_.empty() && !rechecks) return result_of(plan, source.damaged);
        }
        return unavailable("changes faster than it is copied; repeat the command to go on",
                           "the source");
    }

  private:
    // A store refuses a missing object as it refuses an unreadable one, and a name that another
    // writer has just taken as it refuses a write. The next listings show which it was.
    Result<void> explain_failures(const std::vector<store::Object>& source,
                                  const std::vector<store::Object>& target) {
        for (const ObjectFailure& one : std::exchange(failures_, {})) {
            if (one.is_of_target && object_named(one.object, target) == nullptr)
                return std::unexpected(one.why);
            if (!one.is_of_target && object_named(one.object, source) != nullptr)
                left_out_.try_emplace(one.object, one.why);
        }
        return {};
    }

    void keep_named(Listed& source) const {
        const std::vector<std::string>& names = request_.names;
        if (names.empty()) return;
        std::erase_if(source.snapshots,
                      [&](const Manifest& one) { return !std::ranges::contains(names, one.name); });
        std::erase_if(source.damaged, [&](const Failure& damage) {
            return std::ranges::none_of(
                names, [&](const std::string& name) { return damage.where.contains(name + "."); });
        });
    }

    Result<void> check_names(const Listed& source) const {
        for (const std::string& name : request_.names)
            if (object_named(manifest_object(name), source.objects) == nullptr)
                return failure_of(FailureCause::input, "no such snapshot; see quorate backup list",
                                  name);
        return {};
    }

    Result<void> check_plain(const Listed& source) const {
        const auto plain = std::ranges::find(source.snapshots, false, &Manifest::encrypted);
        if (request_.takes_plain || plain == source.snapshots.end()) return {};
        return failure_of(FailureCause::needs_consent, "is not encrypted", plain->name);
    }

    // The newest first, since it is worth most if the copy is interrupted.
    std::vector<SnapshotToCopy> plan_of(const Listed& source,
                                        const std::vector<store::Object>& target) {
        std::vector<SnapshotToCopy> plan;
        for (const Manifest& one : source.snapshots | std::views::reverse)
            if (auto missing = missing_of(one, source.objects, target))
                plan.push_back(std::move(*missing));
        return plan;
    }

    // nullopt: it cannot be copied.
    std::optional<SnapshotToCopy> missing_of(const Manifest& snapshot,
                                             const std::vector<store::Object>& source,
                                             const std::vector<store::Object>& target) {
        const std::string manifest = manifest_object(snapshot.name);
        const std::string data = snapshot.name + (snapshot.encrypted ? ".db.zst.age" : ".db.zst");
        std::multimap<Revision, ObjectToCopy> by_revision;
        SnapshotToCopy missing{.name = snapshot.name};
        for (const store::Object& object : objects_of(snapshot.name, source)) {
            const std::string& name = object.name;
            if (!belongs_to(name, snapshot.name) || name.ends_with(".part")) continue;
            const store::Object* const there = object_named(name, target);
            if (there != nullptr && there->size != object.size)
                left_out_.try_emplace(
                    name, refused("has another size in the target, where nothing is replaced; "
                                  "verify both stores, and delete the damaged snapshot",
                                  name)
                              .error());
            if (there != nullptr || left_out_.contains(name)) continue;
            if (name == manifest) {
                missing.manifest = object;
                continue;
            }
            auto piece = piece_of(name, snapshot.name);
            if (piece) piece->signer = snapshot.written_by();
            by_revision.emplace(piece ? piece->first : Revision{},
                                ObjectToCopy{.object = object,
                                             .sha256 = name == data ? snapshot.sha256 : "",
                                             .piece = piece});
        }
        if (left_out_.contains(data) || left_out_.contains(manifest)) return std::nullopt;
        missing.objects.assign_range(by_revision | std::views::values);
        return missing;
    }

    Result<void> copy_all(const std::vector<SnapshotToCopy>& plan) {
        std::uint64_t total = 0;
        for (const SnapshotToCopy& one : plan)
            total += work_of(one);
        Transfer transfer("copying the backup");
        const auto copy = [&](const std::string& snapshot, const std::vector<ObjectToCopy>& objects,
                              ObjectBatch::Order order) -> Result<bool> {
            ObjectBatch batch(objects, order);
            batch.run(stores_, [&](std::uint64_t work) { transfer.add(work, total); });
            batch.add_to(copied_[snapshot]);
            for (const ObjectFailure& one : batch.failures())
                if (one.why.kind != FailureKind::refused) return std::unexpected(one.why);
            failures_.append_range(batch.failures());
            return batch.failures().empty();
        };
        using enum ObjectBatch::Order;
        for (const auto& [name, objects, manifest] : plan) {
            if (QUORATE_TRY(copy(name, objects, manifest ? any : as_listed)) && manifest)
                QUORATE_TRY(copy(name, {{.object = *manifest}}, any));
            if (std::ranges::any_of(failures_, &ObjectFailure::is_of_target)) break;
        }
        return {};
    }

    CopyResult result_of(const std::vector<SnapshotToCopy>& plan,
                         const std::vector<Failure>& damaged) {
        CopyResult result{.snapshots = {}, .left_out = damaged};
        for (const SnapshotToCopy& one : plan | std::views::reverse)
            result.snapshots.emplace_back(copied_[one.name]).name = one.name;
        result.left_out.append_range(left_out_ | std::views::values);
        return result;
    }

    const StorePair stores_;
    const CopyRequest& request_;
    std::vector<ObjectFailure> failures_;  // since the last listing
    std::map<std::string, Failure> left_out_;
    std::map<std::string, CopiedSnapshot> copied_;
};

}  // namespace

Result<CopyResult> copy_store(store::ObjectStore& from, store::ObjectStore& to,
                              const CopyRequest& request) {
    return StoreCopy({.from = &from, .to = &to}, request).run();
}

}  // namespace quorate::backup
