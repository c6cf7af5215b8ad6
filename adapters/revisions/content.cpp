#include "adapters/revisions/content.hpp"

#include <algorithm>
#include <functional>
#include <string_view>
#include <tuple>
#include <vector>

#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

// Finds the newest record of each key. Only a hash of the key is kept: two keys with the same one
// would count as one.
class NewestRecords {
  public:
    struct Record {
        std::uint64_t key = 0;  // its hash
        Place place;
        bool deletes = false;
        std::uint32_t content = 0;  // its checksum
    };

    void add(const RecordKey& key, std::string_view value, std::uint32_t content = 0) {
        all_.push_back({disk::fnv1a64(user_key(value)), key.place, key.deletes, content});
    }

    // The records of the keys that exist, sorted by key.
    std::vector<Record> live() && {
        std::sort(all_.begin(), all_.end(), [](const Record& a, const Record& b) {
            return std::tie(a.key, a.place) < std::tie(b.key, b.place);
        });
        std::size_t kept = 0;
        for (std::size_t i = 0; i < all_.size(); ++i) {
            const bool last = i + 1 == all_.size() || all_[i + 1].key != all_[i].key;
            if (last && !all_[i].deletes) all_[kept++] = all_[i];
        }
        all_.resize(kept);
        return std::move(all_);
    }

  private:
    std::vector<Record> all_;
};

// "/service/" for /service/a/leader.
std::string prefix_of(std::string_view key, const std::map<std::string, Changes>& known) {
    constexpr std::size_t rows_max = 100;  // each key could have a prefix of its own
    const std::size_t slash = std::min(key.find('/', 1), key.rfind('/'));
    const std::string prefix(slash == std::string_view::npos ? "" : key.substr(0, slash + 1));
    return !prefix.empty() && (known.size() < rows_max || known.contains(prefix)) ? prefix
                                                                                  : "other keys";
}

void list_key(KeyChanges& keys, std::string_view key, KeyChange::What what) {
    ++keys.count;
    keys.first.insert({std::string(key), what});
    if (keys.first.size() > KeyChanges::listed_max) keys.first.erase(std::prev(keys.first.end()));
}

void count_change(Comparison& comparison, const KubeRoots& roots, std::string_view key,
                  KeyChange::What what) {
    const auto kind = kube_row_of(key, roots);
    Changes& of = comparison.by_kind[kind ? *kind : prefix_of(key, comparison.by_kind)];
    ++(what == KeyChange::What::lost   ? of.lost
       : what == KeyChange::What::back ? of.back
                                       : of.older);
    if (!kind) list_key(comparison.other_keys, key, what);
}

// The lease of a record and the checksum of its value: either may name the holder of a lock.
using LockHolder = std::pair<std::int64_t, std::uint32_t>;
LockHolder holder_of(std::string_view record) {
    return {lease_of(record), wire::crc32c(user_value(record))};
}

// The API server puts "k8s:enc:aescbc:v1:key1:" before what it encrypted
// (kubernetes apiserver pkg/server/options/encryptionconfig/config.go).
std::string encryption_of(std::string_view value) {
    constexpr std::string_view mark = "k8s:enc:";
    if (!value.starts_with(mark)) return {};
    value.remove_prefix(mark.size());
    const std::string_view provider = value.substr(0, value.find(':'));
    const std::size_t version = value.find(':', provider.size() + 1);
    if (version == std::string_view::npos) return std::string(provider);
    const std::string_view rest = value.substr(version + 1, 100);
    return std::string(provider) + " " + std::string(rest.substr(0, rest.find(':')));
}

void note_other_record(const disk::DbRecord& record, Content& content) {
    if (record.bucket == ancestry_bucket && record.key == ancestry_key)
        content.ancestry = record.value;
    if (record.bucket != "auth") return;
    if (record.key == "authEnabled") content.auth.enabled = record.value == "\1";
    if (record.key == "authRevision" && record.value.size() == 8)
        content.auth.revision = disk::load_be64(record.value);
}

using Visit = std::function<void(const RecordKey& key, std::string_view value)>;

Result<void> each_record(const std::filesystem::path& db, const Visit& visit) {
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "key") visit(RecordKey(record.key), record.value);
    }));
    return {};
}

