#include "adapters/places/pod/backup.hpp"

#include <cstdlib>
#include <utility>

#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/plain_backup.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/backup_secrets.hpp"
#include "adapters/kube/client_secret.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/places/pod/backup_identity.hpp"
#include "adapters/places/pod/vcluster.hpp"

namespace quorate::pod {
namespace {

// Names and paths of the chart (deploy/chart/templates/statefulset.yaml, backup.yaml).
constexpr const char* pod_credentials_dir = "/run/backup-credentials";  // in memory
// It shares that volume, and no key of a Secret may begin with two dots.
constexpr const char* second_credentials_dir = "/run/backup-credentials/..second";
constexpr const char* backup_pod_client = "quorate-backup";
// Not on the data volume, where a store that is away would take the room that etcd needs.
constexpr const char* pod_spool_dir = "/tmp/backup-spool";

constexpr Span backup_secret_deadline = seconds(2);

Result<void> fetch_credentials(kube::ObjectCache& cache, const kube::Names& names,
                               const agent::BackupSettings& settings, const char* directory) {
    if (settings.secret.empty()) return agent::write_credentials(directory, {});
    const auto data = kube::read_secret(cache, names, settings.secret, backup_secret_deadline);
    if (data) return agent::write_credentials(directory, *data);
    // While the API server is away, the last copy stays in use.
    const bool has_copy = !agent::read_credentials(directory).value_or(agent::Variables()).empty();
    if (has_copy && data.error().kind != FailureKind::refused) return {};
    return std::unexpected(data.error());
}

// The backup's pod gets a client certificate, and never the CA's key. It has the agents' name,
// because etcd gives snapshots only to a user with the role root.
Result<void> keep_backup_pod_certificate(const kube::Client& client, kube::ObjectCache& cache,
                                         const kube::Names& names) {
    const auto ca = QUORATE_TRY(pki::read_ca(kube::pod_pki_dir));
    if (!ca) return unavailable("holds no CA yet", kube::pod_pki_dir);
    return kube::ensure_client_secret(client, names, backup_pod_client, *ca, clock::wall(),
                                      backup_secret_deadline, pki::client_name, &cache);
}

std::string advice_in_pods(const kube::ValuesCommand& upgrade,
                           const agent::BackupSettings& settings) {
    constexpr const char* key_option = "--set quorate.backup.encryptTo={KEY}";
    if (settings.enabled && agent::leaves_in_plain_text(settings.store, settings.encrypt_to))
        return agent::is_plain + agent::how_to_encrypt(upgrade.line, key_option) +
               upgrade.afterwards;
    if (settings.enabled || settings.former_store.empty()) return {};
    std::string enable = upgrade.line + " --set quorate.backup.continuous=true --set " +
                         as_word("quorate.backup.store=" + settings.former_store);
    if (!settings.secret.empty()) enable += " --set quorate.backup.credentials=" + settings.secret;
    return "quorate.beginFrom names " + settings.former_store +
           ", and this cluster does not write there. If it is a copy, remove quorate.beginFrom "
           "from the values; if it replaces the former cluster, run: " +
           enable + upgrade.afterwards;
}

}  // namespace

agent::BackupSpec backup_of_any_pod(const std::filesystem::path& config) {
    agent::BackupSpec backup;
    backup.settings = config / "backup.json";
    backup.credentials = pod_credentials_dir;
    backup.signing_key = std::filesystem::path(kube::pod_pki_dir) / pki::signing_key_file;
    backup.report = std::filesystem::path(kube::pod_run_dir) / "backup.json";
    backup.spool = pod_spool_dir;
    backup.program.name = "backup";
    backup.program.program = own_program();
    backup.program.environment = whole_environment();
    return backup;
}

Result<agent::Variables> begin_variables(const std::filesystem::path& config) {
    const std::filesystem::path file = config / "begin-from.json";
    const auto text = QUORATE_TRY(read_file(file));
    const nlohmann::json json = json_in(text.value_or("{}"));
    if (!json.is_object()) return refused("is not a JSON object; run helm upgrade again", file);
    agent::Variables all;
    for (const auto& [name, value] : json.items())
        if (name.starts_with("QUORATE_BEGIN_")) all[name] = plain_text(value);
    return all;
}

bool takes_former_identity(const agent::BackupSpec& backup, const agent::BackupSettings& settings) {
    const auto begin = begin_variables(backup.settings.parent_path());
    const bool has_private_key = begin && begin->contains("QUORATE_BEGIN_IDENTITY");
    return settings.with_identity || (has_private_key && !settings.without_identity);
}

agent::BackupSpec backup_spec_of(const std::filesystem::path& config,
                                 std::shared_ptr<const kube::Client> client,
                                 const kube::Names& names, const std::string& pod) {
    agent::BackupSpec backup = backup_of_any_pod(config);
    backup.identity = std::filesystem::path(kube::pod_run_dir) / "backup-identity.json";
    backup.read_identity = [client, names](const agent::BackupSettings& settings) {
        return identity_of_pods(*client, names, settings.kept_secrets);
    };
    backup.create_signing_key = [client, names, key = backup.signing_key] {
        return kube::ensure_backup_key(*client, names, key, kube::MissingKey::generate,
                                       backup_secret_deadline);
    };
    const auto cache = std::make_shared<kube::ObjectCache>(client);
    backup.fetch_secrets = [api = std::move(client), cache, names, key = backup.signing_key](
                               const agent::BackupSettings& settings) -> Result<void> {
        QUORATE_TRY(kube::ensure_backup_key(*api, names, key, kube::MissingKey::leave,
                                            backup_secret_deadline, cache.get()));
        return settings.pod.empty()
                   ? fetch_credentials(*cache, names, settings, pod_credentials_dir)
                   : keep_backup_pod_certificate(*api, *cache, names);
    };
    backup.how_to_change = "update the Secret, or quorate.backup in the Helm values";
    backup.advice = std::bind_front(advice_in_pods,
                                    kube::command_for_values(names, vcluster_volume().has_value()));
    backup.details = [names, pod](const agent::BackupSettings& settings) {
        using Words = std::vector<std::string>;
        if (settings.pod.empty())
            return Words{"kubectl", "logs",        pod,        "--container",
                         "quorate", "--namespace", names.space};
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

std::filesystem::path second_backup_settings(const std::filesystem::path& config) {
    return config / "second-backup.json";
}

agent::BackupSpec second_backup_spec_of(agent::BackupSpec first,
                                        std::shared_ptr<const kube::Client> client,
                                        const kube::Names& names) {
    agent::BackupSpec second = std::move(first);
    second.settings = second_backup_settings(second.settings.parent_path());
    second.is_off_without_file = true;
    second.credentials = second_credentials_dir;
    second.report.replace_filename("second-backup.json");
    second.identity.replace_filename("second-backup-identity.json");
    second.spool /= "second";
    // With this function set, the program waits for the key.
    second.create_signing_key = [] { return Result<void>(); };
    second.fetch_secrets = [cache = std::make_shared<kube::ObjectCache>(std::move(client)),
                            names](const agent::BackupSettings& settings) {
        return fetch_credentials(*cache, names, settings, second_credentials_dir);
    };
    second.how_to_change = "update the Secret, or quorate.backup.second in the Helm values";
    second.advice = nullptr;
    return second;
}

Result<void> with_begin_variables(const agent::BackupSpec& backup, const Warn& warn,
                                  const std::function<Result<void>()>& begin) {
    auto variables = QUORATE_TRY(begin_variables(backup.settings.parent_path()));
    // Settings that cannot be read are the backup's problem; they must not keep etcd down.
    const agent::BackupSettings settings = agent::read_backup_settings(backup.settings)
                                               .value_or(std::nullopt)
                                               .value_or(agent::BackupSettings());
    // A replica that only restarts must not wait for the API server.
    const std::filesystem::path volume = kube::pod_data_dir;
    const bool may_begin = !present(volume / "etcd" / "member");
    Result<void> secrets;
    if (may_begin && settings.enabled && settings.pod.empty()) {
        variables["QUORATE_BACKUP_STORE"] = settings.store;
        const auto from = variables.find("QUORATE_BEGIN_FROM");
        const bool has_own_key = from != variables.end() && from->second != settings.store &&
                                 std::getenv("AWS_ACCESS_KEY_ID") != nullptr;
        secrets = backup.fetch_secrets(settings);
        if (!secrets) warn(text_of(secrets.error()));
        if (!has_own_key)
            variables.merge(
                agent::store_variables(settings, backup.credentials).value_or(agent::Variables()));
    }
    const ScopedVariables scope(variables);
    Result<void> begun = begin();
    // `kubectl quorate status` shows only the last line of a container that has exited.
    if (!begun && !secrets) begun.error().what += ". Mend this first: " + text_of(secrets.error());
    return begun;
}

Result<void> with_begin_variables(const std::filesystem::path& config, const Warn& warn,
                                  const std::function<Result<void>()>& begin) {
    agent::BackupSpec backup = backup_of_any_pod(config);
    backup.fetch_secrets = [](const agent::BackupSettings&) { return Result<void>(); };
    return with_begin_variables(backup, warn, begin);
}

}  // namespace quorate::pod
