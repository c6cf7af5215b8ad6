#include "tools/quorate/pod.hpp"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <future>
#include <set>
#include <sstream>
#include <thread>

#include "adapters/agent/agent.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/config/vcluster/config.hpp"
#include "adapters/kube/access.hpp"
#include "adapters/kube/client_secret.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/quantity.hpp"
#include "adapters/peer/signed_report.hpp"
#include "adapters/places/pod_place.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "core/base/limits.hpp"
#include "tools/cli/commit.hpp"
#include "tools/quorate/backup_in_pod.hpp"
#include "tools/quorate/container/first_process.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/in_pod.hpp"
#include "tools/quorate/restore/begin_in_pod.hpp"
#include "tools/quorate/rollout/in_pod.hpp"

namespace quorate::cli {
namespace {

constexpr std::chrono::seconds ask_again{2};

// Until the agent runs, the process can exit at once: there is nothing to stop, and files are
// replaced as a whole. This needs a handler: in the first process of a container, the kernel
// ignores signals without one.
void end_at_once(int) { ::_exit(static_cast<int>(Exit::ok)); }

void prepare_for_signals() {
    struct sigaction action {};
    action.sa_handler = end_at_once;
    for (const int number : {SIGTERM, SIGINT})
        ::sigaction(number, &action, nullptr);
    // These signals are for the control plane, if there is one.
    action.sa_handler = SIG_IGN;
    for (const int number : {SIGHUP, SIGUSR1, SIGUSR2})
        ::sigaction(number, &action, nullptr);
}

// The environment of the control plane: how it reaches etcd, and what it may know of this pod. It
// gets none of the other variables.
std::vector<std::string> environment_of(const vcluster::Config& configured,
                                        const agent::AgentConfig& agent) {
    const std::filesystem::path& pki = agent.paths.pki;
    std::vector<std::string> environment{"QUORATE_ETCD_ENDPOINT=" + agent.network.own_client_url,
                                         "QUORATE_ETCD_CA=" + (pki / "ca.crt").string(),
                                         "QUORATE_ETCD_CERT=" + (pki / "client.crt").string(),
                                         "QUORATE_ETCD_KEY=" + (pki / "client.key").string()};
    std::set<std::string> names{"PATH",
                                "HOME",
                                "TMPDIR",
                                "GOMAXPROCS",
                                "GODEBUG",
                                "POD_NAME",
                                "POD_NAMESPACE",
                                "POD_UID",
                                "POD_IP",
                                "KUBERNETES_SERVICE_HOST",
                                "KUBERNETES_SERVICE_PORT"};
    names.insert(configured.control_plane_env.begin(), configured.control_plane_env.end());
    for (const std::string& name : names)
        if (const char* value = std::getenv(name.c_str()))
            environment.push_back(name + "=" + value);
    return environment;
}

// nullopt: none is wanted. The environment is added later.
Result<std::optional<agent::SideProgramSpec>> control_plane_of(
    const vcluster::Config& configured, const std::filesystem::path& file,
    const std::vector<std::string>& given) {
    if (!given.empty() && !configured.control_plane.empty())
        return refused(
            "quorate.controlPlane.command: a command is also given after --; remove one of the two",
            file);
    const std::vector<std::string>& command = given.empty() ? configured.control_plane : given;
    if (command.empty()) return std::optional<agent::SideProgramSpec>();
    const auto program = program_in_image(command.front());
    if (!program) return tl::unexpected(program.error());
    agent::SideProgramSpec spec;
    spec.program = *program;
    spec.arguments.assign(command.begin() + 1, command.end());
    spec.grace = configured.choices.control_plane_grace;
    spec.backoff = {configured.choices.policy.restart_backoff_min,
                    configured.choices.policy.restart_backoff_max};
    return std::optional(spec);
}

struct Pod {
    kube::Names names;
    std::string service;  // headless
    Ordinal self;
};

Result<std::string> variable(const char* name, const char* how) {
    const char* value = std::getenv(name);
    if (value == nullptr || *value == '\0') return refused(std::string("is not set; ") + how, name);
    return std::string(value);
}

Result<Pod> this_pod() {
    auto name = variable("POD_NAME", "set it from metadata.name, as the chart does");
    if (!name) return tl::unexpected(name.error());
    auto space = variable("POD_NAMESPACE", "set it from metadata.namespace, as the chart does");
    if (!space) return tl::unexpected(space.error());
    auto service =
        variable("QUORATE_SERVICE", "set it to the StatefulSet's serviceName, as the chart does");
    if (!service) return tl::unexpected(service.error());
    const auto replica = parse_replica_name(*name);
    if (!replica)
        return refused(*name + " is not a StatefulSet pod; run the agent in a StatefulSet",
                       "POD_NAME");
    if (replica->ordinal.value >= limits::replicas_max)
        return refused(*name + ": replica " + std::to_string(replica->ordinal.value) +
                           " is out of range; the maximum replica count is " +
                           std::to_string(limits::replicas_max) + ": scale the StatefulSet down",
                       "POD_NAME");
    return Pod{{replica->set, *space}, *service, replica->ordinal};
}

// All names that other programs may use for this pod, and those of the services, through which
// clients connect.
std::vector<std::string> certificate_names(const Pod& pod) {
    std::vector<std::string> names{"localhost", "127.0.0.1", "::1"};
    const std::string own =
        pod.names.statefulset + "-" + std::to_string(pod.self.value) + "." + pod.service;
    for (const std::string& host : {own, pod.names.statefulset, pod.service})
        for (const std::string& suffix :
             {std::string(), "." + pod.names.space, "." + pod.names.space + ".svc",
              "." + pod.names.space + ".svc.cluster.local"})
            names.push_back(host + suffix);
    return names;
}

// `in_vain`: nothing can be started, whatever the API server answers; then this does not wait for
// it.
Result<void> certificates(const kube::Client& client, const Pod& pod,
                          const agent::CertificatesSpec& wanted,
                          const std::function<bool()>& in_vain) {
    std::string last_printed;
    for (;;) {
        auto authority = kube::ensure_ca(client, pod.names, wanted.dir);
        if (authority) break;
        if (authority.error().kind == FailureKind::refused || in_vain()) return authority;
        // Without an authority nothing can be started, so nothing is lost by waiting.
        const std::string line = authority.error().where + ": " + authority.error().what;
        if (line != last_printed) std::fprintf(stderr, "quorate: %s; retrying\n", line.c_str());
        last_printed = line;
        std::this_thread::sleep_for(ask_again);  // no event says that the API server is back
    }
    return wanted.renew();
}

// nullopt: nothing of it is to be migrated.
Result<std::optional<DeployedEtcd>> deployed_etcd(const vcluster::Config& configured) {
    if (!configured.migrates_deployed_etcd) return std::optional<DeployedEtcd>();
    const auto members =
        variable("QUORATE_DEPLOYED_ETCD",
                 "set it to the URLs of the deployed etcd's members, as the chart does");
    if (!members) return tl::unexpected(members.error());
    DeployedEtcd deployed;
    std::istringstream urls(*members);
    for (std::string url; std::getline(urls, url, ',');)
        deployed.members.push_back(url);
    const std::filesystem::path keys = "/run/deployed-etcd";
    deployed.tls =
        etcd::Tls{keys / "etcd-ca.crt", keys / "etcd-server.crt", keys / "etcd-server.key"};
    if (const char* words = std::getenv("QUORATE_DEPLOYED_GIVE_UP")) {
        const auto consent = consent_of(words);
        if (!consent)
            return refused(
                "names an unknown kind of loss; use the words of the message that asked for it",
                "quorate.deployedEtcd.giveUp");
        deployed.give_up = *consent;
    }
    return std::optional(deployed);
}

// Running agents write a deleted Secret again, since a replica with an empty volume waits for it.
void keep_secret(std::shared_ptr<const kube::Client> client, const kube::Names& names,
                 const std::filesystem::path& dir, agent::CertificatesSpec& certificates) {
    certificates.period = minutes(1);
    certificates.renew = [client = std::move(client), names, dir,
                          renew = std::move(certificates.renew)]() -> Result<void> {
        const auto kept = kube::ensure_ca(*client, names, dir);
        if (auto renewed = renew(); !renewed) return renewed;
        // Without the API server, the files on the volume stay in use.
        if (!kept && kept.error().kind == FailureKind::refused) return kept;
        return {};
    };
}

// `list` has the names of quorate.clients. The kubelet updates it, so a new client needs no
// restart.
void keep_client_secrets(std::shared_ptr<const kube::Client> client, const kube::Names& names,
                         const std::filesystem::path& list, agent::CertificatesSpec& certificates) {
    certificates.renew = [client = std::move(client), names, list, dir = certificates.dir,
                          renew = std::move(certificates.renew)]() -> Result<void> {
        Result<void> result = renew();
        const auto authority = pki::read_ca(dir);
        if (!result || !authority || !*authority) return result;
        std::istringstream clients(read_file(list).value_or(std::nullopt).value_or(""));
        for (std::string name; clients >> name;) {
            const auto kept = kube::ensure_client_secret(*client, names, name, **authority,
                                                         clock::wall(), seconds(5));
            if (!kept && kept.error().kind != FailureKind::refused) break;  // until the next check
            if (!kept) result = kept;
        }
        return result;
    };
}

agent::PodPlace::Spec spec_of(const Pod& pod, std::shared_ptr<const kube::Client> client,
                              Span desired_wait) {
    const machine::Layout run(kube::pod_run_dir);
    const agent::Paths paths = agent::paths_in_pod(kube::pod_data_dir, run, pod.self);
    return {.client = std::move(client),
            .names = pod.names,
            .service = pod.service,
            .self = pod.self,
            .uid = variable("POD_UID", "").value_or(""),
            .data = kube::pod_data_dir,
            .run = run,
            .desired_wait = desired_wait,
            .seal = machine::Seal(paths.pki, [](const std::string& line) { warn(line); }),
            .add_conditions = [volume = paths.volume](std::shared_ptr<Conditions> conditions) {
                return with_migrated(std::move(conditions), {volume});
            }};
}

Exit run_agent_in_pod(const std::filesystem::path& config_file,
                      const std::vector<std::string>& command) {
    const auto configured = vcluster::read_config(config_file);
    if (!configured) return fail(Exit::usage, configured.error());
    if (configured->store != vcluster::Store::embedded_etcd)
        return fail(Exit::usage,
                    "controlPlane.backingStore." +
                        std::string(vcluster::name_of(configured->store)) +
                        " is enabled, so there is no etcd for Quorate to run in this pod; enable "
                        "controlPlane.backingStore.etcd.embedded instead. That etcd starts empty; "
                        "to migrate the data, see docs/migration.md#into-kubernetes");
    const auto control_plane = control_plane_of(*configured, config_file, command);
    if (!control_plane) return fail(Exit::usage, control_plane.error());
    const auto deployed = deployed_etcd(*configured);
    if (!deployed) return fail(Exit::usage, deployed.error());
    for (const std::string& warning : configured->warnings)
        warn(warning);
    const auto pod = this_pod();
    if (!pod) return fail(Exit::usage, pod.error());
    auto access = kube::in_cluster();
    if (!access) return fail(Exit::usage, access.error());
    auto made = kube::Client::create(std::move(*access));
    if (!made) return fail(Exit::usage, made.error());
    const std::shared_ptr<const kube::Client> client = std::move(*made);

    const machine::Layout run(kube::pod_run_dir);
    std::error_code error;
    std::filesystem::create_directories(run.cluster(), error);
    const std::string name = pod->names.statefulset + "-" + std::to_string(pod->self.value);
    if (auto noted = replace_file(run.pod(), name + "\n"); !noted)
        return fail(Exit::failed, noted.error());

    agent::PodPlace place(spec_of(*pod, client, configured->choices.desired_wait));
    const std::shared_ptr<RecordStore> store = place.store();
    agent::AgentConfig config;
    config.release = release();
    config.self = pod->self;
    config.home = pod->names.space + "/" + pod->names.statefulset;
    config.paths = place.paths();
    config.network = place.network();
    config.network.pages = pages_of_supervised_agent().value_or(config.network.pages);
    config.policy = configured->choices.policy;
    config.snapshot_count = configured->choices.snapshot_count;
    config.extra_arguments = configured->choices.etcd_arguments;
    config.journal_bytes_max = configured->choices.journal_bytes_max.value;
    config.desired_wait = configured->choices.desired_wait;
    if (const auto size = agent::size_of_volume(kube::pod_data_dir)) {
        const auto claim = kube::parse_quantity(variable("QUORATE_VOLUME_SIZE", "").value_or(""));
        agent::QuotaChoice quota =
            agent::quota_for(*size, config.extra_arguments, claim.value_or(Bytes{}));
        if (!quota.warning.empty()) warn(quota.warning);
        config.extra_arguments.insert(config.extra_arguments.end(), quota.arguments.begin(),
                                      quota.arguments.end());
    }
    config.control_plane = *control_plane;
    if (config.control_plane)
        config.control_plane->environment = environment_of(*configured, config);
    config.backup = backup_in_pod(config_file.parent_path(), client, pod->names, name);
    config.certificates =
        agent::certificates_of(config.paths.pki, certificate_names(*pod), config.self);
    keep_secret(client, pod->names, config.paths.pki, *config.certificates);
    PodMigration migration(*deployed, store, place.notices());
    // Runs both at once, since they wait for different things: the API, the disk, a program.
    const auto prepare = [&](agent::AgentConfig& agent) {
        const auto asked =
            std::async(std::launch::async, process::find_etcd, configured->etcd).share();
        const auto ready = certificates(*client, *pod, *agent.certificates, [&asked] {
            return asked.wait_for(std::chrono::seconds(0)) == std::future_status::ready &&
                   !asked.get();
        });
        const auto& etcd = asked.get();
        if (!etcd) return static_cast<int>(fail(Exit::usage, etcd.error()));
        if (!ready) return static_cast<int>(fail(Exit::failed, ready.error()));
        choose_generation_in_pod(agent, *store, client, pod->names);
        // Only from here on: a client's Secret must not keep etcd from starting.
        keep_client_secrets(client, pod->names, config_file.parent_path() / "clients",
                            *agent.certificates);
        agent.etcd = agent.backup->etcd = etcd->path;
        agent.etcd_version = etcd->version;
        if (auto migrates = migration.begin(agent); !migrates)
            return static_cast<int>(fail(Exit::snapshot, migrates.error()));
        if (auto begun = begin_in_pod(agent, *store); !begun)
            return static_cast<int>(fail(Exit::snapshot, begun.error()));
        return static_cast<int>(Exit::ok);
    };
    const int code = agent::run_agent(std::move(config), place, prepare);
    const auto ended = migration.end();
    return ended ? static_cast<Exit>(code) : fail(Exit::snapshot, ended.error());
}

}  // namespace

Result<void> take_ca_in_pod(const std::filesystem::path& dir) {
    const auto pod = this_pod();
    if (!pod) return tl::unexpected(pod.error());
    auto access = kube::in_cluster();
    if (!access) return tl::unexpected(access.error());
    const auto client = kube::Client::create(std::move(*access));
    if (!client) return tl::unexpected(client.error());
    return kube::take_ca(**client, pod->names, dir);
}

Result<std::filesystem::path> program_in_image(const std::string& name) {
    std::filesystem::path program = name;
    if (!program.has_parent_path()) program = process::in_path(name).value_or("");
    std::error_code none;
    if (!std::filesystem::is_regular_file(program, none) || ::access(program.c_str(), X_OK) != 0)
        return refused(
            "the control plane is not in this image; use tools/image --with FILE to build an image "
            "that contains both quorate and the control plane",
            name);
    return program;
}

Exit run_in_pod(const std::filesystem::path& config, const std::vector<std::string>& command) {
    prepare_for_signals();
    ::prctl(PR_SET_NAME, "quorate");  // the agent is started as /proc/self/exe
    const auto pod = this_pod();
    // Without a pod the agent says what is missing, and starts nothing.
    if (!pod || pages_of_supervised_agent()) return run_agent_in_pod(config, command);
    ContainerSpec spec;
    spec.agent_arguments = {"run", "--config", config};
    if (!command.empty()) spec.agent_arguments.emplace_back("--");
    spec.agent_arguments.insert(spec.agent_arguments.end(), command.begin(), command.end());
    spec.paths =
        agent::paths_in_pod(kube::pod_data_dir, machine::Layout(kube::pod_run_dir), pod->self);
    spec.network = agent::network_in_pod({pod->names.statefulset, pod->service, pod->names.space});
    spec.has_control_plane = !command.empty();
    return static_cast<Exit>(run_first_process(spec));
}

}  // namespace quorate::cli
