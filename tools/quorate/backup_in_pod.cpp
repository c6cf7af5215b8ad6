#include "tools/quorate/backup_in_pod.hpp"

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <utility>

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/json_field.hpp"
#include "adapters/base/json_text.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/http/server.hpp"
#include "adapters/kube/backup_secrets.hpp"
#include "adapters/kube/client_secret.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/object_store/remote.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/process/init.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {
namespace {

// Names and paths of the chart (deploy/chart/templates/statefulset.yaml, backup.yaml).
constexpr const char* pod_credentials_dir = "/run/backup-credentials";  // in memory
constexpr const char* backup_pod_client = "quorate-backup";
// Not on the data volume, where a store that is away would take the room that etcd needs.
constexpr const char* pod_spool_dir = "/tmp/backup-spool";

constexpr Span backup_secret_deadline = seconds(2);

agent::BackupSpec backup_of_any_pod(const std::filesystem::path& config) {
    agent::BackupSpec backup;
    backup.settings = config / "backup.json";
    backup.credentials = pod_credentials_dir;
    backup.signing_key = std::filesystem::path(kube::pod_pki_dir) / pki::signing_key_file;
    backup.report = std::filesystem::path(kube::pod_run_dir) / "backup.json";
    backup.program.name = "backup";
    backup.program.program = own_program();
    backup.program.arguments = {"--spool", pod_spool_dir};
    backup.program.environment = whole_environment();
    return backup;
}

Result<void> fetch_credentials(const kube::Client& client, const kube::Names& names,
                               const agent::BackupSettings& settings) {
    if (settings.secret.empty()) return agent::write_credentials(pod_credentials_dir, {});
    const auto data = kube::read_secret(client, names, settings.secret, backup_secret_deadline);
    if (data) return agent::write_credentials(pod_credentials_dir, *data);
    // While the API server is away, the last copy stays in use.
    const bool has_copy =
        !agent::read_credentials(pod_credentials_dir).value_or(agent::Variables()).empty();
    if (has_copy && data.error().kind != FailureKind::refused) return {};
    return tl::unexpected(data.error());
}

// The backup's pod gets a client certificate, and never the CA's key. It has the agents' name,
// because etcd gives snapshots only to a user with the role root.
Result<void> keep_backup_pod_certificate(const kube::Client& client, const kube::Names& names) {
    const auto authority = pki::read_ca(kube::pod_pki_dir);
    if (!authority) return tl::unexpected(authority.error());
    if (!*authority) return unavailable("holds no CA yet", kube::pod_pki_dir);
    return kube::ensure_client_secret(client, names, backup_pod_client, **authority, clock::wall(),
                                      backup_secret_deadline, pki::client_name);
}

Result<agent::Variables> begin_variables(const std::filesystem::path& config) {
    const std::filesystem::path file = config / "begin-from.json";
    const auto text = read_file(file);
    if (!text) return tl::unexpected(text.error());
    const nlohmann::json json = json_in(text->value_or("{}"));
    if (!json.is_object()) return refused("is not a JSON object; run helm upgrade again", file);
    agent::Variables all;
    for (const auto& [name, value] : json.items())
        if (name.starts_with("QUORATE_BEGIN_")) all[name] = plain_text(value);
    return all;
}

// Replicas cannot see a store on the claim, so they form an empty cluster even beside the backup
// of one that was lost. At least its backups must not begin there unless a person says so.
Result<void> check_claim(const std::filesystem::path& config, const machine::Layout& layout,
                         const agent::BackupSettings& settings) {
    const auto begin = begin_variables(config);
    if (begin && begin->contains("QUORATE_BEGIN_EMPTY")) return {};
    const ClusterStatus status = cluster_status(layout);
    if (!status.lineage) return unavailable("no agent answers the backup's pod", "port 2381");
    if (status.epoch > Epoch{1}) return {};  // it was restored or rebuilt
    const auto opened = store::open_store(settings.store);
    if (!opened) return tl::unexpected(opened.error());
    const auto listed = backup::list_snapshots(**opened);
    if (!listed) return tl::unexpected(listed.error());
    for (const backup::Manifest& one : listed->snapshots)
        if (one.origin.lineage == status.lineage) return {};
    const std::string& home = status.home;
    const std::size_t slash = home.find('/');
    return agent::check_new_cluster_beside(
        settings.store, "to restore it, run kubectl quorate restore plan " + settings.store + " " +
                            home.substr(slash + 1) + " --namespace " + home.substr(0, slash) +
                            "; to back up this cluster beside it, run helm upgrade with "
                            "--reuse-values --set quorate.beginFrom.empty=true");
}

Exit run_backup_pod(const std::filesystem::path& config) {
    // The verbs in this pod find their cluster as those in an agent's pod do.
    const machine::Layout layout(kube::pod_run_dir);
    if (auto made = make_directory(layout.cluster()); !made)
        return fail(Exit::failed, made.error());
    if (auto noted = replace_file(layout.pod(), "backup\n"); !noted)
        return fail(Exit::failed, noted.error());
    const auto lock = machine::FileLock::attempt(layout.up_lock());
    if (!lock) return fail(Exit::failed, lock.error());

    agent::BackupSpec spec = backup_of_any_pod(config);
    spec.is_backup_pod = true;
    spec.fetch_secrets = [config, layout, passed = false](const auto& settings) mutable {
        const Result<void> fine = passed ? Result<void>() : check_claim(config, layout, settings);
        passed = fine.has_value();
        return fine;
    };
    Loop loop;
    Tasks tasks(loop, 1);
    agent::Backup backup(loop, tasks, spec, [](log::Level, const std::string& line) {
        std::cout << line << std::endl;
    });
    const auto server = http::Server::start(
        loop, "0.0.0.0:" + std::to_string(agent::backup_pod_port), {[&](const http::Call& call) {
            if (call.path != agent::backup_pod_page) return http::Page{404, ""};
            return http::Page{200, backup.report().progress.json, "application/json"};
        }});
    if (!server) {
        tasks.stop();
        return fail(Exit::failed, server.error());
    }
    Signals signals(loop, {SIGTERM, SIGINT});
    signals.listen([&](int) { backup.leave([&] { loop.stop(); }); });
    Timer timer(loop);
    const std::function<void()> refresh = [&] {
        backup.refresh();
        timer.set(seconds(1), refresh);
    };
    backup.run(true);
    refresh();
    loop.run();
    tasks.stop();
    return Exit::ok;
}

Exit serve_backup_store(const std::string& url) {
    const auto opened = store::open_store(url);
    if (!opened) return fail(Exit::usage, opened.error());
    std::ostream out(unfiltered(std::cout));
    store::serve_store(**opened, std::cin, out);
    return Exit::ok;
}

}  // namespace

