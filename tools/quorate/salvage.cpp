#include "tools/quorate/salvage.hpp"

#include <algorithm>
#include <iostream>
#include <mutex>

#include <nlohmann/json.hpp>
#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/word_for.hpp"
#include "adapters/json/text.hpp"
#include "adapters/questions/downloads.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/status/merge.hpp"
#include "core/rules/backup/choice.hpp"
#include "tools/cli/printable.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/local_backup.hpp"
#include "tools/quorate/restore/apply.hpp"
#include "tools/quorate/restore/restores.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/salvage_plan.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

// Reads the volumes and the backup of one cluster. Its copies are deleted with it.
class SalvageReader {
  public:
    SalvageReader(const Remote& target, const Restores& restores, ClusterRecord record)
        : target_(target),
          restores_(restores),
          record_(std::move(record)),
          scratch_(scratch_path(workplace_of(target), "salvage")) {}

    const Restores& restores() const { return restores_; }
    Epoch epoch() const { return record_.epoch; }

    // `store`: of the cluster's backup; empty: it has none.
    Result<SalvagePlan> plan(Source backup, const std::string& store, const ClusterStatus& status) {
        QUORATE_TRY(make_directory(scratch_.path()));
        const auto replicas = survey_volumes();
        if (backup.place.empty()) backup.place = store;
        std::optional<Result<SurveyedBackup>> fetched;
        if (!backup.place.empty()) fetched = fetch_backup(backup, backup.place == store);
        return plan_salvage(record_, replicas, fetched, status);
    }

    // After plan(): a plain snapshot of this source in a file, and the timelines before it.
    Result<Source> snapshot_of(const SourceDetails& source) const {
        Source file{.place = backup_file(), .name = {}, .ancestry = backup_ancestry_};
        if (!source.replica) return file;
        file.place = scratch_ / "salvaged.db";
        const auto line = QUORATE_TRY(target_.line_to(*source.replica));
        QUORATE_TRY(questions::download(*line, {survey(), source.name, source.digest}, file.place));
        const auto content = QUORATE_TRY(revisions::read_content(file.place));
        file.ancestry =
            with_parent({{record_.lineage, record_.epoch, record_.cluster_id},
                         content.revision,
                         std::max(content.revision, backup_revision_)},
                        backup::ancestry_in(content.ancestry, record_.lineage, record_.epoch));
        return file;
    }

  private:
    fs::path backup_file() const { return scratch_ / "backup.db"; }
    questions::Survey survey() const { return {record_.lineage, record_.epoch}; }

    // Volumes on this machine are read one after the other, since their copies share one disk.
    std::vector<SurveyedReplica> survey_volumes() const {
        std::mutex this_machine;
        const auto ask = [&](Ordinal replica) {
            std::unique_lock turn(this_machine, std::defer_lock);
            if (target_.is_here(replica)) turn.lock();
            return target_.ask(replica, survey());
        };
        std::vector<SurveyedReplica> surveyed;
        for (auto& [replica, answer] : ask_each<agent::VolumeSurvey>(target_.replicas(), ask))
            surveyed.push_back({replica.ordinal, std::move(answer)});
        return surveyed;
    }

    Result<SurveyedBackup> fetch_backup(const Source& named, bool is_own_store) {
        Source source = QUORATE_TRY(restores_.reach(named));
        source.workplace = scratch_.path();
        if (is_own_store) source.spool = restores_.spool();
        const auto fetched = QUORATE_TRY(fetch_source(source, backup_file(), warn));
        if (!fetched.cluster.value.empty() && fetched.cluster != record_.lineage)
            return refused("has no backup of this cluster", source.place);
        const auto content = QUORATE_TRY(revisions::read_content(backup_file()));
        const auto digest = QUORATE_TRY(agent::digest_of_database(backup_file()));
        backup_ancestry_ = fetched.ancestry;
        backup_revision_ = content.revision;
        return SurveyedBackup{{std::nullopt, fetched.title, digest, content.keys, fetched.losses},
                              content.revision};
    }

    const Remote& target_;
    const Restores& restores_;
    const ClusterRecord record_;
    const Scratch scratch_;
    std::vector<Fork> backup_ancestry_;
    Revision backup_revision_;
};

// Fails if a salvage is out of the question.
Result<ClusterStatus> status_without_quorum(Remote& target) {
    auto status = QUORATE_TRY(target.status());
    const std::string see = "; see " + target.command("status");
    for (const MemberReport& member : status.members)
        if (serves_clients(member))
            return failure_of(FailureCause::refusal,
                              member.name + " is serving, so quorum is not lost" + see);
    // Members that are starting, or being rebuilt, are about to write.
    if (status.phase != agent::Phase::parked)
        return failure_of(FailureCause::refusal, "the cluster is not parked; its phase is " +
                                                     word_for(status.phase) + see);
    return status;
}

