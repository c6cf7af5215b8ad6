#include "tools/quorate/salvage.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <future>
#include <iostream>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/json_text.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/config/vcluster/config.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/places/machine/setup.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/status/merge.hpp"
#include "adapters/status/word_for.hpp"
#include "core/rules/backup/choice.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/kubernetes/backup_store.hpp"
#include "tools/quorate/kubernetes/restore.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/apply.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/salvage_plan.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

constexpr Span read_in_pod_deadline = hours(1);  // copies each database several times

Result<machine::Setup> setup_in(const machine::Layout& layout) {
    const auto setup = machine::read_setup(layout.setup());
    if (!setup) return tl::unexpected(setup.error());
    if (!*setup) return refused("is missing; run quorate up", layout.setup());
    return **setup;
}

Result<ClusterRecord> record_of_target(const Remote& target) {
    const auto record =
        QUORATE_TRY(target.cluster() ? kubectl::record_there(*target.cluster())
                                     : machine::read_record(target.home()->record()));
    if (!record)
        return refused("is missing; see " + target.command("status"), "the cluster record");
    return *record;
}

// Reads the volumes and the backup of one cluster. Its copies are deleted with it.
class SalvageReader {
  public:
    SalvageReader(const Remote& target, ClusterRecord record)
        : target_(target),
          record_(std::move(record)),
          scratch_(scratch_path(target.home() ? target.home()->root() : fs::temp_directory_path(),
                                "salvage")) {}

    Epoch epoch() const { return record_.epoch; }

    // `store`: of the cluster's backup; empty: it has none.
    Result<SalvagePlan> plan(Source backup, const std::string& store, const ClusterStatus& status) {
        if (auto made = make_directory(scratch_.path()); !made) return tl::unexpected(made.error());
        // Pods read at the same time; on one machine the copies would share one disk.
        const auto policy = target_.cluster() ? std::launch::async : std::launch::deferred;
        std::vector<std::future<SurveyedReplica>> asked;
        for (const kubectl::Pod& one : target_.replicas())
            asked.push_back(std::async(policy, [this, one] {
                return SurveyedReplica{one.ordinal, survey(one)};
            }));
        std::vector<SurveyedReplica> replicas;
        for (auto& one : asked)
            replicas.push_back(one.get());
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
        if (auto written = write(source, file.place); !written)
            return tl::unexpected(written.error());
        const auto content = revisions::read_content(file.place);
        if (!content) return tl::unexpected(content.error());
        file.ancestry =
            with_parent({{record_.lineage, record_.epoch, record_.cluster_id},
                         content->revision,
                         std::max(content->revision, backup_revision_)},
                        backup::ancestry_in(content->ancestry, record_.lineage, record_.epoch));
        return file;
    }

  private:
    fs::path backup_file() const { return scratch_ / "backup.db"; }

    Result<agent::SurveyedVolume> volume_here(Ordinal replica) const {
        const auto setup = setup_in(*target_.home());
        if (!setup) return tl::unexpected(setup.error());
        const auto etcd = process::find_etcd(etcd_of(*setup, replica).string());
        if (!etcd) return tl::unexpected(etcd.error());
        return agent::SurveyedVolume{{target_.home()->replica(replica)},
                                     record_.lineage,
                                     record_.epoch,
                                     *etcd,
                                     scratch_ / "replay"};
    }

    kubectl::Words read_command() const {
        return {"quorate",
                "recover",
                "read",
                "--lineage",
                record_.lineage.value,
                "--epoch",
                std::to_string(record_.epoch.value)};
    }

    Result<agent::VolumeSurvey> survey(const kubectl::Pod& pod) const {
        if (target_.home()) {
            const auto volume = volume_here(pod.ordinal);
            return volume ? survey_volume(*volume) : tl::unexpected(volume.error());
        }
        const auto said = target_.cluster()->exec(pod, read_command(), -1, read_in_pod_deadline);
        return said ? agent::survey_in(json_in(*said)) : tl::unexpected(said.error());
    }

