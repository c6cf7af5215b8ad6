#include "adapters/places/pod/beginning.hpp"

#include <charconv>
#include <chrono>
#include <cstdlib>
#include <sstream>
#include <thread>
#include <tuple>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/places/pod/backup.hpp"
#include "adapters/places/pod/backup_identity.hpp"
#include "adapters/places/pod/identity.hpp"
#include "adapters/places/pod/used_beginning.hpp"
#include "adapters/places/pod/vcluster.hpp"
#include "adapters/seed/consent.hpp"
#include "adapters/seed/former_identity.hpp"

namespace quorate::pod {
namespace {

constexpr std::chrono::seconds look_again{1};

Result<agent::RestoreSource> source_in_variables() {
    agent::RestoreSource source{variable("QUORATE_BEGIN_FROM"), variable("QUORATE_BEGIN_SNAPSHOT"),
                                variable("QUORATE_BEGIN_IDENTITY")};
    source.cluster = variable("QUORATE_BEGIN_CLUSTER");
    source.timeline = variable("QUORATE_BEGIN_TIMELINE");
    std::istringstream keys(variable("QUORATE_BEGIN_SIGNED_BY"));
    for (std::string key; keys >> key;)
        source.signers.push_back(key);
    const auto consent = consent_of(variable("QUORATE_BEGIN_ACCEPT_LOSS"));
    if (!consent)
        return refused(variable("QUORATE_BEGIN_ACCEPT_LOSS") + " names no kind of loss",
                       "quorate.beginFrom.acceptLoss");
    source.accepted_losses = *consent;
    agent::MomentArguments arguments;
    if (const std::string time = variable("QUORATE_BEGIN_AT"); !time.empty()) arguments.time = time;
    if (const std::string key = variable("QUORATE_BEGIN_BEFORE_DELETE"); !key.empty())
        arguments.deleted_key = key;
    if (const std::string text = variable("QUORATE_BEGIN_REVISION"); !text.empty()) {
        const char* const end = text.data() + text.size();
        if (std::from_chars(text.data(), end, arguments.revision.emplace()).ptr != end)
            return refused(text + " is not a number", "quorate.beginFrom.revision");
    }
    if (arguments.time.has_value() + arguments.deleted_key.has_value() +
            arguments.revision.has_value() >
        1)
        return refused("set only one of at, revision and beforeDelete", "quorate.beginFrom");
    const auto moment = moment_of(arguments);
    if (!moment) return refused(text_of(moment.error()), "quorate.beginFrom");
    source.moment = *moment;
    return source;
}

Failure with_values_of_begin_from(Failure failure) {
    if (failure.cause == FailureCause::needs_key)
        failure.what +=
            " of kubectl quorate restore plan, or mount it and set quorate.beginFrom.identity";
    return with_chart_value(std::move(failure), "quorate.beginFrom.acceptLoss");
}

// A pod knows neither its chart nor its release, which by default names the StatefulSet.
kube::ValuesCommand values_command() {
    const auto pod = this_pod();
    kube::ValuesCommand command = kube::command_for_values(
        {pod ? pod->names.statefulset : "RELEASE", variable("POD_NAMESPACE")},
        vcluster_volume().has_value());
    // vCluster's pods get new values only as new pods, and a rollout waits for pods that serve.
    if (vcluster_volume()) command.afterwards += ", and delete its pods";
    return command;
}

Result<void> check_is_chosen_in_values(const agent::RestoreSource& source) {
    const kube::ValuesCommand command = values_command();
    auto chosen =
        agent::check_is_chosen(source, backup::helm_upgrade_for(command.line, source.place));
    if (!chosen) chosen.error().what += command.afterwards;
    return chosen;
}

// A replica with data must start without the API server.
bool volume_is_empty(const agent::AgentConfig& agent) {
    const auto report = disk::examine({agent.paths.volume});
    return report && report->shape == DiskShape::empty;
}

bool cluster_is_founded(RecordStore& store, const Warn& warn) {
    return await_answer(warn, [&]() -> Result<bool> {
        const auto record = QUORATE_TRY(store.record());
        return record && is_founded(*record);
    });
}

// For a pod that may have no CA yet, and then cannot check the signature of the record.
bool cluster_may_be_founded(RecordStore& store, const kube::Client& client,
                            const kube::Names& names, const Warn& warn) {
    return await_answer(warn, [&]() -> Result<bool> {
        if (const auto record = store.record()) return *record && is_founded(**record);
        const kube::Resource record = kube::record_of(names);
        const auto found = QUORATE_TRY(client.get(record, kube::Read::quorum, seconds(10)));
        if (found.ok() || found.status == 404) return found.ok();
        return std::unexpected(kube::failure_of(found, record));
    });
}

// A namespace that was deleted is installed again with the same values.
Result<void> check_empty_beginning(const std::function<bool()>& is_new) {
    const std::string backups = variable("QUORATE_BACKUP_STORE");
    if (backups.empty() || variable("QUORATE_BEGIN_EMPTY") == "true" || !is_new()) return {};
    const kube::ValuesCommand upgrade = values_command();
    return agent::check_new_cluster_beside(
        backups,
        std::string("to restore a backup, run its command") +
            (vcluster_volume() ? "" : ", with the chart that you installed as CHART") +
            "; to begin empty, run " + upgrade.line + " --set quorate.beginFrom.empty=true" +
            upgrade.afterwards,
        std::nullopt, backup::helm_upgrade_for(upgrade.line, backups));
}

std::unexpected<Failure> refusal_of_used_beginning(const kube::Names& names) {
    return refused(
        "is not restored again, because the cluster has had data since it was set; to go back to a "
        "backup, run kubectl quorate restore plan " +
            variable("QUORATE_BEGIN_FROM") + " " + names.statefulset + " --namespace " +
            names.space,
        "quorate.beginFrom");
}

// Replica 0 notes the use whenever it starts with data, which covers clusters that earlier releases
// have begun. Such a replica must start without the API server.
bool beginning_has_been_used(const agent::AgentConfig& agent, RecordStore& store,
                             const kube::Client& client, const kube::Names& names,
                             const Warn& warn) {
    if (agent.self != Ordinal{0}) return false;
    const auto report = disk::examine({agent.paths.volume});
    if (report && report->shape == DiskShape::whole && report->identity) {
        const BeginningUse now{beginning_digest(), report->identity->lineage,
                               report->identity->epoch};
        if (const auto noted = write_beginning_use(client, names, now); !noted)
            warn(text_of(noted.error()));
        return true;
    }
    return await_answer(warn, [&]() -> Result<bool> {
        const auto record = QUORATE_TRY(store.record());
        if (!record || !is_founded(*record)) return false;
        const auto use = QUORATE_TRY(read_beginning_use(client, names));
        if (!beginning_is_used(use, {beginning_digest(), record->lineage, record->epoch}))
            return false;
        warn(text_of(refusal_of_used_beginning(names).error()));
        return true;
    });
}

// For a volume that is lost while its agent runs, and for values that were changed since its start.
Result<void> use_beginning(const agent::PreparationJob& job) {
    const kube::Names names = QUORATE_TRY(this_pod()).names;
    const auto client = QUORATE_TRY(api_client());
    const auto use = QUORATE_TRY(read_beginning_use(*client, names));
    if (beginning_is_used(use, {beginning_digest(), job.former.lineage, job.former.epoch}))
        return refusal_of_used_beginning(names);
    return write_beginning_use(
        *client, names, BeginningUse{beginning_digest(), job.command.lineage, job.command.epoch});
}

}  // namespace

bool await_answer(const Warn& warn, const std::function<Result<bool>()>& ask) {
    for (std::string last_printed;;) {
        const auto answer = ask();
        if (answer) return *answer;
        const std::string line = text_of(answer.error());
        if (line != last_printed) warn(line + "; retrying");
        last_printed = line;
        std::this_thread::sleep_for(look_again);  // no event says that the API server is back
    }
}

Result<void> restore_identity(const agent::AgentConfig& agent, RecordStore& store,
                              const kube::Client& client, const kube::Names& names,
                              Notices& notices, const Warn& warn) {
    const auto settings =
        agent::read_backup_settings(agent.backup->settings).value_or(std::nullopt);
    if (!settings || !takes_former_identity(*agent.backup, *settings) || !volume_is_empty(agent) ||
        cluster_may_be_founded(store, client, names, warn))
        return {};
    // The signing key is fetched with the store's credentials.
    QUORATE_TRY(make_directory(agent.backup->signing_key.parent_path()));
    return with_begin_variables(*agent.backup, warn, [&]() -> Result<void> {
        const agent::RestoreSource source = QUORATE_TRY(source_in_variables());
        if (source.place.empty()) return check_empty_beginning([] { return true; });
        const auto former = fetch_identity(source);
        if (!former && former.error().cause == FailureCause::needs_key)
            return refused(
                "holds the CA of the former cluster, which needs the backup's private key; mount "
                "that and set quorate.beginFrom.identity to its path, or set "
                "quorate.backup.withoutIdentity=true to begin with a new CA",
                source.place);
        if (!former) {
            QUORATE_TRY(check_is_chosen_in_values(source));
            return std::unexpected(with_values_of_begin_from(former.error()));
        }
        if (!*former) {
            warn(source.place + ": holds no CA and no Secrets of this cluster; none is created");
            return {};
        }
        warn("no volume has data; taking the CA and the Secrets of snapshot " +
             (*former)->snapshot);
        // Only the first pod gets here, and its log ends with it.
        const auto not_restored = [&](const std::string& line) {
            warn(line);
            notices.report(
                {Notice::Kind::warning, Notice::About::cluster, "SecretNotRestored", line});
        };
        return create_secrets_of((*former)->identity, client, names, settings->kept_secrets,
                                 not_restored);
    });
}

Result<void> choose_beginning(agent::AgentConfig& agent, RecordStore& store,
                              const kube::Client& client, const kube::Names& names,
                              const Warn& warn) {
    agent.restore.program = own_program();
    // A migration or vcluster restore provides the data.
    if (!agent.restore.begins_with.empty()) return {};
    return with_begin_variables(*agent.backup, warn, [&]() -> Result<void> {
        if (variable("QUORATE_BEGIN_FROM").empty()) {
            // The same source counts again if a person sets it after this loss.
            if (agent.self == Ordinal{0} && volume_is_empty(agent))
                std::ignore = write_beginning_use(client, names, std::nullopt);
            return check_empty_beginning(
                [&] { return volume_is_empty(agent) && !cluster_is_founded(store, warn); });
        }
        if (beginning_has_been_used(agent, store, client, names, warn)) return {};
        agent.restore.begins_with = "restore of the backup in quorate.beginFrom";
        agent.restore.arguments = {"--config", agent.backup->settings.parent_path()};
        return {};
    });
}

Result<void> check_deployed_etcd(const agent::AgentConfig& agent, RecordStore& store,
                                 const kube::Client& client, const Warn& warn) {
    const kube::Resource claim{"v1", "persistentvolumeclaims", variable("POD_NAMESPACE"),
                               variable("QUORATE_DEPLOYED_CLAIM")};
    if (claim.name.empty() || !volume_is_empty(agent)) return {};
    const auto answer = client.get(claim, kube::Read::quorum, seconds(10));
    if ((answer && answer->status == 404) || cluster_is_founded(store, warn)) return {};
    if (!answer) return std::unexpected(answer.error());
    if (!answer->ok()) return std::unexpected(kube::failure_of(*answer, claim));
    if (vcluster_volume())
        return refused(
            "has the data of the deployed etcd, and this etcd would start empty; go back with helm "
            "rollback, and see docs/kubernetes/vcluster.md#move-in. To start without that data, "
            "set quorate.deployedEtcd.abandoned: true",
            "the claim " + claim.name);
    return refused(
        "has the data of the deployed etcd, and this etcd would start empty; set "
        "controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd: true to copy the data, "
        "or quorate.deployedEtcd.abandoned: true to start without it",
        "the claim " + claim.name);
}

Result<void> check_former_store(const agent::AgentConfig& agent, RecordStore& store,
                                const kube::Client& client, const Warn& warn) {
    const bool may_found = agent.self == Ordinal{0} && agent.restore.begins_with.empty();
    const bool is_abandoned = variable("QUORATE_DEPLOYED_CLAIM").empty();
    if (!vcluster_volume() || !may_found || is_abandoned || !volume_is_empty(agent) ||
        cluster_is_founded(store, warn))
        return {};
    return check_vcluster_is_new(client, QUORATE_TRY(this_pod()).names);
}

Result<void> fetch_beginning(const std::filesystem::path& config, const agent::Staging& staging,
                             const agent::PreparationJob& job, const Warn& warn) {
    return with_begin_variables(config, warn, [&]() -> Result<void> {
        agent::RestoreSource source = QUORATE_TRY(source_in_variables());
        if (source.place.empty())
            return refused("is no longer set; delete the pod of replica 0 to begin without it",
                           "quorate.beginFrom.store");
        QUORATE_TRY(use_beginning(job));
        source.asker = job.former;
        source.etcd = job.etcd;
        source.quota = job.seed.quota;
        source.tls = job.seed.tls;
        source.is_adopted = job.seed.is_adopted;
        const auto title = stage_source(staging, job.seed.volume, source, Revision{}, warn);
        if (!title) QUORATE_TRY(check_is_chosen_in_values(source));
        if (!title) return std::unexpected(with_values_of_begin_from(title.error()));
        warn("no volume has data; starting from snapshot " + *title);
        return {};
    });
}

}  // namespace quorate::pod
