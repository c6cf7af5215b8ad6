#include "adapters/revisions/usage.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <map>
#include <unordered_map>

#include "adapters/base/files.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "adapters/revisions/kube_roots.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

// A record takes about 50 bytes at least, so a part has some 300,000 keys at most. The number of
// parts is enough for 8 GiB, and stays below the usual limit of open files.
constexpr std::uint64_t db_bytes_per_part = 16 << 20;
constexpr std::uint64_t parts_max = 512;
constexpr std::size_t row_name_max = 200;

struct SpilledRecord {
    std::uint64_t key = 0;  // its hash: two keys with the same one would count as one
    std::int64_t revision = 0;
    std::uint32_t size = 0;
    std::uint16_t row = 0;
    std::uint16_t deletes = 0;
};

// All records of a key are in one part, in the order of their revisions.
Result<void> count_part(const std::filesystem::path& part, Usage& usage) {
    struct Sizes {
        std::uint32_t now = 0;  // 0: the key does not exist
        std::uint32_t at_compaction = 0;
        std::uint16_t row = 0;
    };
    std::unordered_map<std::uint64_t, Sizes> keys;
    std::ifstream file(part, std::ios::binary);
    for (SpilledRecord record; file.read(reinterpret_cast<char*>(&record), sizeof record);) {
        Sizes& sizes = keys[record.key];
        sizes.row = record.row;
        sizes.now = record.deletes != 0 ? 0 : record.size;
        if (record.revision <= usage.compacted.value) sizes.at_compaction = sizes.now;
        usage.rows[record.row].history.value += record.size;
    }
    if (!file.eof()) return failed("read", errno, part);
    for (const auto& [key, sizes] : keys) {
        UsageRow& row = usage.rows[sizes.row];
        if (sizes.now != 0) ++row.keys;
        row.live.value += sizes.now;
        row.history.value -= sizes.now;
        row.growth += std::int64_t{sizes.now} - sizes.at_compaction;
    }
    return {};
}

void add_up_and_sort(Usage& usage) {
    for (const UsageRow& row : usage.rows) {
        usage.total.keys += row.keys;
        usage.total.live.value += row.live.value;
        usage.total.history.value += row.history.value;
        usage.total.growth += row.growth;
    }
    std::ranges::stable_sort(usage.rows, std::greater(), [](const UsageRow& row) {
        return row.live.value + row.history.value;
    });
}

}  // namespace

std::string row_name_of(std::string_view key, const std::string& prefix, const KubeRoots& roots) {
    if (const auto row = prefix.empty() ? kube_row_of(key, roots) : std::nullopt) return *row;
    const std::size_t slash = key.find('/', std::max<std::size_t>(prefix.size(), 1));
    if (slash != std::string_view::npos) return std::string(key.substr(0, slash + 1));
    return prefix.empty() ? "(no prefix)" : prefix;
}

Result<Usage> read_usage(const std::filesystem::path& db, const std::string& prefix,
                         const std::filesystem::path& folder) {
    std::error_code error;
    const std::uint64_t file_size = std::filesystem::file_size(db, error);
    if (error) return failed("read", error.value(), db);
    QUORATE_TRY(make_directory(folder));
    std::vector<std::ofstream> parts(std::min(file_size / db_bytes_per_part + 1, parts_max));
    for (std::size_t i = 0; i < parts.size(); ++i) {
        parts[i].open(folder / std::to_string(i), std::ios::binary);
        if (!parts[i]) return failed("create a file", errno, folder);
    }

    KubeRoots roots;
    if (prefix.empty()) roots = QUORATE_TRY(read_kube_roots(db));
    Usage usage;
    usage.total.name = "total";
    std::map<std::string, std::uint16_t> rows;
    const auto row_of = [&](std::string_view key) {
        std::string name = row_name_of(key, prefix, roots).substr(0, row_name_max);
        if (rows.size() >= usage_rows_max && !rows.contains(name)) name = "(other prefixes)";
        const auto [row, is_new] = rows.try_emplace(name, static_cast<std::uint16_t>(rows.size()));
        if (is_new) usage.rows.push_back({name});
        return row->second;
    };
    const auto see = [&](const disk::DbRecord& record) {
        if (is_compact_revision(record))
            usage.compacted =
                std::max(usage.compacted, Revision{RecordKey(record.value).place.main});
        if (record.bucket != "key") return;
        const RecordKey at(record.key);
        usage.revision = std::max(usage.revision, Revision{at.place.main});
        const std::string_view key = user_key(record.value);
        if (!key.starts_with(prefix)) return;
        const SpilledRecord spilled{
            disk::fnv1a64(key), at.place.main,
            static_cast<std::uint32_t>(record.key.size() + record.value.size()), row_of(key),
            at.deletes};
        parts[spilled.key % parts.size()].write(reinterpret_cast<const char*>(&spilled),
                                                sizeof spilled);
    };
    const disk::DbPages pages = QUORATE_TRY(disk::walk_db(db, see));
    usage.revision = std::max(usage.revision, usage.compacted);
    usage.size.value = file_size / pages.size * pages.size;
    const auto used = static_cast<std::uint64_t>(std::ranges::count(pages.used, true));
    usage.free.value = usage.size.value - std::min(usage.size.value, used * pages.size);

    for (std::size_t i = 0; i < parts.size(); ++i) {
        parts[i].close();
        if (!parts[i]) return failed("write", errno, folder);
        QUORATE_TRY(count_part(folder / std::to_string(i), usage));
    }
    add_up_and_sort(usage);
    return usage;
}

}  // namespace quorate::revisions
