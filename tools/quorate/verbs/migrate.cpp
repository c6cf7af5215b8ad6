// quorate migrate: takes over the content of another store, with all its revisions, while that
// store goes on to serve. `plan` shows what comes; `apply` needs the token of exactly that plan.
// `apply` and `abort` only ask and watch (server/migration.hpp); `apply` also runs --then. In
// Kubernetes, plugin/migrate.cpp runs these verbs in pod 0.
#include <unistd.h>

#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/backup/endpoints.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/json/text.hpp"
#include "adapters/migration/client_switch.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/former_store.hpp"
#include "adapters/migration/open_source.hpp"
#include "core/base/names.hpp"
#include "core/explain.hpp"
#include "core/rules/migrated_source.hpp"
#include "core/rules/migration_mark.hpp"
#include "core/rules/shared_migration.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/umask.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/last_words.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/server/migration.hpp"
#include "tools/quorate/server/replacement.hpp"
#include "tools/quorate/server/source_watch.hpp"
#include "tools/quorate/verbs/migrate_plan.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct MigrateArguments {
    std::string dir = default_dir();
    std::string output = "text";
    Duration timeout = "10m";
    std::string token;
    std::string then;
    Result<migration::SwitchCommand> then_shell;
    SourceArguments named;
};

// After the switch, by `abort SOURCE` or by hand. False also when the source is gone.
bool source_is_reopened(const machine::Layout& layout, const migration::MigrationState& state) {
    const Scratch scratch(scratch_path(migration_workplace(layout), "migration"));
    const auto source = open_source(state.source, scratch.path());
    if (!source || (*source)->is_closed().value_or(true)) return false;
    // The switch may have given its address to the new cluster.
    const auto own = local_remote(layout)->member(MemberChoice::any);
    return !own || !(*source)->is_cluster(own->origin.etcd_cluster).value_or(true);
}

// Comes before the old store is opened, by this command or by a person.
Result<void> close_for_the_way_back(const ServingMember& member) {
    return from_cluster(migration::close_own_cluster(*member.client, reverted_mark));
}

// One `apply`, `abort` or `finish`.
class MigrationCommand {
  public:
    explicit MigrationCommand(const MigrateArguments& arguments) : arguments_(arguments) {}

    Result<Outcome> apply() {
        if (!arguments_.then_shell) return std::unexpected(arguments_.then_shell.error());
        if (!arguments_.then.empty())
            QUORATE_TRY(must_not_be_in_a_pod(layout_, "switch the clients after this command"));
        QUORATE_TRY(must_own(layout_));
        QUORATE_TRY(must_run(layout_));
        // After one that is done, the cluster may have been emptied for the next.
        if (const auto other = others_migration(layout_);
            other &&
            (other->claim.phase != MigrationPhase::done || other->claim.token == arguments_.token))
            return as_change(finish_for_lost_keeper(*other));
        const auto state = QUORATE_TRY(as_input(planned()));
        if (is_taken_over(state) || state.token != arguments_.token)
            return failure_of(FailureCause::refusal,
                              std::string("the plan id does not match the latest plan; run ") +
                                  (is_pod(layout_) ? "kubectl " : "") + "quorate migrate plan");
        if (state.phase == MigrationPhase::aborted && lacks_credentials(layout_, state))
            return failure_of(
                FailureCause::refusal,
                "the abort has deleted the credentials of the old store; begin with " +
                    migrate_command(layout_, "plan", " " + as_word(state.source.place)) +
                    ", and the options of your last plan");
        if (!arguments_.then.empty()) {
            auto lock = QUORATE_TRY(with_cause(FailureCause::refusal, clients_.attend()));
            attendance_.emplace(std::move(lock));
        }
        const auto running = files_.read_request().value_or(std::nullopt);
        if (running && running->aborts)
            return failure_of(FailureCause::refusal, "this migration is being aborted; see " +
                                                         migrate_command(layout_, "status"));
        if (state.phase == MigrationPhase::done) return switch_when_done(state);
        // A request without --then would not wait for this command.
        const bool joins = running && arguments_.named.source.accepted_losses.empty() &&
                           (!attendance_ || !running->then.empty());
        QUORATE_TRY(joins ? watch(running->id) : ask_and_watch(false));
        if (!attendance_ || has_switched_) return changed();
        // An earlier command has begun the switch, and was killed. The phase has changed since
        // `state` was read, and the other servers must not be given the former one.
        return switch_when_done(QUORATE_TRY(planned()));
    }