agent::BackupSpec backup_in_pod(const std::filesystem::path& config,
                                std::shared_ptr<const kube::Client> client,
                                const kube::Names& names, const std::string& pod) {
    agent::BackupSpec backup = backup_of_any_pod(config);
    backup.fetch_secrets = [api = std::move(client), names, key = backup.signing_key](
                               const agent::BackupSettings& settings) -> Result<void> {
        if (auto kept = kube::ensure_backup_key(*api, names, key, backup_secret_deadline); !kept)
            return kept;
        return settings.pod.empty() ? fetch_credentials(*api, names, settings)
                                    : keep_backup_pod_certificate(*api, names);
    };
    backup.how_to_change = "update the Secret, or quorate.backup in the Helm values";
    backup.details = [names, pod](const agent::BackupSettings& settings) {
        using Words = std::vector<std::string>;
        if (settings.pod.empty()) return Words{"kubectl", "logs", pod, "--namespace", names.space};
        return Words{"kubectl",
                     "describe",
                     "replicasets,pods",
                     "--selector",
                     names.statefulset + "-backup",
                     "--namespace",
                     names.space};
    };
    return backup;
}

Result<void> with_begin_variables(const agent::BackupSpec& backup,
                                  const std::function<Result<void>()>& begin) {
    auto variables = begin_variables(backup.settings.parent_path());
    if (!variables) return tl::unexpected(variables.error());
    // Settings that cannot be read are the backup's problem; they must not keep etcd down.
    const agent::BackupSettings settings = agent::read_backup_settings(backup.settings)
                                               .value_or(std::nullopt)
                                               .value_or(agent::BackupSettings());
    // A replica that only restarts must not wait for the API server.
    const std::filesystem::path volume = kube::pod_data_dir;
    const bool may_begin = !present(volume / "etcd" / "member");
    if (may_begin && settings.enabled && settings.pod.empty()) {
        (*variables)["QUORATE_BACKUP_STORE"] = settings.store;
        const auto from = variables->find("QUORATE_BEGIN_FROM");
        const bool has_own_key = from != variables->end() && from->second != settings.store &&
                                 std::getenv("AWS_ACCESS_KEY_ID") != nullptr;
        if (auto fetched = backup.fetch_secrets(settings); !fetched) warn(text_of(fetched.error()));
        if (!has_own_key)
            variables->merge(
                agent::store_variables(settings, backup.credentials).value_or(agent::Variables()));
    }
    const ScopedVariables scope(*variables);
    return begin();
}

Result<void> with_begin_variables(const std::filesystem::path& config,
                                  const std::function<Result<void>()>& begin) {
    agent::BackupSpec backup = backup_of_any_pod(config);
    backup.fetch_secrets = [](const agent::BackupSettings&) { return Result<void>(); };
    return with_begin_variables(backup, begin);
}

void add_backup_pod_verbs(const Verb& backup) {
    struct Arguments {
        std::string config;
        std::string store;
    };
    auto arguments = std::make_shared<Arguments>();
    const Verb run =
        backup.add_verb("run", "runs the backup in a pod of its own; used by the chart");
    run.add_option("--config", arguments->config, "directory of the chart's ConfigMap").required();
    run.runs([arguments] {
        const auto body = [&] { return run_backup_pod(arguments->config); };
        if (::getpid() != 1) return body();
        return static_cast<Exit>(process::as_init([&] { return static_cast<int>(body()); }));
    });
    const Verb serve = backup.add_verb(
        "serve", "lets another process read a store on stdin and stdout; used by kubectl quorate");
    serve.add_option("store", arguments->store, "a store that this process can reach").required();
    serve.runs([arguments] { return serve_backup_store(arguments->store); });
}

}  // namespace quorate::cli
