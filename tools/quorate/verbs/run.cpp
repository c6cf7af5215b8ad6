// quorate run: runs one agent, as `quorate up` starts it, or in a pod. On one machine it uses the
// settings that `up` wrote, or those of a rolling restart that is under way.
#include <sys/prctl.h>
#include <unistd.h>

#include "adapters/agent/agent.hpp"
#include "adapters/agent/etcd_start.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/machine/sockets.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/places/machine/beginning.hpp"
#include "adapters/places/machine/generations.hpp"
#include "adapters/places/machine_place.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "core/base/limits.hpp"
#include "core/rules/operations.hpp"
#include "tools/cli/commit.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/pod.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct RunArguments {
    std::string dir = default_dir();
    std::optional<std::int64_t> ordinal;
    std::optional<std::string> config;
    std::vector<std::string> command;
};

agent::BackupSpec backup_on_one_machine(const machine::Layout& layout, Ordinal self,
                                        const std::filesystem::path& etcd) {
    agent::BackupSpec backup;
    backup.settings = backup_settings_file(layout);
    backup.credentials = backup_credentials_directory(layout);
    backup.signing_key = layout.pki() / pki::signing_key_file;
    backup.report = layout.log(self) / "backup.json";
    backup.etcd = etcd;
    agent::SideProgramSpec& program = backup.program;
    program.name = "backup";
    program.program = own_program();
    program.arguments = {"--dir", layout.root(), "--spool", layout.spool()};
    program.environment = machine::environment_without_store_variables();
    program.log = layout.log(self) / "backup.log";
    backup.how_to_change = "run `quorate backup enable STORE" + in_dir(layout) + "`";
    backup.details = [file = as_word(program.log)](const agent::BackupSettings&) {
        return std::vector<std::string>{"tail", file};
    };
    return backup;
}

// An etcd that still runs decides. Otherwise the record does, and while that cannot be read, the
// replica starts as it did last time.
OperationId generation_of(const agent::AgentConfig& config, const machine::Layout& layout,
                          bool tls) {
    if (const auto running = agent::generation_of_running_etcd(config.paths)) return *running;
    // The agent warns of a wrong signature when it reads the record itself.
    const auto seal = tls ? machine::Seal(layout.pki(), [](const auto&) {}) : machine::Seal();
    const auto record = machine::read_record(layout.record(), seal);
    if (record && *record) return generation_to_start(**record, config.self);
    return agent::last_etcd_start(config.paths).generation;
}

struct Start {
    machine::Setup setup;
    process::EtcdBinary etcd;
};

// The generation is read before the kept Setup: it is deleted only after it has become part of
// that.
Result<Start> start_with(OperationId generation, const machine::Layout& layout, Ordinal self) {
    machine::SetupChange change;
    if (generation != OperationId{}) {
        change = QUORATE_TRY(read_generation(layout, generation));
        QUORATE_TRY(pki::advance_ca(pki::RolloutPoint::before_restart, generation, layout.pki()));
    }
    const machine::Setup kept = QUORATE_TRY(kept_setup(layout));
    const machine::Setup setup = QUORATE_TRY(with_change(kept, change));
    // Reads the version again at every start: the package may have been upgraded since.
    const process::EtcdBinary etcd = QUORATE_TRY(process::find_etcd(etcd_of(setup, self).string()));
    return Start{setup, etcd};
}

// A generation that has served here, or whose etcd still runs, is not why an agent has ended.
bool is_on_trial(const agent::AgentConfig& config, const machine::Layout& layout) {
    const OperationId id = config.generation.id;
    if (id == OperationId{} || agent::generation_of_running_etcd(config.paths)) return false;
    const auto record = machine::read_record(layout.record());
    const ReplicaEntry* entry = record && *record ? (*record)->replicas.find(config.self) : nullptr;
    return entry == nullptr || entry->generation != id;
}

struct LocalAgent {
    agent::AgentConfig config;
    std::unique_ptr<agent::Place> place;
};

