#include "adapters/revisions/import/deltas.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "adapters/base/base64.hpp"
#include "adapters/base/file_writer.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/inflater.hpp"
#include "adapters/revisions/change.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/revisions/import/lease_times.hpp"
#include "adapters/revisions/kube_roots.hpp"
#include "adapters/revisions/merge.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

constexpr std::size_t sha256_size = 32;
// It is written after 10 MiB of events by default, and read into memory.
constexpr std::size_t delta_max = std::size_t{1} << 30;

struct Part {
    std::string object;
    bool full = false;
    Revision first;
    Revision last;
    std::int64_t made_at = 0;  // in seconds since the Unix epoch
};

std::optional<std::int64_t> take_number(std::string_view& text) {
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || number < 0) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (text.starts_with('-')) text.remove_prefix(1);
    return number;
}

std::optional<Part> parse_name(const std::string& object) {
    std::string_view name = object;
    Part file;
    file.object = object;
    file.full = name.starts_with("Full-");
    if (!file.full && !name.starts_with("Incr-")) return std::nullopt;
    name.remove_prefix(5);
    const auto first = take_number(name);
    const auto last = take_number(name);
    const auto made_at = take_number(name);
    if (!first || !last || !made_at) return std::nullopt;
    file.first = Revision{*first};
    file.last = Revision{*last};
    file.made_at = *made_at;
    return file;
}

std::vector<Part> files_of(const std::vector<store::Object>& objects, bool full) {
    std::vector<Part> files;
    for (const store::Object& object : objects)
        if (auto file = parse_name(object.name); file && file->full == full)
            files.push_back(std::move(*file));
    return files;
}

Result<std::string> read_text(store::ObjectStore& store, const std::string& object) {
    std::string text;
    const auto take = [&](std::string_view bytes) -> Result<void> {
        if (text.size() + bytes.size() > delta_max) return refused("is too large", object);
        text += bytes;
        return {};
    };
    std::optional<store::Inflater> inflater;
    bool begun = false;
    auto read = store.read(object, [&](std::string_view bytes) {
        if (!std::exchange(begun, true) && !bytes.starts_with('['))
            inflater.emplace(store::Wrapping::gzip_or_zlib, take);
        return inflater ? inflater->write(bytes) : take(bytes);
    });
    if (read && inflater) read = inflater->finish();
    if (!read && read.error().kind == FailureKind::refused)
        return refused("is damaged: " + read.error().what, object);
    if (!read) return std::unexpected(read.error());
    Sha256 hash;
    const std::size_t size = text.size() - std::min(text.size(), sha256_size);
    hash.add(std::string_view(text).substr(0, size));
    if (hash.finish() != std::string_view(text).substr(size)) return refused("is damaged", object);
    text.resize(size);
    return text;
}

std::string bytes_in(const Json& object, const char* key) {
    const auto bytes = from_base64(object.value(key, ""));
    if (!bytes)
        throw Json::other_error::create(500, std::string(key) + " is not valid base64", &object);
    return *bytes;
}

// One event, as Go's clientv3.Event is written: what is zero or empty is left out.
etcd::Change change_of(const Json& event) {
    const Json& kv = event.at("kv");
    etcd::Change change;
    change.revision = Revision{kv.at("mod_revision").get<std::int64_t>()};
    change.deletes = event.value("type", 0) == 1;
    change.key = bytes_in(kv, "key");
    change.lease = kv.value("lease", std::int64_t{0});
    change.record = change.deletes ? record_of({.key = change.key})
                                   : record_of({.key = change.key,
                                                .value = bytes_in(kv, "value"),
                                                .created = kv.value("create_revision", 0L),
                                                .modified = change.revision.value,
                                                .version = kv.value("version", 0L),
                                                .lease = change.lease});
    return change;
}

class Applying {
  public:
    // `from`: the revision of the snapshot.
    Applying(NewestChanges& changes, Revision from, LeaseTimes& leases, KubeRoots roots)
        : changes_(changes),
          last_{from.value, INT64_MAX},
          leases_(leases),
          roots_(std::move(roots)) {}

