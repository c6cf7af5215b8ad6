#include "adapters/status/causes.hpp"

#include <unistd.h>

#include <system_error>

#include "adapters/base/units.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/status/prompt.hpp"
#include "core/explain.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::agent::causes {
namespace {

// etcd keeps so many of its open files from clients [v3.6.16 embed/etcd.go reservedInternalFDNum].
constexpr std::uint64_t files_reserved = 150;

bool in_a_pod(const AgentConfig& config) { return !config.home.empty(); }
std::string namespace_of(const AgentConfig& config) {
    return config.home.substr(0, config.home.find('/'));
}
std::string pod_of(const AgentConfig& config) {
    return config.network.members.at(config.self.value).name;
}

// A server starts its agent again when that has ended.
ShellWords restart_command(const AgentConfig& config) {
    if (!in_a_pod(config)) return {"kill", std::to_string(::getpid())};
    return {"kubectl", "delete", "pod", pod_of(config), "--namespace", namespace_of(config)};
}

Finding of_storage(const AgentConfig& config, std::string what, std::string reason) {
    return {.topic = Topic::replica,
            .replica = config.self,
            .what = std::move(what),
            .doing = "if the member stops serving for " +
                     quorate::to_text(config.policy.unresponsive_after) +
                     ", the other members remove it, provided they have quorum",
            .next_step = {"check the storage of " + config.paths.volume.string() +
                          " and the kernel log; the replica recovers when its storage does"},
            .unready = std::move(reason)};
}

// Only an OrderedReady rollout waits for this pod. A Parallel one stops another pod at once, and
// deleting this one too would cost the quorum.
ShellWords command_to_raise_limit(const AgentConfig& config, const std::string& limit,
                                  PodManagement policy) {
    const Prompt prompt = prompt_of(config.home);
    ShellWords words{"kubectl", "set", "resources", "statefulset", prompt.statefulset};
    words.insert(words.end(), {"--containers=quorate", "--limits=memory=" + limit});
    words.insert(words.end(), prompt.flags.begin(), prompt.flags.end());
    if (policy == PodManagement::parallel) return words;
    words.emplace_back("&&");
    for (std::string& word : restart_command(config))
        words.push_back(std::move(word));
    return words;
}

std::string mebibytes(std::uint64_t bytes) { return std::to_string(bytes >> 20); }

std::string step_after(const AgentConfig& config, ExitClass exit) {
    if (exit == ExitClass::killed) return "if it happens again, find the process that kills etcd";
    if (exit == ExitClass::address_in_use) return "stop the program that uses this port";
    if (exit == ExitClass::peers_unreachable)
        return "if it happens again, check the network, names and certificates between this "
               "replica and the peer ports of the other members";
    if (exit == ExitClass::disk_full)
        return "free up space on the volume that holds " + config.paths.volume.string() +
               ", or expand the volume";
    const std::string setting =
        config.adopted     ? "the options that " + config.adopted->start().unit + " gives to etcd"
        : in_a_pod(config) ? "controlPlane.backingStore.etcd.embedded.extraArgs"
                           : "the etcd_arguments setting";
    if (exit == ExitClass::bad_arguments) return "correct " + setting;
    const bool may_be_arguments = exit == ExitClass::unknown && !config.extra_arguments.empty();
    return "if it happens again, read " + config.paths.etcd_log.string() +
           (may_be_arguments ? " and check " + setting : "") +
           "; if the data makes etcd fail on all replicas, restore a backup";
}

}  // namespace

Finding agent_is_stuck(const AgentConfig& config) {
    return of_storage(config, "the agent is stuck, probably because its disk is not responding",
                      "AgentStuck");
}

Finding disk_hangs(const AgentConfig& config) {
    return of_storage(config, "etcd's disk is not responding", "DiskHangs");
}

Finding disk_fails(const AgentConfig& config, int error) {
    return of_storage(config,
                      "cannot write to etcd's disk: " + std::generic_category().message(error),
                      "DiskFails");
}

