#include "adapters/seed/restored_data.hpp"

#include <algorithm>
#include <chrono>
#include <system_error>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/seed/log_start.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "core/rules/revision_jump.hpp"

template <>
struct quorate::JsonFields<quorate::agent::PreparationJob> {
    static void of(auto& field, auto& x) {
        field("operation", x.command.operation);
        field("lineage", x.command.lineage);
        field("epoch", x.command.epoch);
        field("token", x.command.token);
        field("name", x.command.name);
        field("peer_url", x.command.peer_url);
        field("served", x.command.served);
        field("keeps_revisions", x.command.keeps_revisions);
        field("volume", x.seed.volume.root);
        field("quota", x.seed.quota);
        field("tls", x.seed.tls);
        field("is_adopted", x.seed.is_adopted);
        field("etcd", x.etcd);
        field("etcd_major", x.etcd_version.major);
        field("etcd_minor", x.etcd_version.minor);
        field("etcd_patch", x.etcd_version.patch);
        field("log", x.log);
        field("is_beginning", x.is_beginning);
        field("beginning", x.beginning);
        field("former_lineage", x.former.lineage);
        field("former_epoch", x.former.epoch);
        field("former_timeline", x.former.timeline);
        field("former_name", x.former.name);
    }
};

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

constexpr Span restore_tool_deadline = minutes(10);  // a large store takes minutes on a slow disk

fs::path restoring_folder(const disk::Volume& volume) {
    return disk::workplace(volume) / "restoring";
}

// remove_tree() needs the folder around it.
Result<void> remove_if_present(const fs::path& path) {
    return present(path) ? remove_tree(path) : Result<void>();
}

struct RestorePaths {
    RestorePaths(const disk::Volume& volume, OperationId id)
        : upload(uploads_folder(volume) / folder_name(id)),
          work(restoring_folder(volume) / folder_name(id)),
          prepared_mark(restored / "member" / ("quorate-restore-" + folder_name(id))),
          installed_mark(volume.root / "etcd" / "member" / prepared_mark.filename()) {}

    fs::path upload;
    fs::path work;
    fs::path source = work / "source";
    fs::path scratch = work / "scratch";
    fs::path restored = work / "restored";
    fs::path prepared_mark;
    fs::path installed_mark;
};

// An upload is moved, so that no later upload deletes it.
Result<StagedSource> take_source(const PreparationJob& job, const RestorePaths& paths,
                                 const FetchBeginning& fetch) {
    if (job.is_beginning && !job.beginning.empty()) {
        if (!is_staged(job.beginning)) return unavailable("is not complete yet", "the snapshot");
        return read_staged_source(job.beginning);
    }
    if (is_staged(paths.upload)) {
        QUORATE_TRY(move_durably(paths.upload, paths.source));
    } else if (job.is_beginning && !is_staged(paths.source)) {
        const Staging staging = QUORATE_TRY(Staging::begin_in(paths.source));
        QUORATE_TRY(fetch(staging));
    }
    return read_staged_source(paths.source);
}

// Each epoch between the first and the new one began with a jump, none larger than today's. When no
// member answers and the snapshot is older than they are, only the epoch shows them.
Revision earlier_jumps(Epoch new_epoch, std::int64_t jump) {
    return Revision{std::max<std::int64_t>(static_cast<std::int64_t>(new_epoch.value) - 2, 0) *
                    jump};
}

Result<void> make_restored_data(const PreparationJob& job, const RestorePaths& paths,
                                const StagedSource& source) {
    const PrepareData& command = job.command;
    if (!job.is_beginning && command.keeps_revisions != source.facts.keeps_revisions)
        return refused("was uploaded for another kind of restore", source.facts.title);
    const AuthChange auth = QUORATE_TRY(check_source(job.seed, source));
    // A package manager may have replaced etcd and its tools since the agent checked their release.
    QUORATE_TRY(process::find_etcd(job.etcd));
    const fs::path tool = QUORATE_TRY(restore_tool(job.etcd, job.etcd_version));
    QUORATE_TRY(make_directory(paths.scratch));
    const RestoredMember member{paths.scratch / "without-keys.db",
                                paths.restored,
                                job.log,
                                command.name,
                                command.peer_url,
                                command.token,
                                auth.step,
                                index_reached_on(job.seed.volume),
                                auth.kept};
    if (!source.facts.keeps_revisions) {
        const std::int64_t jump = revision_jump(clock::wall());
        const Revision served =
            std::max({command.served, source.facts.served, earlier_jumps(command.epoch, jump)});
        return restore_compacted(
            tool, member,
            {source.snapshot, served, jump, source.changes,
             backup::ancestry_record(command.lineage, command.epoch, source.facts.ancestry)},
            restore_tool_deadline);
    }
    // That file is changed in place, and the next attempt after a crash needs the source.
    const fs::path copy = paths.scratch / "snapshot.db";
    if (std::error_code error; !fs::copy_file(source.snapshot, copy, error))
        return failed("write", error.value(), copy);
    const std::vector<Fork>& forks = source.facts.ancestry;
    return restore_by_moving(
        tool, member, copy,
        forks.empty() ? "" : backup::ancestry_record(command.lineage, command.epoch, forks),
        restore_tool_deadline);
}

