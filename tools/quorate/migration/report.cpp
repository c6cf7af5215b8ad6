#include "tools/quorate/migration/report.hpp"

#include <iostream>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "adapters/migration/client_switch.hpp"
#include "adapters/questions/records.hpp"
#include "core/explain.hpp"
#include "core/rules/shared_migration.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/user/path_owners.hpp"

namespace quorate {

template <>
struct JsonFields<cli::MigrationReport> {
    static void of(auto& field, auto& x) {
        field("source", x.source);
        field("phase", x.phase);
        field("revision", x.revision);
        field("runs", x.runs);
        field("step", x.step);
        field("go_on", x.go_on);
        field("go_back", x.go_back);
        field("server", x.server);
    }
};

}  // namespace quorate

namespace quorate::cli {
namespace {

std::string last_migration_step(const migration::MigrationState& state, OperationId request) {
    std::string step = "begins";
    for (const migration::MigrationRun& run : state.runs)
        for (const migration::MigrationEntry& entry : run.entries)
            if (run.request == request && !entry.record.rules.empty())
                step = because_of(entry.record.rules.back());
    return step;
}

// Empty: this server may lack a newer claim.
std::string old_store_by(const OthersMigration& other) {
    const migration::MigrationClaim& claim = other.claim;
    if (!other.is_current) return "";
    if (claim.phase >= MigrationPhase::switching) return "; clients may have switched";
    return claim.phase == MigrationPhase::closing || claim.token.empty()
               ? "; the old store may refuse writes"
               : "; the old store accepts writes";
}

}  // namespace

MigrationReport report_of(const machine::Layout& layout, const OthersMigration& other) {
    const migration::MigrationClaim& claim = other.claim;
    const std::string keeper = "server " + claim.server;
    const std::string abort = "quorate migrate abort";
    const bool is_done = claim.phase == MigrationPhase::done;
    const bool may_be_in_use = !phase_to_abort_from(claim.phase);
    MigrationReport report{claim.source, claim.phase, {}, claim.runs, "", "", ""};
    switch (other.keeper) {
        case OthersMigration::Keeper::answers:
            report.step = (is_done      ? "it ran on "
                           : claim.runs ? "it runs on "
                                        : "it waits on ") +
                          keeper + (is_done ? "" : old_store_by(other)) +
                          "; see quorate migrate status there";
            report.server = claim.server;
            if (!is_done) report.go_back = abort + " --dir " + as_word(claim.directory);
            return report;
        case OthersMigration::Keeper::is_silent:
            report.step = (is_done ? "it ran on " : "it is kept on ") + keeper +
                          ", which does not answer" + (is_done ? "" : old_store_by(other)) +
                          ". Start that server; only if it is lost for good, make sure that it is "
                          "off, and run: quorate server remove " +
                          as_word(claim.server) + in_dir(layout);
            return report;
        case OthersMigration::Keeper::is_lost:
            break;
    }
    report.runs = false;
    report.step = "it ran on " + keeper + ", which was removed or has lost its files";
    if (is_done) return report;
    report.step += old_store_by(other);
    report.go_back =
        abort + (may_be_in_use ? " --approve " + as_word(claim.token) : "") + in_dir(layout);
    if (!may_be_in_use) return report;
    report.step +=
        ". If the old store refuses writes, this cluster has all its data: switch all clients, and "
        "continue. If it accepts writes, this cluster is out of date: cancel";
    report.go_on = "quorate migrate apply --approve " + as_word(claim.token) + in_dir(layout);
    return report;
}

std::unexpected<Failure> kept_elsewhere(const machine::Layout& layout, const OthersMigration& other,
                                        const std::string& verb) {
    const MigrationReport report = report_of(layout, other);
    const std::string subject = "the migration from " + other.claim.source;
    if (other.keeper == OthersMigration::Keeper::answers)
        return failure_of(FailureCause::refusal, subject + " is kept on server " +
                                                     other.claim.server + "; run quorate migrate " +
                                                     verb + " there");
    return failure_of(
        FailureCause::refusal,
        report.step + (report.go_back.empty() ? "" : "; to cancel: " + report.go_back), subject);
}

std::string command_to_reopen(const std::string& source) {
    return "quorate migrate abort " + as_word(source);
}

std::string command_to_finish(const machine::Layout& layout,
                              const migration::MigrationState& state) {
    return migrate_command(layout, "finish", " --approve " + as_word(state.token));
}

migration::MigrationFiles migration_files(const machine::Layout& layout) {
    return migration::MigrationFiles(is_pod(layout) ? kube::pod_migration_dir : layout.cluster());
}

std::filesystem::path migration_workplace(const machine::Layout& layout) {
    return is_pod(layout) ? kube::pod_migration_dir : layout.root();
}

std::string migrate_command(const machine::Layout& layout, const std::string& verb,
                            const std::string& flags) {
    if (!is_pod(layout)) return "quorate migrate " + verb + flags + in_dir(layout);
    const agent::Prompt prompt = prompt_of_pod(layout);
    std::string command =
        "kubectl quorate migrate " + verb + flags + " --statefulset " + prompt.statefulset;
    for (const std::string& word : prompt.flags)
        command += " " + word;
    return command;
}

std::filesystem::path note_of_reopened_source(const machine::Layout& layout) {
    return migration_files(layout).folder() / "migration-reopened";
}

bool source_was_reopened(const machine::Layout& layout, const migration::MigrationState& state) {
    return !present(migration_files(layout).unwatched()) &&
           read_file(note_of_reopened_source(layout)).value_or(std::nullopt) == state.token;
}

std::optional<MigrationReport> unfinished_migration(const machine::Layout& layout) {
    const migration::MigrationFiles files = migration_files(layout);
    const auto request = files.read_request().value_or(std::nullopt);
    if (const auto other = others_migration(layout)) {
        if (other->claim.phase != MigrationPhase::done) return report_of(layout, *other);
        if (!request) return std::nullopt;
    }
    const auto state = files.read_state().value_or(std::nullopt);
    if (!state) return std::nullopt;
    const migration::ClientSwitch clients(files.folder());
    std::string then = request ? request->then : state->then;
    // Under sudo, --then runs as root. The kept command is in a file that the service can write.
    if (!then.empty() && (!layout.is_of_up() || caller_of_sudo())) then = "YOUR-COMMAND";
    const std::string apply =
        migrate_command(layout, "apply", " --approve " + as_word(state->token));
    MigrationReport report{state->source.place,
                           state->phase,
                           state->revision,
                           false,
                           state->result.message,
                           apply + (then.empty() ? "" : " --then " + as_word(then)),
                           migrate_command(layout, "abort")};
    if (state->phase == MigrationPhase::done && !(request && request->aborts)) {
        report.go_back += " --approve " + as_word(state->token);
        if (source_was_reopened(layout, *state)) {
            report.step =
                "the old store accepts writes again, or has done so, and this cluster may be out "
                "of date. To keep this cluster without the old store's later writes, stop the old "
                "store, and continue. To keep the old store without this cluster's writes, cancel";
            report.go_on = command_to_finish(layout, *state);
            return report;
        }
        if (!clients.is_unfinished()) return std::nullopt;
        report.runs = clients.is_running();
        report.step = report.runs ? "runs --then"
                                  : "--then has not succeeded, and clients of the old store cannot "
                                    "write; if you have switched them yourself, run: " +
                                        apply;
        if (report.runs) report.go_on.clear();
    } else if (request && !is_pod(layout) && !running_server(layout)) {
        report.step = subject_of(layout) + " is not running";
        report.go_on = start_command(layout);
    } else if (request) {
        report.runs = true;
        report.step = last_migration_step(*state, request->id);
        if (!state->waits_for.empty()) report.step += "; waits: " + state->waits_for;
        if (request->aborts) report.go_back.clear();
        if (clients.is_unfinished() && state->phase == MigrationPhase::switching)
            report.step = clients.is_running()
                              ? "runs --then"
                              : "--then has not succeeded; the old store will accept writes again "
                                "unless a client writes to the new cluster";
        if (then.empty() || clients.is_attended() || clients.is_unfinished())
            report.go_on.clear();
        else
            report.step += "; will park before the switch, because no command waits to run --then";
    } else if (!is_under_way(*state)) {
        return std::nullopt;
    } else {
        report.step += may_be_closed(*state) || is_taken_over(*state)
                           ? "; the old store may refuse writes"
                           : "; the old store accepts writes";
        if (is_taken_over(*state) || (!state->runs.empty() && state->runs.back().aborts))
            report.go_on = std::exchange(report.go_back, "");
    }
    return report;
}

std::optional<MigrationReport> unfinished_migration_in(const std::string& json) {
    const auto report = decoded<MigrationReport>(json_in(json));
    if (!report.runs && report.go_on.empty() && report.go_back.empty()) return std::nullopt;
    return report;
}

std::string next_steps(const MigrationReport& report) {
    const std::string where = report.server.empty() ? ": " : ", on server " + report.server + ": ";
    return (report.go_on.empty() ? "" : "to continue" + where + report.go_on + "\n") +
           (report.go_back.empty() ? "" : "to cancel" + where + report.go_back + "\n");
}

std::string render(const std::optional<MigrationReport>& report) {
    if (!report) return "";
    std::string text = "migration from " + report->source + ": " +
                       (report->runs ? "" : "parked in the phase ") + word_for(report->phase);
    if (report->revision != Revision{})
        text += ", at revision " + std::to_string(report->revision.value);
    return text + ": " + report->step + "\n" + next_steps(*report);
}

nlohmann::json json_of(const std::optional<MigrationReport>& report) { return encoded(report); }

Result<void> replay_migration(const migration::MigrationFiles& files, bool quiet) {
    const auto state = QUORATE_TRY(with_cause(FailureCause::journal, files.read_state()));
    if (!state) return bad_input(files.folder().string() + ": no migration found");
    std::string text;
    bool replays = true;
    for (const migration::MigrationRun& run : state->runs) {
        text += (run.aborts ? "abort, from phase " : "apply, from phase ") +
                word_for(run.began_in) + ":\n";
        std::vector<MigrationRecord> records;
        for (const migration::MigrationEntry& entry : run.entries) {
            const std::string at = "  " + utc_stamp_ms(entry.at) + "  ";
            if (const std::string seen = questions::seen_by_migration(entry); !seen.empty())
                text += at + seen + "\n";
            for (const RuleId rule : entry.record.rules)
                text.append(at).append(because_of(rule)).append(" (" + rule_name(rule) + ")\n");
            records.push_back(entry.record);
        }
        replays &= migration_replays(run.began_in, run.aborts, records);
    }
    if (!quiet) std::cout << text << std::flush;
    if (!replays)
        return failure_of(FailureCause::journal,
                          "this release makes different decisions from those in the journal");
    std::cout << "migration: every decision was repeated, and matches" << std::endl;
    return {};
}

}  // namespace quorate::cli