Result<LocalAgent> local_agent(const machine::Layout& layout, std::uint32_t ordinal) {
    QUORATE_TRY(machine::check_socket_directory(layout));
    const auto kept = QUORATE_TRY(machine::read_setup(layout.setup()));
    if (!kept)
        return refused("there is no cluster; quorate up creates one and starts its agents",
                       layout.root());
    agent::AgentConfig config;
    config.release = release();
    config.self = Ordinal{ordinal};
    config.paths = agent::paths_on_one_machine(layout, config.self);
    config.generation.id = generation_of(config, layout, kept->tls);
    config.generation.keep = [layout](OperationId id) { return keep_generation(layout, id); };
    config.generation.discard = [layout](OperationId id) { discard_generation(layout, id); };
    auto start = start_with(config.generation.id, layout, config.self);
    if (start && is_on_trial(config, layout))
        if (auto counted = count_start(layout, config.generation.id, config.self); !counted)
            start = tl::unexpected(counted.error());
    if (!start && config.generation.id != OperationId{}) {
        // The generation of a rollout that has ended is gone, and that is no failure.
        if (unfinished_rollout(layout).value_or(Operation()).id == config.generation.id)
            config.generation.failure = text_of(start.error());
        else
            config.generation.id = {};
        start = start_with({}, layout, config.self);
    }
    if (!start) return tl::unexpected(start.error());
    const machine::Setup& setup = start->setup;
    const agent::Choices& choices = setup.choices;
    const machine::Seal seal =
        setup.tls ? machine::Seal(config.paths.pki, [](const std::string& line) { warn(line); })
                  : machine::Seal();
    auto place = std::make_unique<agent::MachinePlace>(agent::MachinePlace::Spec{
        layout, config.self, setup.port_base, setup.tls, choices.peers_over, seal});
    config.network = place->network();
    config.etcd = start->etcd.path;
    config.etcd_version = start->etcd.version;
    config.tls = setup.tls;
    config.snapshot_count = choices.snapshot_count;
    config.extra_arguments = agent::extra_arguments_of(choices);
    config.policy = choices.policy;
    config.journal_bytes_max = choices.journal_bytes_max.value;
    config.desired_wait = choices.desired_wait;
    config.backup = backup_on_one_machine(layout, config.self, config.etcd);
    config.restore = restore_on_one_machine(layout, config.self);
    config.certificates =
        agent::certificates_of(config.paths.pki, agent::names_on_one_machine, config.self);
    return LocalAgent{std::move(config), std::move(place)};
}

Exit run(const std::string& dir, std::int64_t ordinal) {
    if (ordinal < 0 || ordinal >= limits::replicas_max)
        return fail(Exit::usage, "--ordinal: " + std::to_string(ordinal) +
                                     " is not a replica; the range is 0 to " +
                                     std::to_string(limits::replicas_max - 1));
    ::prctl(PR_SET_NAME, "quorate");  // it was started as /proc/self/exe
    const auto local = local_agent(home_at(dir), static_cast<std::uint32_t>(ordinal));
    if (!local) return fail(Exit::usage, local.error());
    const agent::AgentConfig& config = local->config;
    const auto exit = static_cast<Exit>(agent::run_agent(config, *local->place));
    if (exit == Exit::ok) forget_starts(home_at(dir), config.generation.id, config.self);
    return exit;
}

}  // namespace

void add_run(const Verb& program) {
    auto arguments = std::make_shared<RunArguments>();
    const Verb verb = program.add_verb("run", "runs one agent; used by quorate up and the chart");
    verb.add_option("--dir", arguments->dir, "directory of the cluster (outside Kubernetes)")
        .show_default();
    verb.add_option("--ordinal", arguments->ordinal, "replica number (outside Kubernetes)");
    verb.add_option("--config", arguments->config, "path to vcluster.yaml (in a StatefulSet pod)")
        .excludes({"--ordinal"});
    verb.add_option("command", arguments->command,
                    "in a pod: control plane command to start once etcd is usable, given after --")
        .excludes({"--ordinal"});
    verb.runs([arguments] {
        if (arguments->config) return run_in_pod(*arguments->config, arguments->command);
        if (arguments->ordinal) return run(arguments->dir, *arguments->ordinal);
        return fail(Exit::usage, "run: needs --config FILE in a pod, or --ordinal K");
    });
}

}  // namespace quorate::cli