// Also notes the roots that it passes.
Result<std::vector<NewestRecords::Record>> live_records(const std::filesystem::path& db,
                                                        KubeRoots& roots) {
    NewestRecords newest;
    QUORATE_TRY(each_record(db, [&](const RecordKey& key, std::string_view value) {
        newest.add(key, value, wire::crc32c(value));
        roots.note(user_key(value));
    }));
    return std::move(newest).live();
}

const NewestRecords::Record* find(const std::vector<NewestRecords::Record>& all,
                                  std::uint64_t key) {
    const auto found = std::lower_bound(
        all.begin(), all.end(), key,
        [](const auto& record, std::uint64_t wanted) { return record.key < wanted; });
    return found != all.end() && found->key == key ? &*found : nullptr;
}

}  // namespace

Result<Content> read_content(const std::filesystem::path& db) {
    Content content;
    NewestRecords newest;
    const auto raise = [&](const RecordKey& key) {
        content.revision.value = std::max(content.revision.value, key.place.main);
    };
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (is_compact_revision(record)) raise(RecordKey(record.value));
        if (record.bucket != "key") return note_other_record(record, content);
        const RecordKey key(record.key);
        raise(key);
        newest.add(key, record.value);
        ++content.records;
    }));
    content.keys = std::move(newest).live().size();
    return content;
}

Result<LogHash> read_log_hash(const std::filesystem::path& db) {
    LogHash log;
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "key") log.add(RecordKey(record.key), record.value);
        if (is_compact_revision(record))
            log.compacted(Revision{RecordKey(record.value).place.main});
    }));
    return log;
}

Result<Comparison> compare_content(const std::filesystem::path& snapshot,
                                   const std::filesystem::path& today, const AuthFacts& auth) {
    using enum KeyChange::What;
    KubeRoots roots;
    const auto then = QUORATE_TRY(live_records(snapshot, roots));
    const auto now = QUORATE_TRY(live_records(today, roots));
    const auto users_then = QUORATE_TRY(read_users(snapshot));
    const auto users_now = QUORATE_TRY(read_users(today));
    const Users restored =
        after_step(keeps_todays_users(auth) ? users_now : users_then, auth_step(auth));
    Comparison comparison;
    comparison.users = compare_users(restored, users_now);
    comparison.authentication = restored.enabled;
    comparison.authentication_today = users_now.enabled;
    std::map<std::uint64_t, LockHolder> holders;  // of keys with a lease that were changed since
    const auto is_live = [](const NewestRecords::Record* record, const RecordKey& key) {
        return record != nullptr && record->place == key.place;
    };
    auto read = each_record(snapshot, [&](const RecordKey& key, std::string_view value) {
        const std::uint64_t hash = disk::fnv1a64(user_key(value));
        const NewestRecords::Record* record = find(then, hash);
        if (!is_live(record, key)) return;
        if (const std::string by = encryption_of(user_value(value)); !by.empty())
            comparison.encrypted_by.insert(by);
        constexpr std::string_view bootstrap = "/bootstrap/";
        if (const std::string_view name = user_key(value); name.starts_with(bootstrap))
            comparison.k3s_tokens.emplace(name.substr(bootstrap.size()));
        const NewestRecords::Record* successor = find(now, hash);
        if (successor != nullptr && successor->content == record->content) return;
        count_change(comparison, roots, user_key(value), successor == nullptr ? back : older);
        if (lease_of(value) == 0 || !roots.split(user_key(value)).root.empty()) return;
        if (successor == nullptr)
            list_key(comparison.locks, user_key(value), back);
        else
            holders[hash] = holder_of(value);
    });
    if (!read) return std::unexpected(read.error());
    read = each_record(today, [&](const RecordKey& key, std::string_view value) {
        const std::uint64_t hash = disk::fnv1a64(user_key(value));
        if (!is_live(find(now, hash), key)) return;
        if (find(then, hash) == nullptr) count_change(comparison, roots, user_key(value), lost);
        if (const auto held = holders.find(hash);
            held != holders.end() && held->second != holder_of(value))
            list_key(comparison.locks, user_key(value), older);
    });
    if (!read) return std::unexpected(read.error());
    return comparison;
}

}  // namespace quorate::revisions
