#include "adapters/seed/volume_survey.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/member_log.hpp"
#include "adapters/disk/wal_salvage.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/seed/log_replay.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

// etcd's data directory, in its place or set aside.
struct DataFolder {
    std::string prefix;  // of the names of its sources
    fs::path member;
    DataOrigin origin;
};

// A source before its snapshot is made, and so without revision and keys.
struct SourceParts {
    FoundSource found;
    fs::path db;
    std::vector<disk::LogEntry> entries;
};
using SeeParts = std::function<Result<void>(SourceParts)>;

void add_with_size(Sha256& hash, std::string_view bytes) {
    hash.add(std::to_string(bytes.size()) + " ");
    hash.add(bytes);
}

// Not of the result: etcd 3.4 salts a password when it applies the entry.
std::string digest_with(const std::string& of_db, const std::vector<disk::LogEntry>& entries) {
    Sha256 hash;
    hash.add(of_db);
    for (const disk::LogEntry& entry : entries)
        add_with_size(hash, entry.request);
    return hex_of(hash.finish());
}

Result<std::vector<DataFolder>> data_folders(const SurveyedVolume& place) {
    const fs::path data = place.volume.root / "etcd";
    if (std::error_code error; fs::is_symlink(data, error) && !fs::exists(data, error))
        return unavailable("links to a folder that does not exist; mount that disk", data);
    const auto kept = disk::kept_data(place.volume);
    if (!kept) return std::unexpected(kept.error());
    std::vector<DataFolder> folders;
    const auto add = [&](const fs::path& root, const fs::path& member, const std::string& prefix) {
        const auto identity = disk::read_identity({root});
        if (!identity) return Result<void>(std::unexpected(identity.error()));
        DataOrigin origin;
        if (*identity) origin = {(*identity)->lineage, (*identity)->epoch, {}, {}, {}};
        const bool is_former =
            *identity && (origin.lineage != place.lineage || origin.epoch != place.epoch);
        const bool is_wanted = place.only_folder.empty() ? prefix.empty() || !is_former
                                                         : prefix == place.only_folder + "/";
        if (present(member) && is_wanted) folders.push_back({prefix, member, origin});
        return Result<void>();
    };
    if (auto added = add(place.volume.root, data / "member", ""); !added)
        return std::unexpected(added.error());
    for (const Kept& one : *kept)
        if (auto added = add(one.path, one.path / "member", one.path.filename().string() + "/");
            !added)
            return std::unexpected(added.error());
    return folders;
}

Result<void> check_release(const disk::DbFacts& db, const process::EtcdBinary& etcd) {
    const Version wrote =
        std::max(parse_version(db.storage_version), parse_version(db.cluster_version));
    if (Version{wrote.major, wrote.minor, 0} <= etcd.version) return {};
    return unavailable("is older than the data, which was written by etcd " +
                           std::to_string(wrote.major) + "." + std::to_string(wrote.minor) +
                           "; run that release",
                       "etcd " + to_text(etcd.version));
}

// Shows the database alone, and with the log if that continues it. Returns the index that the
// better one reaches. Refused: the database is damaged.
Result<LogIndex> see_database(const SurveyedVolume& place, const DataFolder& folder,
                              const std::string& file, const SeeParts& see) {
    const fs::path path = folder.member / "snap" / file;
    const auto db = disk::read_db(path);
    if (!db) return std::unexpected(db.error());
    if (auto fits = check_release(*db, place.etcd); !fits) return std::unexpected(fits.error());
    const auto digest = digest_of_database(path);
    if (!digest) return std::unexpected(digest.error());
    const LogIndex applied = db->consistent_index;
    FoundSource found{{folder.prefix + file, {}, LogPosition{db->term, applied}, applied},
                      0,
                      *digest,
                      folder.origin};
    for (const ListedMember& member : db->members)
        found.origin.members.push_back(member.id);
    // A learner that has received nothing yet has no data to offer. Each index up to the end of
    // the log would count as a write that it misses, and a restored log begins at a very high one.
    const bool is_blank =
        applied == LogIndex{} && db->key_records == 0 && db->cluster_version.empty();
    if (!is_blank) QUORATE_TRY(see({found, path, {}}));

    auto log = disk::salvage_log(folder.member / "wal", applied);
    if (!log) return std::unexpected(log.error());
    // Entries of an earlier term than the database's were replaced by a snapshot.
    if (log->entries.empty() || log->entries.front().position.term < db->term) return applied;
    const LogPosition last = log->entries.back().position;
    found.source = {found.source.name + "+log", {}, last, log->committed};
    found.digest = digest_with(*digest, log->entries);
    if (auto seen = see({found, path, std::move(log->entries)}); !seen)
        return std::unexpected(seen.error());
    return last.index;
}