    Result<Outcome> abort() {
        QUORATE_TRY(must_own(layout_));
        QUORATE_TRY(must_be_home(layout_));
        if (const auto other = others_migration(layout_))
            return as_change(abort_for_lost_keeper(*other));
        const auto state = QUORATE_TRY(as_input(planned()));
        if (state.phase == MigrationPhase::done && lacks_credentials(layout_, state))
            return failure_of(
                FailureCause::refusal,
                "the credentials of the old store were deleted. To use that store "
                "again without the writes made since the switch, run with the options "
                "of your plan: " +
                    migrate_command(layout_, "abort", " " + as_word(state.source.place)));
        QUORATE_TRY(ask_and_watch(true));
        return Outcome{state.phase != MigrationPhase::aborted};
    }

    Result<Outcome> finish() {
        QUORATE_TRY(must_own(layout_));
        QUORATE_TRY(must_be_home(layout_));
        if (const auto other = others_migration(layout_))
            return as_change(kept_elsewhere(layout_, *other, "finish"));
        QUORATE_TRY(as_input(planned()));
        const auto unfinished = [&] {
            return failure_of(FailureCause::refusal, "this migration is not complete; see " +
                                                         migrate_command(layout_, "status"));
        };
        if (present(files_.request())) return unfinished();
        const auto alone = QUORATE_TRY(machine::FileLock::wait(files_.lock()));
        const auto state = QUORATE_TRY(planned());
        if (state.phase != MigrationPhase::done) return unfinished();
        if (state.token != arguments_.token)
            return failure_of(FailureCause::refusal, "the plan id does not match; run " +
                                                         command_to_finish(layout_, state));
        const bool had_credentials = present(files_.credentials());
        const bool was_watched = !present(files_.unwatched());
        QUORATE_TRY(end_watch(layout_, state));
        std::cout << state.source.place << " is no longer watched"
                  << (had_credentials ? ", and pod 0 has deleted its credentials" : "")
                  << std::endl;
        return Outcome{was_watched || had_credentials};
    }

  private:
    // A person says that the clients have switched. The claim then belongs to no server, so
    // a keeper that returns leaves the old store closed.
    Result<void> finish_for_lost_keeper(const OthersMigration& other) {
        if (other.keeper != OthersMigration::Keeper::is_lost ||
            phase_to_abort_from(other.claim.phase) || other.claim.token != arguments_.token)
            return kept_elsewhere(layout_, other, "apply");
        if (!arguments_.then.empty())
            return bad_input(
                "the server that could check the old store is lost; switch the clients yourself, "
                "and leave this option out",
                "--then");
        // The keeper may have been lost after it had closed the copy, and before it opened the
        // source.
        if (other.claim.phase == MigrationPhase::switching) {
            const auto leader =
                QUORATE_TRY(from_cluster(local_remote(layout_)->member(MemberChoice::leader)));
            QUORATE_TRY(
                from_cluster(migration::etcd_source(leader.client, "this cluster")->reopen()));
        }
        migration::MigrationClaim done = other.claim;
        done.server_id = 0;
        done.phase = MigrationPhase::done;
        done.runs = false;
        QUORATE_TRY(from_cluster(replace_claim(layout_, other.claim, done)));
        std::cout << "the migration is complete" << std::endl;
        return {};
    }