    Result<void> take(const std::string& text, const Part& delta) {
        const std::string& object = delta.object;
        const auto each = [&](int depth, Json::parse_event_t event, Json& parsed) {
            if (depth != 1 || event != Json::parse_event_t::object_end) return true;
            add(change_of(parsed.at("etcdEvent")));
            return false;  // is not kept, so that memory does not grow
        };
        try {
            // The caller has limited the size, and no item is kept.
            const Json left = parse_json(text, text.size(), each);
            if (!left.is_array()) return refused("is damaged: it is not a list in JSON", object);
        } catch (const Json::exception& error) {
            return refused(std::string("is damaged: ") + error.what(), object);
        }
        if (revision_ != delta.last)
            return refused("its last revision differs from the one in its name", object);
        return added_;
    }

    bool has_gap() const { return has_gap_; }

    // The keys that exist at the end with a lease whose time was guessed, and that lease.
    const std::map<std::string, std::int64_t>& guessed() const { return guessed_; }

  private:
    void add(etcd::Change change) {
        number_ = change.revision == revision_ ? number_ + 1 : 0;
        revision_ = change.revision;
        change.number = number_;
        roots_.note(change.key);
        const auto usual = lease_time_in_kubernetes(roots_.split(change.key));
        if (change.lease != 0) leases_[change.lease] = usual.value_or(unknown_lease_time);
        if (change.lease != 0 && !usual)
            guessed_[change.key] = change.lease;
        else
            guessed_.erase(change.key);
        const Place place = key_of(change).place;
        if (place <= last_ || !added_) return;
        // Over all keys revisions are dense: a missing number is a lost change.
        has_gap_ |= place.main - 1 > last_.main;
        last_ = place;
        added_ = changes_.add(change);
    }

    NewestChanges& changes_;
    Place last_;  // files may repeat changes
    bool has_gap_ = false;
    Result<void> added_;
    LeaseTimes& leases_;
    KubeRoots roots_;
    std::map<std::string, std::int64_t> guessed_;
    Revision revision_;
    std::int64_t number_ = 0;
};

// What the changes after the full snapshot `base` do not record.
Result<std::vector<Loss>> losses_of_deltas(const fs::path& base,
                                           std::map<std::string, std::int64_t> guessed) {
    std::set<std::int64_t> known;
    bool has_users = false;
    QUORATE_TRY(disk::walk_db_without(base, "key", [&](const disk::DbRecord& record) {
        if (record.bucket == "lease") known.insert(granted_lease(record.value).id);
        has_users |= record.bucket == "authUsers" || record.bucket == "authRoles";
    }));
    std::erase_if(guessed, [&](const auto& key) { return known.contains(key.second); });
    std::vector<Loss> losses;
    if (has_users)
        losses.push_back({LossKind::users,
                          "has etcd's users and roles only as of its last full snapshot, so later "
                          "changes of them would be missing"});
    if (!guessed.empty())
        losses.push_back(
            {LossKind::lease_times, "does not record how long the lease of " +
                                        guessed.begin()->first.substr(0, 200) +
                                        (guessed.size() == 1 ? "" : " and those of other keys") +
                                        " should last, so such a lease would get " +
                                        std::to_string(unknown_lease_time.us / 1'000'000) + " s"});
    return losses;
}

// The files that follow the revision without a gap.
std::vector<Part> chain_after(std::vector<Part> deltas, Revision reached) {
    std::sort(deltas.begin(), deltas.end(), [](const Part& a, const Part& b) {
        return std::pair(a.first, b.last) < std::pair(b.first, a.last);
    });
    std::vector<Part> chain;
    for (Part& delta : deltas) {
        if (delta.last <= reached || delta.first.value > reached.value + 1) continue;
        reached = delta.last;
        chain.push_back(std::move(delta));
    }
    return chain;
}

Result<void> download(store::ObjectStore& store, const std::string& object, const fs::path& to) {
    const auto file = QUORATE_TRY(FileWriter::create(to, to.string() + ".part"));
    auto read = store.read(object, [&](std::string_view bytes) { return file->write(bytes); });
    return read ? file->finish() : read;
}