// The mark must not reach the disk before the data.
Result<void> mark_as_prepared(const RestorePaths& paths) {
    std::error_code error;
    for (fs::recursive_directory_iterator at(paths.restored, error), end; !error && at != end;
         at.increment(error))
        QUORATE_TRY(sync(at->path()));
    if (error) return failed("read", error.value(), paths.restored);
    return replace_file(paths.prepared_mark, "");
}

Result<void> prepare_anew(const PreparationJob& job, const RestorePaths& paths,
                          const FetchBeginning& fetch) {
    const fs::path all = paths.work.parent_path();
    for (const std::string& name : QUORATE_TRY(names_in(all)))
        if (all / name != paths.work) QUORATE_TRY(remove_tree(all / name));
    for (const fs::path& of_killed_attempt : {paths.scratch, paths.restored})
        QUORATE_TRY(remove_if_present(of_killed_attempt));
    QUORATE_TRY(make_directory(paths.work));
    const StagedSource source = QUORATE_TRY(take_source(job, paths, fetch));
    QUORATE_TRY(make_restored_data(job, paths, source));
    return mark_as_prepared(paths);
}

}  // namespace

std::string to_text(const PreparationJob& job) { return json_line(encoded(job)); }

Result<PreparationJob> parse_preparation_job(const std::string& text) {
    if (auto job = decoded_strictly<PreparationJob>(parse_json(text), "--job")) return job;
    return refused("is not the job of an agent; use quorate restore plan", "--job");
}

Result<void> prepare_data(const PreparationJob& job, const FetchBeginning& fetch) {
    const RestorePaths paths(job.seed.volume, job.command.operation);
    if (!present(paths.prepared_mark) && !present(paths.installed_mark))
        if (auto made = prepare_anew(job, paths, fetch); !made)
            return std::unexpected(with_advice(made.error(), job.seed.volume));
    // The member that still serves may need the room.
    QUORATE_TRY(remove_if_present(paths.scratch));
    return remove_if_present(paths.source);
}

Result<bool> install_data(const disk::Volume& volume, const InstallData& command) {
    const RestorePaths paths(volume, command.operation);
    const bool is_installed = present(paths.installed_mark);
    if (!is_installed && !present(paths.prepared_mark)) return false;
    if (!is_installed) QUORATE_TRY(disk::set_aside(volume, {"replaced-by-restore", clock::wall()}));
    // Before the move: under the former identity, the restored data would pass for the old data if
    // the restore is cancelled after a crash here.
    QUORATE_TRY(disk::stamp(volume, command.identity));
    if (!is_installed) QUORATE_TRY(disk::move_in(volume, paths.restored));
    return true;
}

Result<void> discard_prepared_data(const disk::Volume& volume, OperationId id,
                                   const fs::path& beginning) {
    const RestorePaths paths(volume, id);
    if (!beginning.empty() && present(paths.installed_mark))
        QUORATE_TRY(remove_if_present(beginning));
    QUORATE_TRY(remove_if_present(paths.upload));
    return remove_if_present(paths.work);
}

Result<void> delete_abandoned_restores(const disk::Volume& volume, OperationId running, Span age) {
    const auto before = fs::file_time_type::clock::now() - std::chrono::microseconds(age.us);
    for (const fs::path& all : {uploads_folder(volume), restoring_folder(volume)})
        for (const std::string& name : QUORATE_TRY(names_in(all))) {
            std::error_code error;
            const auto touched = fs::last_write_time(all / name, error);
            if (error || touched > before || name == folder_name(running)) continue;
            if (const auto unused = machine::FileLock::attempt(all / name))
                QUORATE_TRY(remove_tree(all / name));
        }
    return {};
}

}  // namespace quorate::agent