    Result<void> abort_for_lost_keeper(const OthersMigration& other) {
        const migration::MigrationClaim& claim = other.claim;
        if (other.keeper != OthersMigration::Keeper::is_lost)
            return kept_elsewhere(layout_, other, "abort");
        if (const auto from = phase_to_abort_from(claim.phase)) {
            QUORATE_TRY(from_cluster(take_over_migration(layout_, claim, *from)));
            return ask_and_watch(true);
        }
        if (arguments_.token != claim.token)
            return failure_of(FailureCause::refusal,
                              "clients may have switched, and written to the new cluster. To use "
                              "the old store again without these writes, add --approve " +
                                  as_word(claim.token));
        const auto leader =
            QUORATE_TRY(from_cluster(local_remote(layout_)->member(MemberChoice::leader)));
        QUORATE_TRY(close_for_the_way_back(leader));
        QUORATE_TRY(from_cluster(replace_claim(layout_, claim, std::nullopt)));
        std::cout << "the migration is cancelled; the new cluster keeps its data, and refuses "
                     "writes. If the old store refuses writes too, run: "
                  << command_to_reopen(claim.source) << std::endl;
        return {};
    }

    Result<migration::MigrationState> planned() const {
        auto state = QUORATE_TRY(files_.read_state());
        if (state) return std::move(*state);
        if (is_pod(layout_))
            return refused(
                "has no migration plan; run " + migrate_command(layout_, "plan", " SOURCE"),
                "pod 0");
        return refused(
            std::string("has no migration plan; run quorate migrate plan") +
                (layout_.is_of_up() ? "" : " here, or go to the server on which you ran it"),
            layout_.root());
    }

    Result<void> ask_and_watch(bool aborts) {
        migration::MigrationRequest request{new_operation_id(),
                                            arguments_.token,
                                            aborts,
                                            arguments_.then,
                                            arguments_.named.source.accepted_losses,
                                            arguments_.timeout,
                                            {},
                                            {}};
        add_surroundings(request);
        if (!aborts) QUORATE_TRY(remove_tree(note_of_reopened_source(layout_)));
        QUORATE_TRY(files_.submit(request));
        // The old store must get its writes back also if the new cluster does not start.
        if (aborts && (!running_server(layout_) || is_paused(layout_)))
            QUORATE_TRY(serve_migration_request(layout_));
        return watch(request.id);
    }

    Result<void> watch(OperationId id) {
        const LastWords words("stopped watching; the cluster goes on: see " +
                              migrate_command(layout_, "status"));
        const migration::FolderChanges changes(files_.folder());
        Result<bool> switched = false;
        for (;; changes.await(seconds(1))) {
            // In this order, because the result is saved before the request is deleted.
            const bool is_served = is_pod(layout_) || must_run(layout_) || is_held(files_.lock());
            const auto request = files_.read_request();
            const auto state = QUORATE_TRY(planned());
            if (!request) return std::unexpected(request.error());
            print_steps(state, id);
            if (state.result.request == id) {
                if (has_switched_ && state.phase == MigrationPhase::done)
                    QUORATE_TRY(check_source_stays_closed(state));
                QUORATE_TRY(print_result(state.result));
                return switched ? Result<void>() : fail_with_source_closed();
            }
            if (!*request)
                return failure_of(FailureCause::other,
                                  files_.state().string() +
                                      ": the migration has stopped, and could not save "
                                      "why; free up space on that disk, and try again");
            if ((*request)->id != id && !has_switched_)
                return failure_of(FailureCause::cancelled,
                                  (*request)->aborts ? "the migration is being aborted"
                                                     : "another `migrate apply` has taken over");
            if (!is_served)
                return failure_of(FailureCause::unreachable,
                                  subject_of(layout_) +
                                      " is no longer running; the migration goes on after " +
                                      start_command(layout_));
            if (attendance_ && !has_switched_ && state.phase == MigrationPhase::switching &&
                clients_.is_offered())
                switched = take_offer();
        }
    }

    Result<bool> take_offer() {
        std::cout << "running: " << arguments_.then << std::endl;
        const auto taken = clients_.take_offer(*arguments_.then_shell);
        if (!taken) warn(text_of(taken.error()));
        has_switched_ = !taken || *taken;
        return taken;
    }

    static Result<void> fail_with_source_closed() {
        return failure_of(
            FailureCause::other,
            "--then has not succeeded, and the old store stays closed because clients may "
            "use the new cluster; switch the remaining clients now, or retry with a "
            "different --then");
    }