    Result<void> write(const SourceDetails& source, const fs::path& to) const {
        if (target_.home()) {
            const auto volume = volume_here(*source.replica);
            if (!volume) return tl::unexpected(volume.error());
            return write_source(*volume, source.name, source.digest, to);
        }
        const FileDescriptor out(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
        if (out.get() < 0) return failed("create", errno, to);
        kubectl::Words command = read_command();
        command.insert(command.end(), {"--source", source.name, "--digest", source.digest});
        const auto& pods = target_.cluster()->pods();
        const auto pod = std::ranges::find(pods, *source.replica, &kubectl::Pod::ordinal);
        // The restore checks the snapshot's checksum, so a stream that ends early is noticed.
        const auto said = target_.cluster()->exec(*pod, command, out.get(), read_in_pod_deadline);
        return said ? Result<void>() : tl::unexpected(said.error());
    }

    Result<SurveyedBackup> fetch_backup(Source source, bool is_own_store) {
        source.workplace = scratch_.path();
        source.asker = {record_.lineage, record_.epoch, record_.cluster_id, record_.home};
        if (const auto& home = target_.home()) {
            source.asker = former_owner(*home);
            const auto volume = volume_here(Ordinal{0});
            if (volume) source.etcd = volume->etcd.path;
            if (is_own_store) source.spool = home->spool();
            use_remembered_variables(*home, source.place);
        } else if (auto reached = kubectl::reach_store(*target_.cluster(), source.place);
                   !reached) {
            return tl::unexpected(reached.error());
        }
        const auto fetched = fetch_source(source, backup_file(), warn);
        if (!fetched) return tl::unexpected(fetched.error());
        if (!fetched->cluster.value.empty() && fetched->cluster != record_.lineage)
            return refused("has no backup of this cluster", source.place);
        const auto content = revisions::read_content(backup_file());
        if (!content) return tl::unexpected(content.error());
        const auto digest = agent::digest_of_database(backup_file());
        if (!digest) return tl::unexpected(digest.error());
        backup_ancestry_ = fetched->ancestry;
        backup_revision_ = content->revision;
        return SurveyedBackup{
            {std::nullopt, fetched->title, *digest, content->keys, fetched->losses},
            content->revision};
    }

    const Remote& target_;
    const ClusterRecord record_;
    const Scratch scratch_;
    std::vector<Fork> backup_ancestry_;
    Revision backup_revision_;
};

// Prints why a salvage is out of the question, if it is.
tl::expected<ClusterStatus, Exit> status_without_quorum(Remote& target) {
    auto status = target.status();
    if (!status) return tl::unexpected(target.print_failure(status.error()));
    const std::string see = "; see " + target.command("status");
    for (const MemberReport& member : status->members)
        if (serves_clients(member))
            return tl::unexpected(
                fail(Exit::refused, member.name + " is serving, so quorum is not lost" + see));
    // Members that are starting, or being rebuilt, are about to write.
    if (status->phase != agent::Phase::parked)
        return tl::unexpected(fail(Exit::refused, "the cluster is not parked; its phase is " +
                                                      word_for(status->phase) + see));
    return std::move(*status);
}

// Calls `act` while the reader's copies exist.
Exit with_plan(Remote& target, const SalvageArguments& arguments,
               const std::function<Exit(const SalvagePlan&, const SalvageReader&)>& act) {
    if (const auto* home = target.home()) {
        if (auto machine = must_not_be_in_a_pod(*home, "use kubectl quorate recover"); !machine)
            return fail(Exit::usage, machine.error());
        if (auto owned = must_own(*home); !owned) return fail(Exit::usage, owned.error());
    }
    const auto status = status_without_quorum(target);
    if (!status) return status.error();
    const auto record = record_of_target(target);
    if (!record) return target.print_failure(record.error());
    SalvageReader reader(target, *record);
    const auto plan = reader.plan(arguments.backup, status->backup.store, *status);
    return plan ? act(*plan, reader) : fail(Exit::failed, plan.error());
}

std::string backup_flags(const Source& backup) {
    std::string flags;
    if (!backup.place.empty()) flags += " --backup " + as_word(backup.place);
    for (const std::string& word : choice_words(backup))
        flags += " " + as_word(word);
    return flags + give_up_option(backup.give_up);
}

Result<void> consent_to(const SalvagePlan& plan, const RankedSource& chosen,
                        const SalvageArguments& arguments) {
    const std::string& name = chosen.source.name;
    return check_consent(plan.details.at(name).losses, arguments.backup.give_up, name);
}

struct ReadArguments {
    std::string lineage;
    std::uint64_t epoch = 0;
    std::string source;
    std::string digest;
    std::string volume = kube::pod_data_dir;
    std::string etcd;
};

Result<void> print_source(const agent::SurveyedVolume& volume, const ReadArguments& arguments) {
    const fs::path file = volume.scratch / "salvaged.db";
    if (auto written = write_source(volume, arguments.source, arguments.digest, file); !written)
        return written;
    std::ostream out(unfiltered(std::cout));
    if (!(out << std::ifstream(file, std::ios::binary).rdbuf() << std::flush))
        return failed("write", errno, "standard output");
    return {};
}

Exit read_volume(ReadArguments arguments) {
    if (arguments.etcd.empty()) {
        const auto configured = vcluster::read_config("/etc/quorate/vcluster.yaml");
        if (!configured) return fail(Exit::usage, configured.error());
        arguments.etcd = configured->etcd;
    }
    const auto etcd = process::find_etcd(arguments.etcd);
    if (!etcd) return fail(Exit::usage, etcd.error());
    const disk::Volume root{arguments.volume};
    // The volume is the only place in a pod that has room for a database.
    const Scratch scratch(scratch_path(disk::workplace(root), "salvage"));
    const agent::SurveyedVolume volume{root, Lineage{arguments.lineage}, Epoch{arguments.epoch},
                                       *etcd, scratch.path()};
    if (!arguments.source.empty()) {
        const auto sent = print_source(volume, arguments);
        return sent ? Exit::ok : fail(Exit::failed, sent.error());
    }
    const auto survey = survey_volume(volume);
    if (!survey) return fail(Exit::failed, survey.error());
    std::cout << json_line(json_of(*survey)) << std::endl;
    return Exit::ok;
}

}  // namespace

