#include "adapters/places/pod/pod_place.hpp"
#include <chrono>
#include <future>
#include <sstream>
#include <utility>
#include "adapters/base/files.hpp"
#include "adapters/config/live_setting.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/kube/conditions.hpp"
#include "adapters/kube/events.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/kube/quantity.hpp"
#include "adapters/kube/watch.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/places/pod/adoption.hpp"
#include "adapters/places/pod/backup.hpp"
#include "adapters/places/pod/beginning.hpp"
#include "adapters/places/pod/certificates.hpp"
#include "adapters/places/pod/control_plane.hpp"
#include "adapters/places/pod/first_process.hpp"
#include "adapters/places/pod/generation.hpp"
#include "adapters/places/pod/installation.hpp"
#include "adapters/places/pod/vcluster_restore.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/seed/consent.hpp"

namespace quorate::pod {

namespace {

// nullopt: nothing of it is to be migrated.
Result<std::optional<DeployedEtcd>> deployed_etcd(const vcluster::Config& configured) {
    if (!configured.migrates_deployed_etcd) return std::optional<DeployedEtcd>();
    if (const std::string values = variable("QUORATE_DATABASE_VALUES"); !values.empty())
        return std::optional(DeployedEtcd{.members = {}, .tls = {}, .database_values = values});
    const auto members =
        required_variable("QUORATE_DEPLOYED_ETCD",
                          "set it to the URLs of the deployed etcd's members, as the chart does");
    if (!members) return std::unexpected(members.error());
    DeployedEtcd deployed;
    std::istringstream urls(*members);
    for (std::string url; std::getline(urls, url, ',');)
        deployed.members.push_back(url);
    const std::filesystem::path keys = "/run/deployed-etcd";
    const auto file = [&keys](const char* name, const char* usual) {
        return variable(name).empty() ? keys / usual : std::filesystem::path(variable(name));
    };
    deployed.tls = etcd::Tls{file("QUORATE_DEPLOYED_CA", "etcd-ca.crt"),
                             file("QUORATE_DEPLOYED_CERT", "etcd-server.crt"),
                             file("QUORATE_DEPLOYED_KEY", "etcd-server.key")};
    if (const char* words = std::getenv("QUORATE_DEPLOYED_ACCEPT_LOSS")) {
        const auto consent = consent_of(words);
        if (!consent)
            return refused(
                "names an unknown kind of loss; use the words of the message that asked for it",
                "quorate.deployedEtcd.acceptLoss");
        deployed.accepted_losses = *consent;
    }
    return std::optional(deployed);
}

Result<vcluster::Config> read_pod_config(const std::filesystem::path& file) {
    vcluster::Config configured = QUORATE_TRY(vcluster::read_config(file));
    if (configured.store == vcluster::Store::embedded_etcd) return configured;
    return refused("controlPlane.backingStore." + std::string(vcluster::name_of(configured.store)) +
                       " is enabled, so there is no etcd for Quorate to run in this pod; enable "
                       "controlPlane.backingStore.etcd.embedded instead. That etcd starts empty; "
                       "to migrate the data, see docs/migration.md#into-kubernetes",
                   "");
}

// Unless a person has chosen one, the quota follows from the size of the volume.
void add_quota(agent::AgentConfig& config, const Warn& warn) {
    const auto size = agent::size_of_volume(config.paths.volume);
    if (!size) return;
    const auto claim = kube::parse_quantity(variable("QUORATE_VOLUME_SIZE"));
    const agent::QuotaChoice quota =
        agent::quota_for(*size, config.extra_arguments, claim.value_or(Bytes{}));
    // An adopted database may be as large as etcd's default allows.
    if (!variable("QUORATE_ADOPT").empty() &&
        agent::quota_in_force(quota.arguments) <= agent::quota_in_force({}))
        return;
    if (!quota.warning.empty()) warn(quota.warning);
    config.extra_arguments.insert(config.extra_arguments.end(), quota.arguments.begin(),
                                  quota.arguments.end());
}

}  // namespace

Result<std::unique_ptr<agent::Place>> PodPlace::open(const std::filesystem::path& file,
                                                     const std::vector<std::string>& command,
                                                     const Warn& warn) {
    const vcluster::Config configured = QUORATE_TRY(read_pod_config(file));
    agent::AgentConfig config = agent::config_with(configured.choices);
    config.control_plane = QUORATE_TRY(control_plane_of(configured, file, command));
    const auto deployed = QUORATE_TRY(deployed_etcd(configured));
    for (const std::string& warning : configured.warnings)
        warn(warning);
    const Pod pod = QUORATE_TRY(this_pod());
    const auto client = QUORATE_TRY(api_client());
    config.self = pod.self;
    config.site = agent::site_named(variable("QUORATE_SITE")).value_or("");
    config.home = pod.names.space + "/" + pod.names.statefulset;
    config.paths = paths_of(pod);
    config.network = network_of(pod);
    config.network.pages = pages_of_supervised_agent().value_or(config.network.pages);
    config.adopted = QUORATE_TRY(owners_etcd());
    if (config.adopted) {
        QUORATE_TRY(config.adopted->check_options());
        QUORATE_TRY(use_owners_addresses(*config.adopted, pod, config.network));
        const agent::EtcdKeys& keys = config.adopted->keys();
        QUORATE_TRY(etcd::Client::create(
            {config.network.own_client_url, config.network.own_peer_url}, keys.client, keys.peer));
        config.tls = false;
        config.extra_arguments = arguments_in_force(configured.choices, config.adopted);
    }
    add_quota(config, warn);
    if (config.control_plane)
        config.control_plane->environment = environment_of(configured, config);
    config.backup = backup_spec_of(file.parent_path(), client, pod.names, pod.name());
    config.second_backup = second_backup_spec_of(*config.backup, client, pod.names);
    config.certificates = certificates_of(pod, client);
    config.read_live_settings = agent::reader_of_live_settings(
        file, [file](const std::string&) { return vcluster::read_config(file); });
    return std::make_unique<PodPlace>(Spec{client, pod, config, warn,
                                           machine::Seal(config.paths.pki, warn), configured.etcd,
                                           file.parent_path(), deployed, file});
}

PodPlace::PodPlace(Spec spec)
    : spec_(std::move(spec)),
      store_(std::make_shared<kube::ApiStore>(spec_.client, spec_.pod.names, spec_.pod.self,
                                              spec_.call_deadline, spec_.seal)),
      termination_(spec_.client, spec_.pod.names, spec_.pod.self, spec_.config.desired_wait),
      events_(std::make_shared<kube::Events>(spec_.client, spec_.pod.names, spec_.pod.name(),
                                             spec_.pod.uid)),
      migration_(spec_.deployed, store_, events_, spec_.warn) {
    const Pod& pod = spec_.pod;
    // Conditions need the UID: another pod may have the same name by now.
    if (pod.uid.empty()) return;
    conditions_ = with_migrated(
        std::make_shared<kube::PodConditions>(
            spec_.client, kube::PodConditions::Pod{pod.names.space, pod.name(), pod.uid}),
        {spec_.config.paths.volume});
}

agent::AgentResult PodPlace::prepare(agent::AgentConfig& config) {
    using agent::ends_with;
    const Pod& pod = spec_.pod;
    // By this file, the commands that are run in the pod know where they are: its lines are the
    // pod and the home of the cluster.
    if (auto noted = replace_file(machine::Layout(kube::pod_run_dir).pod(),
                                  pod.name() + "\n" + spec_.config.home + "\n");
        !noted)
        return ends_with(Exit::failed, noted.error());
    if (auto own = check_installation(*spec_.client, pod, spec_.warn); !own)
        return ends_with(Exit::refused, own.error());
    if (auto restored =
            restore_identity(config, *store_, *spec_.client, pod.names, *events_, spec_.warn);
        !restored)
        return ends_with(Exit::snapshot, restored.error());
    // These two run at once, since one waits for a program and the other for the API server.
    const auto asked = std::async(std::launch::async, process::find_etcd, spec_.etcd).share();
    const auto has_no_etcd = [&asked] {
        return asked.wait_for(std::chrono::seconds(0)) == std::future_status::ready && !asked.get();
    };
    const auto certified =
        await_certificates(*spec_.client, pod, *config.certificates, has_no_etcd, spec_.warn);
    const auto& etcd = asked.get();
    if (!etcd) return ends_with(Exit::usage, etcd.error());
    if (!certified) return ends_with(Exit::failed, certified.error());
    if (auto marked = mark_installation(*spec_.client, pod, spec_.warn); !marked)
        return ends_with(Exit::failed, marked.error());
    choose_generation(config, *store_, spec_.client, pod.names, spec_.warn);
    // Only from here on: a client's Secret must not keep etcd from starting.
    keep_client_secrets(spec_.client, pod.names, spec_.config_map, *config.certificates);
    config.etcd = config.backup->etcd = config.second_backup->etcd = etcd->path;
    config.etcd_version = etcd->version;
    if (config.adopted) {
        use_owners_snapshot_count(config);
        trust_peers_by_certificate(config);
        if (auto taken = adopt_member(config, *spec_.client, pod, *store_, spec_.warn); !taken)
            return ends_with(Exit::refused, taken.error());
        root_password_ = enable_root_password(config, store_, spec_.warn);
    }
    if (auto alone = check_deployed_etcd(config, *store_, *spec_.client, spec_.warn); !alone)
        return ends_with(Exit::snapshot, alone.error());
    if (auto migrates = migration_.begin(config); !migrates)
        return ends_with(Exit::snapshot, migrates.error());
    const auto is_provisional =
        prepare_vcluster_restore(config, *store_, *spec_.client, pod, spec_.warn);
    if (!is_provisional) return ends_with(Exit::snapshot, is_provisional.error());
    if (auto chosen = choose_beginning(config, *store_, *spec_.client, pod.names, spec_.warn);
        !chosen)
        return ends_with(Exit::snapshot, chosen.error());
    if (auto is_new = check_former_store(config, *store_, *spec_.client, spec_.warn); !is_new)
        return ends_with(Exit::snapshot, is_new.error());
    if (*is_provisional) config.backup.reset();
    return {};
}

agent::AgentResult PodPlace::finish(agent::AgentResult ended) {
    const auto migrated = migration_.end();
    if (migrated) return ended;
    if (!ended) spec_.warn(text_of(ended.error().cause));
    return agent::ends_with(Exit::snapshot, migrated.error());
}

std::vector<PlaceCheck> PodPlace::checks() const {
    const auto read_record = [checks = checks_, store = store_] { return checks->record(*store); };
    return {{Check::settings, std::bind_front(&PodChecks::settings, checks_, spec_.config_file)},
            {Check::volume_claim, std::bind_front(&PodChecks::volume_claim, checks_)},
            {Check::record, read_record},
            {Check::backup_read, std::bind_front(&PodChecks::backup_secrets, checks_,
                                                 backup_of_any_pod(spec_.config_map).settings)},
            {Check::second_backup_read, std::bind_front(&PodChecks::backup_secrets, checks_,
                                                        second_backup_settings(spec_.config_map))}};
}

std::unique_ptr<StoreWatch> PodPlace::watch(Loop& loop) const {
    return std::make_unique<kube::ObjectWatch>(loop, spec_.client, spec_.pod.names, store_);
}

}  // namespace quorate::pod