    void print_steps(const migration::MigrationState& state, OperationId id) {
        std::size_t number = 0;
        for (const migration::MigrationRun& run : state.runs)
            for (const auto& [record, at, detail] : run.entries) {
                if (run.request != id || ++number <= printed_entries_) continue;
                printed_entries_ = number;
                if (!detail.empty() && record.ended.outcome != TaskOutcome::failed) warn(detail);
                for (const RuleId rule : record.rules)
                    if (std::exchange(printed_rule_, rule) != rule)
                        std::cout << because_of(rule) << std::endl;
            }
        if (std::exchange(printed_wait_, state.waits_for) != state.waits_for &&
            !printed_wait_.empty())
            std::cerr << "waiting: " << printed_wait_ << "; see "
                      << local_remote(layout_)->command("status") << std::endl;
    }

    Result<void> print_result(const migration::MigrationResult& result) const {
        if (result.exit == 0) {
            std::cout << result.message << std::endl;
            if (const auto state = migration_files(layout_).read_state().value_or(std::nullopt);
                state && state->phase == MigrationPhase::done) {
                print_where_clients_connect();
                std::cout << "once the old store is gone, run: "
                          << command_to_finish(layout_, *state) << std::endl;
            }
            return {};
        }
        const auto ended = printed_now(cause_of_exit_code(result.exit), result.message);
        // The migration counts as running until its process has deleted the request.
        Polling(seconds(5), milliseconds(20)).until([&] {
            const auto request = files_.read_request().value_or(std::nullopt);
            return !request || request->id != result.request;
        });
        if (const auto report = unfinished_migration(layout_); report && !report->runs)
            std::cerr << next_steps(*report);
        return ended;
    }

    void print_where_clients_connect() const {
        const auto status = local_remote(layout_)->status();
        if (status) std::cout << "clients connect to " << endpoints_of(*status) << std::endl;
        if (is_pod(layout_)) {
            std::cout << "for their certificates, see docs/kubernetes/clients.md" << std::endl;
            return;
        }
        std::cout << "what they need for that is in " << layout_.client_env().string() << std::endl;
        if (layout_.is_of_up())
            std::cout << "quorate up does not start at boot; for a control plane, migrate into "
                         "servers: see docs/migration.md"
                      << std::endl;
    }

    // Only the control plane is left to start, unless the source has been put back into use.
    Result<Outcome> switch_when_done(const migration::MigrationState& state) {
        QUORATE_TRY(check_source_stays_closed(state));
        if (!attendance_) {
            if (clients_.is_running())
                return failure_of(FailureCause::refusal,
                                  "the data is migrated, and the --then of an earlier command "
                                  "still runs; wait for it");
            if (!clients_.is_unfinished()) return unchanged("this migration is already complete");
            QUORATE_TRY(clients_.finish_by_hand());
            share_switch(state);
            return changed("the migration is complete");
        }
        QUORATE_TRY(clients_.offer());
        const auto taken = take_offer();
        share_switch(state);
        if (!taken) return as_change(fail_with_source_closed());
        if (!*taken)
            return failure_of(FailureCause::other, "--then could not be started; try again");
        return as_change(check_source_stays_closed(state));
    }

    // The restart in --then may be what opens it: k3s disarms all alarms. It may have taken writes
    // even if it is gone by now, so the finding is kept.
    Result<void> check_source_stays_closed(const migration::MigrationState& state) const {
        if (!present(files_.unwatched())) QUORATE_TRY(look_at_source(layout_, state));
        if (source_is_reopened(layout_, state))
            QUORATE_TRY(replace_file(note_of_reopened_source(layout_), state.token));
        else if (!source_was_reopened(layout_, state))
            return {};
        return failure_of(
            FailureCause::refusal,
            state.source.place +
                ": accepts writes again, so this cluster may be out of date; keep the clients "
                "there, run " +
                migrate_command(layout_, "abort", " --approve " + as_word(state.token)) +
                ", and migrate into an empty cluster");
    }