// The agent does not stop this etcd: if all replicas lost their files, it holds the last copy.
Finding data_is_gone(const AgentConfig& config, const std::filesystem::path& missing,
                     const std::filesystem::path& open_db, bool others_serve) {
    Finding problem{
        .topic = Topic::replica,
        .replica = config.self,
        .what = "etcd is still running, but its data is gone: there is no " + missing.string(),
        .doing = "the agent leaves etcd running, in case it holds the last copy",
        .unready = "DataGone"};
    const std::string rescue =
        open_db.empty() ? "take a snapshot before etcd exits"
                        : "copy " + open_db.string() + " before etcd exits, and restore that file";
    if (others_serve) {
        problem.next_step.advice =
            "if all replicas lost their data, " + rescue +
            "; otherwise restart this replica, which then gets the data from the others. Restart "
            "no other one until it serves again, or the quorum may end";
        problem.next_step.action = program_action(restart_command(config));
        return problem;
    }
    problem.next_step.advice = rescue;
    if (!open_db.empty() && !in_a_pod(config))
        problem.next_step.action = program_action({"cp", open_db, "rescued.db"});
    return problem;
}

Finding no_new_connections(const AgentConfig& config, const std::string& error,
                           process::OpenFiles files) {
    const bool used_up = files.allowed > 0 && files.used + files_reserved >= files.allowed;
    return {
        .topic = Topic::replica,
        .replica = config.self,
        .what = "etcd accepts no new connections: " +
                (used_up ? "clients have used up its limit of " + std::to_string(files.allowed) +
                               " open files"
                         : error),
        .doing = "open connections still work; the agent keeps trying to open a new one",
        .next_step = {used_up ? "stop the client that leaks connections, or restart the replica to "
                                "close them all"
                              : "check the certificates, then restart the replica",
                      program_action(restart_command(config))},
        .unready = "NoNewConnections"};
}

Finding writes_are_refused(const AgentConfig& config, const std::string& error) {
    return {.topic = Topic::replica,
            .replica = config.self,
            .what = "etcd refuses even the smallest write: " + error,
            .doing = "no further replica is restarted, and the new configuration is taken back",
            .next_step = {"wait for that, or run", StepAction{ActionKind::abort_operation}},
            .unready = "WritesRefused"};
}

static Finding owner_refuses_agents(const AgentConfig& config) {
    const OwnersStart& start = config.adopted->start();
    constexpr const char* in_values =
        "put the password of the etcd user root into auth.rbac of the Helm values, or into its "
        "Secret, and restart the StatefulSet";
    return {.topic = Topic::replica,
            .replica = config.self,
            .what = "etcd authentication rejects the agents",
            .doing = "members keep serving, but none can be added or replaced",
            .next_step = {
                in_a_pod(config) ? in_values
                : start.access.user.empty()
                    ? "on each machine, add --user and --password-file of a user with the "
                      "role root after `adopt run` in the drop-in of " +
                          start.unit +
                          ", let the unit's user read that file, and restart one unit at a time"
                    : "give the user " + start.access.user +
                          " the role root, or put its "
                          "password into " +
                          start.access.password_file +
                          " on each machine and run systemctl reload " + start.unit}};
}

Finding agents_are_refused(const AgentConfig& config) {
    if (config.adopted) return owner_refuses_agents(config);
    const std::string etcdctl =
        (in_a_pod(config) ? "kubectl exec -it " + pod_of(config) + " --namespace " +
                                namespace_of(config) + " --container quorate -- "
                          : "") +
        "etcdctl --user root ";
    const std::string user = std::string("\"") + pki::client_name + "\"";
    // The user may exist already, so the role is granted even if the first command fails.
    const std::string script = config.tls ? etcdctl + "user add " + user + " --no-password; " +
                                                etcdctl + "user grant-role " + user + " root"
                                          : etcdctl + "auth disable";
    const machine::Layout layout = machine::layout_at(config.paths.pki.parent_path());
    return {.topic = Topic::replica,
            .replica = config.self,
            .what = "etcd authentication rejects the agents",
            .doing = "members keep serving, but none can be added or replaced",
            .next_step = {
                config.tls ? "give the etcd user " + user + " the root role"
                           : "turn authentication off: without TLS, agents cannot log in",
                program_action({in_a_pod(config)
                                    ? script
                                    : ". " + shell_quoted(layout.client_env()) + "; " + script})}};
}

