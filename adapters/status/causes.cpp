#include "adapters/status/causes.hpp"

#include <unistd.h>

#include <system_error>

#include "adapters/base/units.hpp"
#include "adapters/pki/pki.hpp"
#include "core/explain.hpp"

namespace quorate::agent::causes {
namespace {

using Words = std::vector<std::string>;

// etcd keeps so many of its open files from clients [v3.6.16 embed/etcd.go reservedInternalFDNum].
constexpr std::uint64_t files_reserved = 150;

bool in_a_pod(const AgentConfig& config) { return !config.home.empty(); }
std::string namespace_of(const AgentConfig& config) {
    return config.home.substr(0, config.home.find('/'));
}
std::string pod_of(const AgentConfig& config) {
    return config.network.members.at(config.self.value).name;
}

std::string for_a_shell(const std::filesystem::path& path) {
    std::string word = "'";
    for (const char c : path.string())
        word += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return word + "'";
}

// On one machine, `up` starts an agent again that has ended.
Words restart_command(const AgentConfig& config) {
    if (!in_a_pod(config)) return {"kill", std::to_string(::getpid())};
    return {"kubectl", "delete", "pod", pod_of(config), "--namespace", namespace_of(config)};
}

Problem of_storage(const AgentConfig& config, std::string what, std::string reason) {
    return {.what = std::move(what),
            .doing = "if the member stops serving for " +
                     quorate::to_text(config.policy.unresponsive_after) +
                     ", the other members remove it, provided they have quorum",
            .step = "check the storage of " + config.paths.volume.string() +
                    " and the kernel log; the replica recovers when its storage does",
            .unready = std::move(reason)};
}

std::string mebibytes(std::uint64_t bytes) { return std::to_string(bytes >> 20); }

std::string step_after(const AgentConfig& config, ExitClass exit) {
    if (exit == ExitClass::killed) return "find and stop the process that is killing etcd";
    if (exit == ExitClass::address_in_use) return "stop the program that uses this port";
    if (exit == ExitClass::disk_full)
        return "free up space on the volume that holds " + config.paths.volume.string() +
               ", or expand the volume";
    const std::string setting = in_a_pod(config)
                                    ? "controlPlane.backingStore.etcd.embedded.extraArgs"
                                    : "the etcd_arguments setting";
    if (exit == ExitClass::bad_arguments) return "correct " + setting;
    const bool may_be_arguments = exit == ExitClass::unknown && !config.extra_arguments.empty();
    return "if it happens again, read " + config.paths.etcd_log.string() +
           (may_be_arguments ? " and check " + setting : "");
}

}  // namespace

Problem agent_is_stuck(const AgentConfig& config) {
    return of_storage(config, "the agent is stuck, probably because its disk is not responding",
                      "AgentStuck");
}

Problem disk_hangs(const AgentConfig& config) {
    return of_storage(config, "etcd's disk is not responding", "DiskHangs");
}

Problem disk_fails(const AgentConfig& config, int error) {
    return of_storage(config,
                      "cannot write to etcd's disk: " + std::generic_category().message(error),
                      "DiskFails");
}

// The agent does not stop this etcd: if all replicas lost their files, it holds the last copy.
Problem data_is_gone(const AgentConfig& config, const std::filesystem::path& missing,
                     const std::filesystem::path& open_db, bool others_serve) {
    Problem problem{
        .what = "etcd is still running, but its data is gone: there is no " + missing.string(),
        .doing = "the agent leaves etcd running, in case it holds the last copy",
        .unready = "DataGone"};
    const std::string rescue =
        open_db.empty() ? "take a snapshot before etcd exits"
                        : "copy " + open_db.string() + " before etcd exits, and restore that file";
    if (others_serve) {
        problem.step = "if all replicas lost their data, " + rescue +
                       "; otherwise restart this replica, which then gets the data from the others";
        problem.command = restart_command(config);
        return problem;
    }
    problem.step = rescue;
    if (!open_db.empty() && !in_a_pod(config)) problem.command = {"cp", open_db, "rescued.db"};
    return problem;
}

Problem no_new_connections(const AgentConfig& config, const std::string& error,
                           process::OpenFiles files) {
    const bool used_up = files.allowed > 0 && files.used + files_reserved >= files.allowed;
    return {.what = "etcd accepts no new connections: " +
                    (used_up ? "clients have used up its limit of " +
                                   std::to_string(files.allowed) + " open files"
                             : error),
            .doing = "open connections still work; the agent keeps trying to open a new one",
            .step = used_up ? "stop the client that leaks connections, or restart the replica to "
                              "close them all"
                            : "check the certificates, then restart the replica",
            .command = restart_command(config),
            .unready = "NoNewConnections"};
}

Problem agents_are_refused(const AgentConfig& config) {
    const std::string etcdctl =
        (in_a_pod(config) ? "kubectl exec -it " + pod_of(config) + " --namespace " +
                                namespace_of(config) + " -- "
                          : "") +
        "etcdctl --user root ";
    const std::string user = std::string("\"") + pki::client_name + "\"";
    // The user may exist already, so the role is granted even if the first command fails.
    const std::string script = config.tls ? etcdctl + "user add " + user + " --no-password; " +
                                                etcdctl + "user grant-role " + user + " root"
                                          : etcdctl + "auth disable";
    const machine::Layout layout(config.paths.pki.parent_path());
    return {
        .what = "etcd authentication rejects the agents",
        .doing = "members keep serving, but none can be added or replaced",
        .step = config.tls ? "give the etcd user " + user + " the root role"
                           : "turn authentication off: without TLS, agents cannot log in",
        .command = {in_a_pod(config) ? script
                                     : ". " + for_a_shell(layout.client_env()) + "; " + script}};
}

Problem out_of_memory(const AgentConfig& config, const std::optional<process::MemoryLimit>& limit,
                      PodManagement policy) {
    Problem problem{.what = "the kernel killed etcd for lack of memory",
                    .doing = "the agent restarts etcd"};
    const std::uint64_t allowed = limit ? limit->allowed.value : 0;
    const std::uint64_t peak = limit ? limit->peak.value : 0;
    const std::string resources = "controlPlane.statefulSet.resources.";
    if (!limit || (peak != 0 && peak < allowed / 10 * 9)) {
        problem.what += ": the machine ran out of memory";
        problem.step = in_a_pod(config) ? "raise " + resources + "requests.memory"
                                        : "free up memory on this machine, or add more";
        return problem;
    }
    problem.what += in_a_pod(config) ? ": the container " : ": its cgroup ";
    problem.what += peak == 0 ? "is limited to " : "used " + mebibytes(peak) + " of ";
    problem.what += mebibytes(allowed) + " MiB";
    const std::string twice = mebibytes(allowed * 2);
    if (in_a_pod(config)) {
        problem.step = "raise the limit now, and keep it in your Helm values (" + resources +
                       "limits.memory=" + twice + "Mi)";
        problem.command = {"kubectl",
                           "set",
                           "resources",
                           "statefulset",
                           config.home.substr(config.home.find('/') + 1),
                           "--containers=quorate",
                           "--limits=memory=" + twice + "Mi",
                           "--namespace",
                           namespace_of(config)};
        // Only an OrderedReady rollout waits for this pod. A Parallel one stops another pod at
        // once, and deleting this one too would cost the quorum.
        if (policy == PodManagement::parallel) return problem;
        problem.command.emplace_back("&&");
        for (std::string& word : restart_command(config))
            problem.command.push_back(std::move(word));
        return problem;
    }
    problem.step = "raise the limit to " + twice + " MiB or more (MemoryMax in a systemd unit)";
    problem.command = {"echo", twice + "M", ">", for_a_shell(limit->file)};
    return problem;
}

Problem etcd_exited(const AgentConfig& config, const ChildExit& exit) {
    return {.what = explain(Observation{EtcdExited{exit}}),
            .doing = "the agent checks the volume and restarts etcd",
            .step = step_after(config, exit.exit_class)};
}

}  // namespace quorate::agent::causes