    void share_switch(const migration::MigrationState& state) const {
        if (const auto shared = share_result(layout_, state); !shared)
            warn("the other servers have not learned of the switch: " + text_of(shared.error()));
    }

    const MigrateArguments& arguments_;
    const machine::Layout layout_ = home_at(arguments_.dir);
    const migration::MigrationFiles files_ = migration_files(layout_);
    const migration::ClientSwitch clients_{files_.folder()};
    std::optional<machine::FileLock> attendance_;  // only with --then
    std::string printed_wait_;
    bool has_switched_ = false;
    std::size_t printed_entries_ = 0;
    RuleId printed_rule_{};
};

Result<void> status(const MigrateArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    const migration::MigrationFiles files(local_remote(layout.root())->migration_folder());
    if (const auto other = others_migration(layout); other && !present(files.request())) {
        const MigrationReport report = report_of(layout, *other);
        if (arguments.output == "json")
            std::cout << json_lines(json_of(std::optional(report))) << std::endl;
        else if (report.phase == MigrationPhase::done)
            std::cout << report.source << ": done; " << report.step << std::endl;
        else
            std::cout << render(report) << std::flush;
        return {};
    }
    const auto state = QUORATE_TRY(files.read_state());
    if (!state && is_pod(layout)) {
        std::cout << "no migration was planned" << std::endl;
        return {};
    }
    if (!state) {
        std::cout << "no migration was planned in " << layout.home().string()
                  << "; select another cluster with --dir" << std::endl;
        return {};
    }
    const migration::MigrationState& now = *state;
    const auto unfinished = unfinished_migration(layout);
    if (arguments.output == "json") {
        const MigrationReport ended{now.source.place, now.phase, now.revision, false, "", "", ""};
        std::cout << json_lines(json_of(std::optional(unfinished.value_or(ended)))) << std::endl;
        return {};
    }
    if (unfinished) {
        std::cout << render(unfinished) << std::flush;
        return {};
    }
    std::cout << now.source.place << ": " << name_of_enumerator(now.phase);
    if (now.revision != Revision{}) std::cout << ", at revision " << now.revision.value;
    if (now.phase == MigrationPhase::done && present(files.unwatched()))
        std::cout << "; the old store is no longer watched";
    else if (now.phase == MigrationPhase::done)
        std::cout
            << (source_is_reopened(layout, now)
                    ? "; the old store accepts writes again, so this cluster may be out of date"
                    : "; an API server that still uses this store cannot write")
            << (files.folder() == migration_files(layout).folder()
                    ? "\nonce the old store is gone, run: " + command_to_finish(layout, now)
                    : "");
    else if (now.result.exit != 0)
        std::cout << "; the last attempt failed: " << now.result.message;
    std::cout << std::endl;
    return {};
}

Result<void> explain_migration(const MigrateArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    if (const auto other = others_migration(layout))
        return kept_elsewhere(layout, *other, "explain");
    const migration::MigrationFiles files(local_remote(arguments.dir)->migration_folder());
    return replay_migration(files, false);
}

// Whether the clients of this store may have been switched to the cluster of this directory.
bool was_migrated_here(const machine::Layout& layout, const migration::MigrationSource& source) {
    const auto is_it = [place = with_absolute_paths(source).place](const std::string& other) {
        return place.substr(0, place.find('?')) == other.substr(0, other.find('?')) ||
               backup::share_an_address(place, other);
    };
    if (const auto other = others_migration(layout))
        return source_needs_watching(other->claim.phase) && is_it(other->claim.source);
    const auto state = migration_files(layout).read_state().value_or(std::nullopt);
    return state && source_needs_watching(state->phase) && is_it(state->source.place);
}

