#include "adapters/server/setup/starting_config.hpp"
#include <utility>
#include "adapters/agent/etcd_start.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/live_setting.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/server/peers/token.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/beginning.hpp"
#include "adapters/server/setup/generations.hpp"
#include "core/rules/operations.hpp"

namespace quorate::machine {

namespace {

agent::BackupSpec backup_spec_of(const Layout& layout, Ordinal self,
                                 const std::filesystem::path& etcd, agent::BackupSlot slot) {
    const bool is_first = slot == agent::BackupSlot::first;
    const std::string name = is_first ? "backup" : "second-backup";
    agent::BackupSpec backup;
    backup.settings = backup_settings_file(layout, slot);
    backup.credentials = backup_credentials_directory(layout, slot);
    backup.signing_key = layout.pki() / pki::signing_key_file;
    backup.report = layout.log(self) / (name + ".json");
    backup.spool = is_first ? layout.spool() : layout.spool() / "second";
    backup.etcd = etcd;
    backup.identity = layout.cluster() / (name + "-identity.json");
    backup.read_identity = [layout](const agent::BackupSettings&) {
        return identity_of_server(layout);
    };
    process::KeptProgram& program = backup.program;
    program.name = "backup";
    program.program = own_program();
    program.arguments = {"--dir", layout.root()};
    program.environment = environment_without_store_variables();
    program.log = layout.log(self) / (name + ".log");
    backup.how_to_change = "run `" + backup_command("enable STORE", slot) + in_dir(layout) + "`";
    if (is_first) backup.advice = std::bind_front(advice_on_backup, layout);
    backup.details = [file = as_word(program.log)](const agent::BackupSettings&) {
        return std::vector<std::string>{"tail", file};
    };
    return backup;
}

// An etcd that still runs decides. Otherwise the record does, and while that cannot be read, the
// replica starts as it did last time.
OperationId generation_of(const agent::AgentConfig& config, const Layout& layout) {
    if (const auto running = agent::generation_of_running_etcd(config.paths)) return *running;
    const auto record = read_record(layout.record());
    if (record && *record) return generation_to_start(**record, config.self);
    return agent::last_etcd_start(config.paths).generation;
}

struct Start {
    Setup setup;
    process::EtcdBinary etcd;
};

// Most rollouts leave the CA as it is, and must not depend on a write of the SharedConfig.
Result<void> advance_ca_before_restart(OperationId generation, const Layout& layout,
                                       const ChangeConfig& change_config) {
    constexpr auto point = pki::RolloutPoint::before_restart;
    const auto ca = QUORATE_TRY(pki::read_ca(layout.pki()));
    if (!ca || QUORATE_TRY(pki::ca_at(point, generation, *ca)) == *ca) return {};
    return advance_ca(change_config, point, generation);
}

// The generation is read before the kept Setup: it is deleted only after it has become part of
// that.
Result<Start> start_with(OperationId generation, const Layout& layout, Ordinal self,
                         const ChangeConfig& change_config) {
    SetupChange change;
    if (generation != OperationId{}) {
        change = QUORATE_TRY(read_generation(layout, generation));
        QUORATE_TRY(advance_ca_before_restart(generation, layout, change_config));
    }
    const Setup kept = QUORATE_TRY(kept_setup(layout));
    const Setup setup = QUORATE_TRY(with_change(kept, change));
    // Reads the version again at every start: the package may have been upgraded since.
    const process::EtcdBinary etcd = QUORATE_TRY(process::find_etcd(etcd_of(setup, self).string()));
    return Start{setup, etcd};
}

// A generation that has served here, or whose etcd still runs, is not why an agent has ended.
bool is_on_trial(const agent::AgentConfig& config, const Layout& layout) {
    const OperationId id = config.generation.id;
    if (id == OperationId{} || agent::generation_of_running_etcd(config.paths)) return false;
    const auto record = read_record(layout.record());
    const ReplicaEntry* entry = record && *record ? (*record)->replicas.find(config.self) : nullptr;
    return entry == nullptr || entry->generation != id;
}

// Sets `config.generation`. One that cannot start is reported, and the kept Setup runs instead.
Result<Start> choose_generation(agent::AgentConfig& config, const Layout& layout,
                                const ChangeConfig& change_config) {
    agent::GenerationSpec& generation = config.generation;
    generation.id = generation_of(config, layout);
    generation.keep = [change_config](OperationId id) {
        return change_config([id](SharedConfig& shared, const auto& record) {
            return keep_generation(shared, record, id);
        });
    };
    generation.discard = [change_config](OperationId id) { discard_generation(change_config, id); };
    generation.prepare = [change_config](OperationId id, Span election_timeout) {
        const SetupChange change{
            .values = {{"election_timeout", agent::to_text(election_timeout)}}};
        return change_config([&](SharedConfig& shared, const auto&) {
            shared.generations[id] = {change, clock::wall()};
            return Result<void>();
        });
    };
    generation.election_timeouts = [layout]() -> std::pair<Span, Span> {
        const auto setup = kept_setup(layout);
        if (!setup || names_timings_of_etcd(setup->choices)) return {};
        return {setup->choices.election_timeout, setup->choices.election_timeout_max};
    };
    auto start = start_with(generation.id, layout, config.self, change_config);
    const Operation rollout = unfinished_rollout(layout).value_or(Operation());
    // A lock-out is not reverted for what may pass, or what a thief can cause.
    const bool tries_again =
        is_lock_out(rollout) && (start || start.error().kind != FailureKind::refused);
    if (start && !tries_again && is_on_trial(config, layout))
        if (auto counted = count_start(layout, generation.id, config.self); !counted)
            start = std::unexpected(counted.error());
    if (start || generation.id == OperationId{}) return start;
    // The generation of a rollout that has ended is gone, and that is no failure.
    if (rollout.id == generation.id && !tries_again)
        generation.failure = text_of(start.error());
    else
        generation.id = {};
    return start_with({}, layout, config.self, change_config);
}

agent::AgentConfig config_of(const Layout& layout, Ordinal self, const Setup& setup) {
    agent::AgentConfig config = agent::config_with(setup.choices);
    config.self = self;
    config.paths = paths_of(layout, self);
    config.tls = setup.tls;
    return config;
}

}  // namespace

agent::Paths paths_of(const Layout& layout, Ordinal self) {
    agent::Paths paths;
    paths.volume = layout.replica(self);
    paths.journal = layout.journal(self);
    paths.agent_log = layout.agent_log(self);
    paths.etcd_log = layout.etcd_log(self);
    paths.rebuild_log = layout.log(self) / "rebuild.log";
    paths.pki = layout.pki();
    paths.lock = layout.agent_lock(self);
    paths.etcd_pid = layout.etcd_pid(self);
    paths.socket = layout.socket(self);
    return paths;
}

Result<agent::AgentConfig> starting_config(const Layout& layout, Ordinal self,
                                           const ChangeConfig& change_config) {
    agent::AgentConfig before = config_of(layout, self, QUORATE_TRY(kept_setup(layout)));
    const Start start = QUORATE_TRY(choose_generation(before, layout, change_config));
    agent::AgentConfig config = config_of(layout, self, start.setup);
    config.generation = before.generation;
    config.etcd = start.etcd.path;
    config.etcd_version = start.etcd.version;
    config.adopted = QUORATE_TRY(agent::read_owners_etcd(layout));
    config.extra_arguments = arguments_in_force(start.setup.choices, config.adopted);
    config.backup = backup_spec_of(layout, self, config.etcd, agent::BackupSlot::first);
    config.second_backup = backup_spec_of(layout, self, config.etcd, agent::BackupSlot::second);
    config.restore = restore_spec_of(layout, self);
    config.read_live_settings = agent::reader_of_live_settings(
        layout.setup(),
        [layout](const std::string& text) { return parse_setup(text, layout.setup()); });
    return config;
}

Result<void> advance_ca(const ChangeConfig& change_config, pki::RolloutPoint point,
                        OperationId rollout) {
    return change_config([&](SharedConfig& config, const auto&) -> Result<void> {
        const pki::Ca before =
            std::exchange(config.ca, QUORATE_TRY(pki::ca_at(point, rollout, config.ca)));
        if (config.ca.lock_out == before.lock_out || config.ca.lock_out == 0) return {};
        config.token = servers::new_token(config.name).text;
        config.signing_key =
            QUORATE_TRY(pki::next_signing_key(config.signing_key, clock::wall())).pem;
        return {};
    });
}

void discard_generation(const ChangeConfig& change_config, OperationId id) {
    std::ignore = change_config([id](SharedConfig& config, const auto& record) {
        discard_generation(config, record, id, clock::wall());
        return Result<void>();
    });
}

}  // namespace quorate::machine
