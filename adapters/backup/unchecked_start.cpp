#include "adapters/backup/unchecked_start.hpp"

#include <tuple>
#include <vector>

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"

template <>
struct quorate::JsonFields<quorate::backup::UncheckedStart> {
    static void of(auto& field, auto& x) {
        field("timeline", x.timeline);
        field("revision", x.seen.revision);
        field("at_us", x.seen.at);
    }
};

namespace quorate::backup {
namespace {

constexpr const char* unchecked_starts_file = "unchecked-starts.json";
constexpr Span first_read_deadline = seconds(2);

std::vector<UncheckedStart> noted_starts(const std::filesystem::path& spool) {
    const auto text = read_file(spool / unchecked_starts_file);
    if (!text || !*text) return {};
    return decoded<std::vector<UncheckedStart>>(parse_json(**text));
}

}  // namespace

std::optional<UncheckedStart> start_of(const ServingMember& member) {
    const Instant at = clock::wall();
    const auto read = member.client->committed_revision(first_read_deadline);
    const auto* revision = std::get_if<Revision>(&read);
    if (revision == nullptr) return std::nullopt;
    return UncheckedStart{member.origin.etcd_cluster, {*revision, at}};
}

void note_unchecked_start(const std::filesystem::path& spool, const UncheckedStart& start) {
    std::vector<UncheckedStart> starts = noted_starts(spool);
    // This start shows all that an earlier one at the same or a higher revision does.
    std::erase_if(starts, [&](const UncheckedStart& one) {
        return one.timeline != start.timeline ||
               (one.seen.revision >= start.seen.revision && one.seen.at <= start.seen.at);
    });
    if (starts.size() > 1) starts.resize(1);
    starts.push_back(start);
    if (make_directory(spool))
        std::ignore = replace_file(spool / unchecked_starts_file, json_line(encoded(starts)));
}

void forget_unchecked_starts(const std::filesystem::path& spool) {
    std::error_code ignored;
    std::filesystem::remove(spool / unchecked_starts_file, ignored);
}

Result<HistoryPosition> difference_at_start(const std::filesystem::path& spool,
                                            store::ObjectStore& store, const BackupOwner& cluster) {
    const std::vector<UncheckedStart> starts = noted_starts(spool);
    if (starts.empty()) return HistoryPosition{};
    const auto listed = list_snapshots(store);
    // A key that may only write is enough for a backup.
    if (!listed && listed.error().kind == FailureKind::refused) return HistoryPosition{};
    if (!listed) return std::unexpected(listed.error());
    const std::vector<StoredBackup> stored = stored_backups(*listed);
    for (const UncheckedStart& start : starts)
        if (start.timeline == cluster.timeline && was_behind_backup(stored, cluster, start.seen))
            return HistoryPosition{cluster.epoch, Revision{start.seen.revision.value + 1}};
    return HistoryPosition{};
}

}  // namespace quorate::backup