void add_backup_options(const Verb& verb, SalvageArguments& arguments) {
    verb.add_option(
        "--backup", arguments.backup.place,
        "snapshot store or file to compare with the volumes; default: the cluster's store");
    add_choice_options(verb, arguments.backup);
    add_give_up(verb, arguments.backup.give_up);
}

Exit print_salvage_plan(Remote& target, const SalvageArguments& arguments) {
    return with_plan(target, arguments, [&](const SalvagePlan& plan, const SalvageReader&) {
        const RankedSource* chosen =
            offered_source(plan.ranking, arguments.use, plan.obstacles.size());
        const std::string flags = backup_flags(arguments.backup);
        const SalvageCommands commands{target.command("recover plan", flags),
                                       target.command("recover apply", flags)};
        if (chosen == nullptr && !arguments.use.empty())
            return fail(Exit::usage, "--use: there is no source named " + arguments.use +
                                         "; the names are listed by " + commands.plan +
                                         " --salvage");
        const auto agreed = chosen ? consent_to(plan, *chosen, arguments) : Result<void>();
        if (!agreed) chosen = nullptr;
        if (!printed(arguments, json_of(plan, chosen)))
            std::cout << render(plan, chosen, commands) << std::flush;
        if (chosen != nullptr) return Exit::ok;
        if (!agreed) return fail(Exit::refused, agreed.error());
        if (plan.ranking.empty())
            return fail(Exit::refused,
                        "no data of this cluster could be read; make a volume readable, or name a "
                        "backup: " +
                            target.command("recover plan", " --backup STORE"));
        return fail(Exit::refused,
                    "no source is offered, because " + plan.obstacles.front().subject +
                        " may have more data; mend that, or choose a source with --use");
    });
}

Exit apply_salvage(const SalvageArguments& arguments) {
    const auto wait = duration_of("--wait", arguments.wait);
    if (!wait) return Exit::usage;
    auto target = find_remote(arguments, Needs::agents);
    if (!target) return target.error();
    if (const auto exit = watch_or_refuse(*target, arguments.token, *wait)) return *exit;
    return with_plan(*target, arguments, [&](const SalvagePlan& plan, const SalvageReader& reader) {
        const auto chosen = std::ranges::find_if(plan.ranking, [&](const RankedSource& one) {
            return token_of(plan, one) == arguments.token;
        });
        if (chosen == plan.ranking.end())
            return fail(Exit::refused,
                        "the token does not match what can be read now; make a new plan: " +
                            target->command("recover plan", backup_flags(arguments.backup)));
        if (auto agreed = consent_to(plan, *chosen, arguments); !agreed)
            return fail(Exit::refused, agreed.error());
        std::cout << "making a snapshot of " << chosen->source.name << std::endl;
        auto source = reader.snapshot_of(plan.details.at(chosen->source.name));
        if (!source) return fail(Exit::failed, source.error());
        source->give_up = arguments.backup.give_up;
        if (const auto status = status_without_quorum(*target); !status) return status.error();
        return apply_restore(*target,
                             {*source, chosen->source.name, newest_possible_revision(plan.ranking),
                              arguments.token, reader.epoch(), true},
                             *wait);
    });
}

void add_recover_read(const Verb& recover) {
    auto arguments = std::make_shared<ReadArguments>();
    const Verb verb =
        recover.add_verb("read", "in a pod: reads the volume for kubectl quorate recover");
    verb.add_option("--lineage", arguments->lineage, "lineage of the cluster").required();
    verb.add_option("--epoch", arguments->epoch, "epoch of the cluster").required();
    verb.add_option("--source", arguments->source,
                    "print this source as a snapshot, instead of the list of all sources");
    verb.add_option("--digest", arguments->digest, "digest of that source in the list");
    verb.add_option("--volume", arguments->volume, "directory of the volume").show_default();
    verb.add_option("--etcd", arguments->etcd, "etcd binary; default: the one that the pod runs");
    verb.runs([arguments] { return read_volume(*arguments); });
}

}  // namespace quorate::cli