// Calls `act` while the reader's copies exist.
Result<void> with_plan(
    Remote& target, const SalvageArguments& arguments,
    const std::function<Result<void>(const SalvagePlan&, const SalvageReader&)>& act) {
    const auto restores = QUORATE_TRY(as_input(target.restores("recover")));
    const auto status = QUORATE_TRY(status_without_quorum(target));
    const auto record = QUORATE_TRY(from_cluster(restores->record()));
    if (!record)
        return failure_of(FailureCause::refusal,
                          "the cluster record: is missing; see " + target.command("status"));
    SalvageReader reader(target, *restores, *record);
    const auto plan = QUORATE_TRY(with_cause(
        FailureCause::other, reader.plan(arguments.backup, store_in(target, status), status)));
    return act(plan, reader);
}

std::string backup_flags(const Source& backup) {
    std::string flags;
    if (!backup.place.empty()) flags += " --backup " + as_word(backup.place);
    for (const std::string& word : choice_words(backup))
        flags += " " + as_word(word);
    return flags + accept_loss_option(backup.accepted_losses);
}

Result<void> consent_to(const SalvagePlan& plan, const RankedSource& chosen,
                        const SalvageArguments& arguments) {
    const std::string& name = chosen.source.name;
    return check_consent(plan.details.at(name).losses, arguments.backup.accepted_losses, name);
}

}  // namespace

void add_backup_options(const Verb& verb, SalvageArguments& arguments) {
    verb.add_option(
        "--backup", arguments.backup.place,
        "snapshot store or file to compare with the volumes; default: the cluster's store");
    add_choice_options(verb, arguments.backup);
    add_accept_loss(verb, arguments.backup.accepted_losses);
}

Result<void> print_salvage_plan(Remote& target, const SalvageArguments& arguments) {
    return with_plan(
        target, arguments, [&](const SalvagePlan& plan, const SalvageReader&) -> Result<void> {
            const RankedSource* chosen =
                offered_source(plan.ranking, arguments.use, plan.obstacles.size());
            const std::string flags = backup_flags(arguments.backup);
            const SalvageCommands commands{target.command("recover plan", flags),
                                           target.command("recover apply", flags)};
            if (chosen == nullptr && !arguments.use.empty())
                return bad_input("--use: there is no source named " + arguments.use +
                                 "; the names are listed by " + commands.plan + " --salvage");
            const auto agreed = chosen ? consent_to(plan, *chosen, arguments) : Result<void>();
            if (!agreed) chosen = nullptr;
            if (!printed(arguments.format, json_of(plan, chosen)))
                std::cout << with_names(render(plan, chosen, commands)) << std::flush;
            if (chosen != nullptr) return {};
            if (!agreed) return agreed;
            if (plan.ranking.empty())
                return failure_of(
                    FailureCause::refusal,
                    "no data of this cluster could be read; make a volume readable, or name a "
                    "backup: " +
                        target.command("recover plan", " --backup STORE"));
            return failure_of(
                FailureCause::refusal,
                "no source is offered, because " + plan.obstacles.front().subject +
                    " may have more data than could be read; take its next step, or, if that "
                    "data is gone for good, choose a source with --use");
        });
}

Result<void> apply_salvage(const SalvageArguments& arguments) {
    auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    if (QUORATE_TRY(watch_or_refuse(*target, arguments.token, arguments.timeout))) return {};
    return with_plan(
        *target, arguments,
        [&](const SalvagePlan& plan, const SalvageReader& reader) -> Result<void> {
            const auto chosen = std::ranges::find_if(plan.ranking, [&](const RankedSource& one) {
                return token_of(plan, one) == arguments.token;
            });
            if (chosen == plan.ranking.end())
                return failure_of(
                    FailureCause::refusal,
                    "the plan id does not match what can be read now; make a new plan: " +
                        target->command("recover plan", backup_flags(arguments.backup)));
            QUORATE_TRY(consent_to(plan, *chosen, arguments));
            std::cout << "making a snapshot of " << chosen->source.name << std::endl;
            auto source = QUORATE_TRY(with_cause(
                FailureCause::other, reader.snapshot_of(plan.details.at(chosen->source.name))));
            source.accepted_losses = arguments.backup.accepted_losses;
            QUORATE_TRY(status_without_quorum(*target));
            return apply_restore(
                *target, reader.restores(),
                {source, chosen->source.name, newest_possible_revision(plan.ranking),
                 arguments.token, reader.epoch(), true},
                arguments.timeout, RestoredFrom::volumes);
        });
}

}  // namespace quorate::cli