Result<void> see_folder(const SurveyedVolume& place, DataFolder folder, VolumeSurvey& survey,
                        const SeeParts& see) {
    auto log = disk::salvage_log(folder.member / "wal", LogIndex{});
    if (!log) return std::unexpected(log.error());
    if (!log->begins_empty) log->entries = std::vector<disk::LogEntry>();
    folder.origin.cluster_id = log->cluster_id;
    folder.origin.member_id = log->member_id;
    survey.logs.push_back({folder.origin, log->last, log->commit});

    const auto files = names_in(folder.member / "snap");
    if (!files && files.error().kind != FailureKind::refused) return std::unexpected(files.error());
    LogIndex reached;
    for (const std::string& file : files.value_or(std::vector<std::string>())) {
        if (file != "db" && !file.ends_with(".snap.db")) continue;
        const auto index = see_database(place, folder, file, see);
        if (!index && index.error().kind != FailureKind::refused)
            return std::unexpected(index.error());
        if (index)
            reached = std::max(reached, *index);
        else
            survey.damage.push_back(folder.prefix + file + ": " + index.error().what);
    }
    if (log->entries.empty() || log->entries.back().position.index <= reached) return {};
    FoundSource found{{folder.prefix + "log", {}, log->entries.back().position, log->committed},
                      0,
                      digest_with("", log->entries),
                      folder.origin};
    return see({std::move(found), {}, std::move(log->entries)});
}

Result<void> see_volume(const SurveyedVolume& place, VolumeSurvey& survey, const SeeParts& see) {
    if (auto made = make_directory(place.scratch); !made) return made;
    const auto folders = data_folders(place);
    if (!folders) return std::unexpected(folders.error());
    for (const DataFolder& folder : *folders) {
        const auto log = disk::read_member_log(disk::files_of_member(folder.member));
        const auto with_v2_keys = [&](SourceParts parts) {
            parts.found.v2_keys = log ? log->v2_keys.value_or(0) : 0;
            return see(std::move(parts));
        };
        if (auto seen = see_folder(place, folder, survey, with_v2_keys); !seen) return seen;
    }
    return {};
}

Result<revisions::Content> content_of_parts(const SurveyedVolume& place, SourceParts& parts) {
    if (parts.entries.empty()) return revisions::read_content(parts.db);
    const Scratch snapshot(place.scratch / "source.db");
    if (auto made = write_replayed_snapshot(
            {parts.db, std::move(parts.entries), place.etcd, place.scratch}, snapshot.path());
        !made)
        return std::unexpected(made.error());
    return revisions::read_content(snapshot.path());
}

}  // namespace

Result<std::string> digest_of_database(const fs::path& db) {
    Sha256 hash;
    const auto walked = disk::walk_db(db, [&](const disk::DbRecord& record) {
        for (const std::string_view part : {record.bucket, record.key, record.value})
            add_with_size(hash, part);
    });
    if (!walked) return std::unexpected(walked.error());
    return hex_of(hash.finish());
}

Result<VolumeSurvey> survey_volume(const SurveyedVolume& place) {
    VolumeSurvey survey;
    const auto seen = see_volume(place, survey, [&](SourceParts parts) -> Result<void> {
        const auto content = content_of_parts(place, parts);
        if (!content && content.error().kind != FailureKind::refused)
            return std::unexpected(content.error());
        if (!content) {
            survey.failures.push_back(parts.found.source.name + ": " + content.error().what);
            return {};
        }
        parts.found.source.revision = content->revision;
        parts.found.keys = content->keys;
        survey.sources.push_back(std::move(parts.found));
        return {};
    });
    if (!seen) return std::unexpected(seen.error());
    return survey;
}

Result<void> write_source(const SurveyedVolume& place, const std::string& name,
                          const std::string& digest, const fs::path& to) {
    VolumeSurvey ignored;
    std::optional<SourceParts> wanted;
    auto seen = see_volume(place, ignored, [&](SourceParts parts) -> Result<void> {
        if (parts.found.source.name == name && parts.found.digest == digest)
            wanted = std::move(parts);
        return {};
    });
    if (!seen) return seen;
    if (!wanted)
        return refused("has changed since the plan was made; run quorate recover plan again",
                       place.volume.root);
    return write_replayed_snapshot(
        {wanted->db, std::move(wanted->entries), place.etcd, place.scratch}, to);
}

}  // namespace quorate::agent