Finding out_of_memory(const AgentConfig& config, const std::optional<process::MemoryLimit>& limit,
                      PodManagement policy) {
    Finding problem{.topic = Topic::replica,
                    .replica = config.self,
                    .what = "the kernel killed etcd for lack of memory",
                    .doing = "the agent restarts etcd"};
    const std::uint64_t allowed = limit ? limit->allowed.value : 0;
    const std::uint64_t peak = limit ? limit->peak.value : 0;
    const std::string resources = "controlPlane.statefulSet.resources.";
    if (!limit || (peak != 0 && peak < allowed / 10 * 9)) {
        problem.what += ": the machine ran out of memory";
        problem.next_step.advice = in_a_pod(config) ? "raise " + resources + "requests.memory"
                                                    : "free up memory on this machine, or add more";
        return problem;
    }
    problem.what += in_a_pod(config) ? ": the container " : ": its cgroup ";
    problem.what += peak == 0 ? "is limited to " : "used " + mebibytes(peak) + " of ";
    problem.what += mebibytes(allowed) + " MiB";
    const std::string twice = mebibytes(allowed * 2);
    if (in_a_pod(config)) {
        problem.next_step = {"raise the limit now, and keep it in your Helm values (" + resources +
                                 "limits.memory=" + twice + "Mi)",
                             program_action(command_to_raise_limit(config, twice + "Mi", policy))};
        return problem;
    }
    problem.next_step = {
        "raise the limit to " + twice + " MiB or more (MemoryMax in a systemd unit)",
        program_action({"echo", twice + "M", ">", shell_quoted(limit->file)})};
    return problem;
}

Finding etcd_exited(const AgentConfig& config, const ChildExit& exit) {
    return {.topic = Topic::replica,
            .replica = config.self,
            .what = explain(Observation{EtcdExited{exit}}),
            .doing = "the agent checks the volume and restarts etcd",
            .next_step = {step_after(config, exit.exit_class)}};
}

Finding start_is_refused(const AgentConfig& config, const Refused& refusal) {
    return {.topic = Topic::replica,
            .replica = config.self,
            .what = "etcd cannot be started: " + refusal.text,
            .doing = "tries again",
            .next_step = {refusal.refusal == Refusal::not_possible
                              ? "make " + config.etcd.string() + " a working etcd " +
                                    quorate::to_text(config.etcd_version) + " again"
                              : "repair the file or the disk that this names"}};
}

CheckOutcome own_certificates_fail(const std::string& error) {
    return check_fails(
        "a new connection to its own etcd fails with the certificates on its disk: " + error,
        {"check this machine's clock, its firewall, and that certificates, keys and "
         "CA belong together"});
}

CheckOutcome backup_is_unreadable(const std::string& store, const Failure& cause) {
    return {cause.kind == FailureKind::refused ? Truth::fails : Truth::unknown,
            "it cannot read the backup in " + store + ": " + cause.what,
            {"if an object is damaged, move it out of the store; when one is missing, the backup "
             "begins with a new snapshot within five minutes. Otherwise let every replica read "
             "that store, or choose another"}};
}

CheckOutcome backup_is_not_shared(const std::string& store, const VerifiedBackup& seen) {
    const std::string found = seen.snapshot.empty() ? "finds no backup of this cluster"
                                                    : "finds the backup only up to revision " +
                                                          std::to_string(seen.revision.value);
    return check_fails(
        "it " + found + " in " + store + ", so it could not restore what the leader has written",
        {"mount one shared directory there on every machine, or back up to a store "
         "that all reach, such as s3://bucket/prefix. If the store is shared and has lost "
         "objects, the backup begins with a new snapshot within five minutes"});
}

// The steps are those of the problem that losses.hpp makes of it.
CheckOutcome backup_is_ahead(const std::string& store, const VerifiedBackup& seen) {
    return check_fails(store + " has acknowledged writes that the cluster lacks, up to revision " +
                           std::to_string(seen.left_revision.value),
                       NextStep());
}

}  // namespace quorate::agent::causes
