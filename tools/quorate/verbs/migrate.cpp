// quorate migrate: takes over the content of another store, with all its revisions, while that
// store goes on to serve. `plan` shows what comes; `apply` needs the token of exactly that plan.
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>

#include "adapters/base/lock_holders.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/places/machine/file_lock.hpp"
#include "core/base/names.hpp"
#include "core/explain.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/interrupted.hpp"
#include "tools/quorate/migration_run.hpp"
#include "tools/quorate/migration_source.hpp"
#include "tools/quorate/migration_state.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/verbs/migrate_plan.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct MigrateArguments {
    std::string dir = default_dir();
    std::string output = "text";
    std::string timeout = "10m";
    std::string token;
    std::string then;
    MigrationSource source;
};

// --- apply -----------------------------------------------------------------------------------

// Runs `apply` or `abort`.
Exit drive(const machine::Layout& layout, MigrationState& state, bool aborts, Span timeout,
           const std::string& then = "") {
    const Scratch scratch(scratch_path(layout.root(), "migration"));
    auto source = open_source(state.source, scratch.path(), layout.setup());
    if (!source) return fail(Exit::usage, source.error());
    if (!is_switching(state) && state.phase != MigrationPhase::done)
        if (const Exit open = must_take_writes(**source, state.source); open != Exit::ok)
            return open;
    if (!aborts && !is_switching(state))
        if (const auto agreed = agreed_losses(**source, state.source.give_up); !agreed)
            return fail(exit_of(agreed.error(), Exit::failed), agreed.error());
    const Exit ended = run_migration_command(layout, state, aborts, **source, timeout, then);
    if (is_under_way(state)) std::cerr << render(interrupted_migration(state, in_dir(layout)));
    return ended;
}

// After the switch, by `abort SOURCE` or by hand. False also when the source is gone.
bool source_is_reopened(const machine::Layout& layout, const MigrationState& state) {
    const Scratch scratch(scratch_path(layout.root(), "migration"));
    const auto source = open_source(state.source, scratch.path());
    return source && !(*source)->is_closed().value_or(true);
}

// Only the control plane is left to start, unless the source has been put back into use.
Exit apply_when_done(const machine::Layout& layout, const MigrationState& state,
                     const std::string& then) {
    erase_unused_revision_key(layout);
    if (then.empty()) return fail(Exit::refused, "this migration is already complete");
    if (source_is_reopened(layout, state))
        return fail(Exit::refused, state.source.place +
                                       ": accepts writes again, so this cluster may be out of "
                                       "date; migrate into an empty cluster");
    return run_then(then);
}

// The plan that this token belongs to.
tl::expected<MigrationState, Exit> planned(const machine::Layout& layout,
                                           const std::string& token) {
    auto state = read_migration(layout);
    if (!state) return tl::unexpected(fail(Exit::usage, state.error()));
    if (!*state)
        return tl::unexpected(
            fail(Exit::usage,
                 layout.root().string() + ": has no migration plan; run quorate migrate plan"));
    if ((*state)->token != token)
        return tl::unexpected(fail(
            Exit::refused, "the token does not match the latest plan; run quorate migrate plan"));
    return **state;
}

// Held by `apply`, so that `abort` ends nothing else.
std::filesystem::path running_lock(const machine::Layout& layout) {
    return layout.cluster() / "migration.lock";
}

Exit apply(const MigrateArguments& arguments) {
    const auto timeout = duration_of("--timeout", arguments.timeout);
    if (!timeout) return Exit::usage;
    const machine::Layout layout = home_at(arguments.dir);
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    const auto alone = machine::FileLock::attempt(layout.cluster() / "restore.lock");
    if (!alone)
        return fail(Exit::refused, "another migration or restore of this cluster is running");
    const auto running = machine::FileLock::attempt(running_lock(layout));
    if (!running) return fail(Exit::refused, running.error());
    auto state = planned(layout, arguments.token);
    if (!state) return state.error();
    if (state->phase == MigrationPhase::done)
        return apply_when_done(layout, *state, arguments.then);
    if (auto unused = must_have_no_client_writes(layout, *state); !unused)
        return fail(Exit::refused, unused.error());
    state->then = arguments.then;
    for (const LossKind kind : arguments.source.give_up)
        state->source.give_up.push_back(kind);
    return drive(layout, *state, false, *timeout, arguments.then);
}

// --- status and abort ------------------------------------------------------------------------

Exit status(const MigrateArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    const auto state = read_migration(layout);
    if (!state) return fail(Exit::failed, state.error());
    if (!*state) {
        std::cout << "no migration was planned in " << layout.root().string()
                  << "; select another cluster with --dir" << std::endl;
        return Exit::ok;
    }
    const MigrationState& now = **state;
    if (arguments.output == "json") {
        std::cout << json_lines({{"source", now.source.place},
                                 {"phase", name_of_enumerator(now.phase)},
                                 {"runs", is_held(layout.cluster() / "restore.lock")},
                                 {"revision", now.revision.value}})
                  << std::endl;
        return Exit::ok;
    }
    std::cout << now.source.place << ": " << name_of_enumerator(now.phase);
    if (now.revision != Revision{}) std::cout << ", at revision " << now.revision.value;
    if (now.phase == MigrationPhase::done)
        std::cout
            << (source_is_reopened(layout, now)
                    ? "; the old store accepts writes again, so this cluster may be out of date"
                    : "; an API server that still uses this store cannot write");
    std::cout << "\n" << render(find_interrupted(layout)) << std::flush;
    return Exit::ok;
}

