#include "tools/quorate/server/source_watch.hpp"

#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/migration/client_switch.hpp"
#include "adapters/migration/open_source.hpp"
#include "adapters/status/split_note.hpp"
#include "core/rules/migrated_source.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/server/migration.hpp"

namespace quorate::cli {
namespace {

constexpr Span between_looks = seconds(5);
// A database logs each login that fails.
constexpr Span between_looks_while_silent = seconds(30);
// After so long without an answer, a pod takes the old store for gone.
constexpr std::chrono::days silence_max{7};

std::filesystem::path volume_of_keeper(const machine::Layout& layout) {
    return is_pod(layout) ? kube::pod_data_dir : layout.replica(migration_replica(layout));
}

// Its time of modification is when the old store began not to answer.
std::filesystem::path note_of_silence(const migration::MigrationFiles& files) {
    return files.folder() / "migration-silent";
}

Result<void> report_split(const machine::Layout& layout, const migration::MigrationState& state) {
    if (!source_was_reopened(layout, state))
        QUORATE_TRY(replace_file(note_of_reopened_source(layout), state.token));
    const std::string& place = state.source.place;
    return agent::write_split_note(
        volume_of_keeper(layout),
        {place.substr(0, place.find('?')),
         std::string("choose one of the two stores; for the commands, run") +
             (is_pod(layout) || layout.is_of_up() ? "" : " on that server"),
         migrate_command(layout, "status")});
}

// Under the lock, so that it cannot undo an abort.
Result<void> close_source_again(const machine::Layout& layout, migration::Source& source) {
    const migration::MigrationFiles files = migration_files(layout);
    const auto alone = QUORATE_TRY(machine::FileLock::wait(files.lock()));
    const auto now = QUORATE_TRY(files.read_state());
    if (present(files.request()) || !now || now->phase != MigrationPhase::done) return {};
    QUORATE_TRY(source.close());
    warn(source.name() +
         ": accepted writes again after its migration; it had taken none, and is closed again");
    return {};
}

// The look at the new cluster comes last, because the way back closes that cluster first.
SourceVerdict verdict_with_own_cluster(const machine::Layout& layout, SourceSighting seen,
                                       migration::Source* source) {
    if (verdict_on_source(seen) == SourceVerdict::leave) return SourceVerdict::leave;
    const auto own = local_remote(layout)->member(MemberChoice::leader);
    // The switch may have given the old store's address to the new cluster.
    if (!own || (source != nullptr && source->is_cluster(own->origin.etcd_cluster).value_or(true)))
        return SourceVerdict::leave;
    const MemberStatus status = own->client->status(ask_deadline);
    seen.target_is_open = status.answers && !status.alarm_corrupt;
    return verdict_on_source(seen);
}

Result<bool> is_gone_for_long(const migration::MigrationFiles& files, bool has_answered) {
    const std::filesystem::path note = note_of_silence(files);
    if (has_answered && present(note)) QUORATE_TRY(remove_tree(note));
    if (has_answered) return false;
    if (!present(note)) QUORATE_TRY(replace_file(note, ""));
    std::error_code error;
    const auto since = std::filesystem::last_write_time(note, error);
    return !error && std::filesystem::file_time_type::clock::now() - since >= silence_max;
}

bool keeps_credentials(const machine::Layout& layout, const migration::MigrationState& state) {
    return is_pod(layout) && !(state.source.keys.empty() && state.source.password_file.empty());
}

// `seen`: the state for which the watch is to end. A new plan may have taken its place.
Result<void> end_watch_of(const machine::Layout& layout, const migration::MigrationState& seen) {
    const migration::MigrationFiles files = migration_files(layout);
    const auto alone = QUORATE_TRY(machine::FileLock::wait(files.lock()));
    const auto now = files.read_state().value_or(std::nullopt);
    return !now || now->phase == seen.phase ? end_watch(layout, seen) : Result<void>();
}

}  // namespace

Result<bool> look_at_source(const machine::Layout& layout, const migration::MigrationState& state) {
    const Scratch scratch(scratch_path(migration_workplace(layout), "migration"));
    const auto opened = open_source(state.source, scratch.path());
    migration::Source* const source = opened ? opened->get() : nullptr;
    SourceSighting seen{state.phase, true, true, state.revision, {}};
    if (source != nullptr) {
        const auto is_closed = source->is_closed();
        const auto newest = source->last_write();
        if (!is_closed || !newest) return false;
        seen.source_is_open = !*is_closed;
        seen.newest = *newest;
    } else if (!is_directory_of_running_etcd(state.source)) {
        return false;
    }
    switch (verdict_with_own_cluster(layout, seen, source)) {
        case SourceVerdict::leave:
            break;
        case SourceVerdict::close_again:
            // The next look finds a write that has come just before.
            if (source != nullptr && !source_was_reopened(layout, state) &&
                close_source_again(layout, *source))
                break;
            [[fallthrough]];
        case SourceVerdict::report_split:
            // An abort may have opened the old store meanwhile, and `finish` may have ended this.
            if (const migration::MigrationFiles files = migration_files(layout);
                !present(files.request()) && !present(files.unwatched()))
                QUORATE_TRY(report_split(layout, state));
            break;
    }
    return true;
}

Result<void> watch_source(const machine::Layout& layout) {
    const migration::MigrationFiles files = migration_files(layout);
    const migration::FolderChanges changes(files.folder());
    const auto goes_on = [&] { return files.need_process() && !present(files.request()); };
    while (goes_on()) {
        // The commands report a file that cannot be read.
        const auto state =
            files.read_state().value_or(std::nullopt).value_or(migration::MigrationState{});
        if (!source_needs_watching(state.phase)) return end_watch_of(layout, state);
        // A split stays a problem although the old store is gone, or the volume is new.
        const bool is_split = source_was_reopened(layout, state);
        if (is_split) QUORATE_TRY(report_split(layout, state));
        const bool has_answered = QUORATE_TRY(look_at_source(layout, state));
        if (keeps_credentials(layout, state) && state.phase == MigrationPhase::done &&
            QUORATE_TRY(is_gone_for_long(files, has_answered))) {
            if (!is_split) return end_watch_of(layout, state);
            QUORATE_TRY(remove_tree(files.credentials()));
        }
        const Instant next =
            clock::since_boot() + (has_answered ? between_looks : between_looks_while_silent);
        for (Instant now = clock::since_boot(); now < next && goes_on(); now = clock::since_boot())
            changes.await(std::min(next - now + milliseconds(1), between_looks));
    }
    // `finish` may have come in the middle of a look.
    return present(files.unwatched()) ? agent::remove_split_note(volume_of_keeper(layout))
                                      : Result<void>();
}

Result<void> end_watch(const machine::Layout& layout, const migration::MigrationState& state) {
    const migration::MigrationFiles files = migration_files(layout);
    if (state.phase == MigrationPhase::done || state.phase == MigrationPhase::aborted)
        QUORATE_TRY(remove_tree(files.credentials()));
    QUORATE_TRY(remove_tree(note_of_silence(files)));
    QUORATE_TRY(agent::remove_split_note(volume_of_keeper(layout)));
    return replace_file(files.unwatched(), "");
}

bool lacks_credentials(const machine::Layout& layout, const migration::MigrationState& state) {
    return keeps_credentials(layout, state) && !present(migration_files(layout).credentials());
}

}  // namespace quorate::cli