// A full disk says nothing about the object.
std::unexpected<Failure> damaged_object(const Failure& why, const std::string& object) {
    return why.kind == FailureKind::refused ? refused(why.what, object) : std::unexpected(why);
}

Result<FromDeltas> merged(store::ObjectStore& store, const Part& full,
                          const std::vector<Part>& deltas, const fs::path& to) {
    const Scratch packed(to.string() + ".packed");
    const Scratch base(to.string() + ".base");
    QUORATE_TRY(download(store, full.object, packed.path()));
    if (auto unpacked = unpack_snapshot(packed.path(), base.path()); !unpacked)
        return damaged_object(unpacked.error(), full.object);
    const auto content = read_content(base.path());
    if (!content) return refused(content.error().what, full.object);
    FromDeltas done{full.object, content->revision, {}};
    // What was written before the full one and goes beyond it is of a history that was given up.
    std::vector<Part> later = deltas;
    std::erase_if(later, [&](const Part& delta) { return delta.made_at < full.made_at; });
    const std::vector<Part> chain = chain_after(later, content->revision);
    if (!chain.empty()) done.revision = chain.back().last;
    const auto newest = std::max_element(
        later.begin(), later.end(), [](const Part& a, const Part& b) { return a.last < b.last; });
    if (newest != later.end() && newest->last > done.revision)
        done.note = "changes after revision " + std::to_string(done.revision.value) +
                    " are missing, so later changes cannot be used";
    if (!chain.empty()) {
        auto roots = read_kube_roots(base.path());
        if (!roots) return damaged_object(roots.error(), full.object);
        NewestChanges changes(base.path().string() + ".changes", content->revision, Keep::newest);
        LeaseTimes leases;
        Applying applying(changes, content->revision, leases, std::move(*roots));
        for (const Part& delta : chain) {
            const auto text = QUORATE_TRY(read_text(store, delta.object));
            QUORATE_TRY(applying.take(text, delta));
        }
        auto losses = losses_of_deltas(base.path(), applying.guessed());
        if (!losses) return damaged_object(losses.error(), full.object);
        done.losses = std::move(*losses);
        if (applying.has_gap())
            return refused(
                "changes before revision " + std::to_string(done.revision.value) + " are missing",
                full.object);
        QUORATE_TRY(changes.finish());
        if (auto finished = merge_into_snapshot({base.path(), changes, leases, done.revision});
            !finished)
            return damaged_object(finished.error(), full.object);
    }
    std::error_code error;
    fs::rename(base.path(), to, error);
    if (error) return failed("rename", error.value(), to);
    return done;
}

}  // namespace

bool has_deltas(const std::vector<store::Object>& objects) {
    return !files_of(objects, true).empty();
}

Result<FromDeltas> fetch_with_deltas(store::ObjectStore& store, const fs::path& to) {
    const auto objects = QUORATE_TRY(store.objects());
    std::vector<Part> deltas = files_of(objects, false);
    std::vector<Part> fulls = files_of(objects, true);
    std::sort(fulls.begin(), fulls.end(),
              [](const Part& a, const Part& b) { return a.made_at > b.made_at; });
    std::string notes;
    const auto note = [&](const std::string& text) {
        notes += (notes.empty() || text.empty() ? "" : "; ") + text;
    };
    while (!fulls.empty()) {
        auto done = merged(store, fulls.front(), deltas, to);
        if (done) {
            note(done->note);
            done->note = notes;
            return done;
        }
        const Failure& why = done.error();
        if (why.kind != FailureKind::refused) return done;
        note(why.where + ": " + why.what);
        // Others may hold the same revisions.
        if (std::erase_if(deltas, [&](const Part& one) { return one.object == why.where; }) == 0)
            fulls.erase(fulls.begin());
    }
    return refused(notes.empty() ? "contains no full snapshot (Full-*)" : notes, "the store");
}

}  // namespace quorate::revisions