// An old store whose new cluster is gone. If that cluster does serve, it is closed first.
Result<Outcome> reopen(const MigrateArguments& arguments) {
    // Its keeper would not notice, and might switch the clients all the same.
    const machine::Layout layout = home_at(arguments.dir);
    if (const auto other = others_migration(layout);
        other && other->is_current && other->claim.runs &&
        other->keeper == OthersMigration::Keeper::answers)
        return as_change(kept_elsewhere(layout, *other, "abort"));
    const std::string& place = arguments.named.source.place;
    bool may_be_open = was_migrated_here(layout, arguments.named.source);
    // Counts as changed unless the store is seen to be open before anything is done.
    bool has_changed = may_be_open;
    const auto close_new_cluster = [&]() -> Result<void> {
        if (!std::exchange(may_be_open, false)) return {};
        const auto leader = local_remote(layout)->member(MemberChoice::leader);
        if (!leader) return {};
        QUORATE_TRY(close_for_the_way_back(*leader));
        std::cout << "the new cluster keeps its data, and refuses writes" << std::endl;
        return {};
    };
    if (!is_pod(layout) && (place.starts_with('/') || place.starts_with("sqlite:"))) {
        const migration::FormerStore store(place);
        if (is_installed(layout) && place.starts_with('/') &&
            ::access(store.folder().c_str(), X_OK) != 0 && errno == EACCES)
            return bad_input(
                "is closed to the user of this server; to go back to it, first run sudo quorate "
                "server uninstall",
                place);
        QUORATE_TRY(as_input(check_root_may_write(place)));
        QUORATE_TRY(close_new_cluster());
        QUORATE_TRY(store.reopen());
        has_changed = true;
    }
    std::error_code error;
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(error), "migration"));
    const Scratch secrets(scratch_path(std::filesystem::temp_directory_path(error), "secrets"));
    const GivenSource given =
        QUORATE_TRY(as_input(given_source(arguments.named, layout, secrets.path())));
    auto source = QUORATE_TRY(as_input(open_source(given.source, scratch.path())));
    QUORATE_TRY(close_new_cluster());
    has_changed |= source->is_closed().value_or(true);
    QUORATE_TRY(source->reopen());
    return Outcome{has_changed, source->name() + " accepts writes as before"};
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

    const Verb applied = add("apply", "has the cluster carry out the plan, and watches it");
    applied.add_option("--approve", arguments->token, "id of the plan to carry out").required();
    // Options are read while the command is still root. The service's user may restart no unit.
    const std::function<void(const std::string&)> take_then =
        [arguments](const std::string& command) {
            arguments->then = command;
            arguments->then_shell = migration::SwitchCommand::prepare(command, use_private_umask());
        };
    applied.add_option("--then", take_then,
                       "command that starts the control plane with the new etcd; the old store is "
                       "closed only while a `migrate apply` waits to run it");
    add_accept_loss(applied, arguments->named.source.accepted_losses);
    applied.add_option("--timeout", arguments->timeout, "how long to wait for each step")
        .show_default();
    runs_change(applied, [arguments] { return MigrationCommand(*arguments).apply(); });

    const Verb shown = add("status", "prints the progress of the migration");
    add_output(shown, arguments->output);
    shown.runs([arguments] { return status(*arguments); });

    add("explain", "prints each decision of the migration, with its rule").runs([arguments] {
        return explain_migration(*arguments);
    });

    const Verb aborted =
        add("abort", "cancels the migration; the old store accepts writes as before");
    aborted.add_option("--approve", arguments->token, "id of the plan; needed after the switch");
    add_source(aborted, arguments->named);
    aborted.add_option("--timeout", arguments->timeout, "how long to wait for each step")
        .show_default();
    runs_change(aborted, [arguments] {
        if (!arguments->named.source.place.empty()) return reopen(*arguments);
        return MigrationCommand(*arguments).abort();
    });

    const Verb finished =
        add("finish", "says that the old store is gone, which is then no longer watched");
    finished.add_option("--approve", arguments->token, "id of the plan").required();
    runs_change(finished, [arguments] { return MigrationCommand(*arguments).finish(); });

    add("run", "carries out what apply or abort has asked for; used by up and server")
        .runs([arguments]() -> Result<void> {
            const machine::Layout layout = home_at(arguments->dir);
            QUORATE_TRY(watch_source(layout));
            return serve_migration_request(layout);
        });

    add_migrate_back(verb);
    add_migrate_values(verb);
}

}  // namespace quorate::cli