Exit explain_migration(const MigrateArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    const auto state = read_migration(layout);
    if (!state) return fail(Exit::failed, state.error());
    if (!*state) return fail(Exit::usage, layout.root().string() + ": no migration found");
    bool replays = true;
    for (const auto& [began_in, aborts, records, times] : (*state)->commands) {
        std::cout << (aborts ? "abort" : "apply") << ", from phase " << name_of_enumerator(began_in)
                  << ":\n";
        for (std::size_t index = 0; index < records.size(); ++index) {
            const std::string at = "  " + utc_stamp_ms(times[index]) + "  ";
            const auto& [ended, rules] = records[index];
            if (ended.outcome == TaskOutcome::failed) std::cout << at << "this step failed\n";
            if (ended.stop_requested) std::cout << at << "interrupted\n";
            for (const RuleId rule : rules)
                std::cout << at << because_of(rule) << " (" << rule_name(rule) << ")\n";
        }
        replays &= migration_replays(began_in, aborts, records);
    }
    std::cout.flush();
    return replays ? Exit::ok
                   : fail(Exit::journal,
                          "this release makes different decisions from those in the journal");
}

// Ends the `apply` that runs.
Result<void> end_running(const machine::Layout& layout) {
    const std::filesystem::path lock = running_lock(layout);
    for (int tenths_left = 300; tenths_left > 0; --tenths_left) {
        if (machine::FileLock::attempt(lock)) return {};
        const int file = ::open(lock.c_str(), O_RDONLY | O_CLOEXEC);
        const pid_t holder = flock_holder(file);
        ::close(file);
        if (holder > 0) ::kill(holder, SIGTERM);
        std::this_thread::sleep_for(std::chrono::milliseconds(100));  // it is not our child
    }
    return unavailable("is locked by another command that did not exit after SIGTERM", lock);
}

// An old store whose new cluster is gone.
Exit reopen(const MigrationSource& place) {
    std::error_code error;
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(error), "migration"));
    auto source = open_source(place, scratch.path());
    if (!source) return fail(Exit::usage, source.error());
    if (auto reopened = (*source)->reopen(); !reopened) return fail(Exit::failed, reopened.error());
    std::cout << (*source)->name() << " accepts writes as before" << std::endl;
    return Exit::ok;
}

Exit abort(const MigrateArguments& arguments) {
    if (!arguments.source.place.empty()) return reopen(arguments.source);
    const auto timeout = duration_of("--timeout", arguments.timeout);
    if (!timeout) return Exit::usage;
    const machine::Layout layout = home_at(arguments.dir);
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    if (auto ended = end_running(layout); !ended) return fail(Exit::failed, ended.error());
    const auto alone = machine::FileLock::attempt(layout.cluster() / "restore.lock");
    if (!alone)
        return fail(Exit::refused, "another migration or restore of this cluster is running");
    auto found = read_migration(layout);
    if (!found) return fail(Exit::failed, found.error());
    if (!*found) return fail(Exit::usage, layout.root().string() + ": no migration found");
    MigrationState& state = **found;
    if (state.phase == MigrationPhase::done && arguments.token != state.token)
        return fail(Exit::refused,
                    "this migration is already complete, and clients may have written to the new "
                    "cluster since. To use the old store again without these writes, add --token " +
                        state.token);
    return drive(layout, state, true, *timeout);
}

}  // namespace

void add_migrate(const Verb& program) {
    auto arguments = std::make_shared<MigrateArguments>();
    const Verb verb = program.add_verb(
        "migrate",
        "migrates the data of another store, which keeps serving until the final switch");
    const auto add = [&](const char* name, const char* help) {
        const Verb one = verb.add_verb(name, help);
        one.add_option("--dir", arguments->dir, "directory of the new cluster").show_default();
        return one;
    };
    add_migrate_plan(verb);

    const Verb applied = add("apply", "carries out the plan");
    applied.add_option("--token", arguments->token, "token printed by plan").required();
    applied.add_option("--then", arguments->then,
                       "command that starts the control plane with the new etcd, run at the end");
    add_give_up(applied, arguments->source.give_up);
    applied.add_option("--timeout", arguments->timeout, "how long to wait for each step")
        .show_default();
    applied.runs([arguments] { return apply(*arguments); });

    const Verb shown = add("status", "prints the progress of the migration");
    add_output(shown, arguments->output);
    shown.runs([arguments] { return status(*arguments); });

    add("explain", "prints each decision of the latest migrate commands, with its rule")
        .runs([arguments] { return explain_migration(*arguments); });

    const Verb aborted =
        add("abort", "cancels the migration; the old store accepts writes as before");
    aborted.add_option("--token", arguments->token,
                       "the token of the plan; needed after the switch");
    add_source(aborted, arguments->source);
    aborted.add_option("--timeout", arguments->timeout, "how long to wait for each step")
        .show_default();
    aborted.runs([arguments] { return abort(*arguments); });

    add_migrate_back(verb);
}

}  // namespace quorate::cli
