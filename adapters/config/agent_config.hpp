// All that one agent is started with: its paths and addresses, its etcd, its timings, and the
// programs that run beside etcd.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/config/backup_settings.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/config/tiebreak_settings.hpp"
#include "adapters/process/keeper.hpp"
#include "core/model/operation.hpp"
#include "core/model/outcome.hpp"
#include "core/model/policy.hpp"
#include "core/model/tiebreak.hpp"
#include "core/rules/backoff.hpp"

namespace quorate::agent {

struct BackupSpec {
    std::filesystem::path settings;     // BackupSettings; a missing file means "none"
    std::filesystem::path credentials;  // a directory, for store_variables()
    std::filesystem::path signing_key;
    std::filesystem::path report;  // the program writes its state there, as JSON
    std::filesystem::path spool;   // the program's queue
    std::filesystem::path etcd;    // for drills; empty: the one in PATH
    // The arguments and variables that do not depend on the settings.
    process::KeptProgram program;
    // Brings the credentials and the signing key up to date; the program starts only after it has
    // succeeded. Called on a worker thread, about once a minute. Not set: they are always in place.
    std::function<Result<void>(const BackupSettings&)> fetch_secrets = {};
    // Called on a worker thread if there is still no signing key, and only by the agent that runs
    // the backup: a new replica must not replace the key that the others have.
    std::function<Result<void>()> create_signing_key = {};
    // The text of the cluster's pki::ClusterIdentity, for BackupSettings::with_identity. Called on
    // a worker thread, about once a minute, by the agent that runs the backup.
    std::function<Result<std::string>(const BackupSettings&)> read_identity = {};
    std::filesystem::path identity = {};  // the file in which the program gets it
    bool is_backup_pod = false;  // this process runs in the pod that BackupSettings::pod names
    // The settings' file exists only while the backup is on. Otherwise its loss is a fault.
    bool is_off_without_file = false;
    // For the next step of a problem: how a person changes the settings, and a command that shows
    // the details.
    std::string how_to_change = {};
    std::function<std::vector<std::string>(const BackupSettings&)> details = {};
    // What a person has yet to decide about these settings, with the commands; empty: nothing.
    std::function<std::string(const BackupSettings&)> advice = {};
};

struct CertificatesSpec {
    std::filesystem::path dir;
    std::vector<std::string> names;  // "peer": DIR/peer.crt
    // Creates missing certificates and renews old ones; safe to repeat.
    std::function<Result<void>()> renew;
    Span period = hours(1);
};

struct RestoreSpec {
    std::filesystem::path program = "/proc/self/exe";  // has the verb `restore prepare`
    std::string begins_with = {};                      // Settings::begins_with
    // The folder of the staged source that a cluster begins with. Empty: `program` fetches it.
    std::filesystem::path beginning = {};
    std::vector<std::string> arguments = {};  // that tell `program` where to fetch it
    std::optional<Operation> request = {};    // that the agent is handed when it starts
};

// The configuration of a rolling restart (core/model/operation.hpp), whose content the place keeps.
struct GenerationSpec {
    OperationId id;       // Settings::generation
    std::string failure;  // Settings::generation_failure
    // The command KeepGeneration. Called on a worker thread, like `discard`.
    std::function<Result<void>(OperationId)> keep = [](OperationId) { return Result<void>(); };
    // Deletes the content of a rollout that has ended.
    std::function<void(OperationId)> discard = [](OperationId) {};
    // The command PrepareGeneration, also on a worker thread. Empty: the place has no such rollout.
    std::function<Result<void>(OperationId, Span election_timeout)> prepare = {};
    // With `prepare`: the settings election_timeout and election_timeout_max, as they are kept now.
    std::function<std::pair<Span, Span>()> election_timeouts = {};
};

struct TiebreakSpec {
    TiebreakFiles files;
    std::filesystem::path program;         // has the verb `break-tie`
    std::vector<std::string> environment;  // of that program, without the store's variables
    // The command GiveUpHalf. Called on a worker thread.
    std::function<std::variant<Done, Refused, Unknown>(const GiveUpHalf&, Span within)> give_up;
};

// The settings that a running agent reads again, so that a change of them restarts nothing.
struct LiveSettings {
    bool asks_first = false;
    std::string leader_site;
};

struct AgentConfig {
    std::string release = "unknown";  // of this program: version and commit
    Ordinal self;
    std::string home;                    // Settings::home
    std::optional<Ordinal> given_up_by;  // Settings::given_up_by
    Paths paths;
    Network network;
    std::filesystem::path etcd;  // the binary, absolute; its version is in settings
    Version etcd_version;
    bool tls = true;  // etcd has certificates of the cluster's CA
    std::optional<OwnersEtcd> adopted;
    std::uint32_t snapshot_count = 10'000;     // 10000 when below 1, as in vCluster
    std::vector<std::string> extra_arguments;  // for etcd; already checked
    Policy policy;
    std::uint64_t journal_bytes_max = 64ULL << 20;
    Span desired_wait = seconds(20);       // Choices::desired_wait
    std::string site;                      // Settings::site
    std::string leader_site;               // Settings::leader_site
    std::string tiebreak_id;               // Settings::tiebreak
    std::optional<TiebreakSpec> tiebreak;  // absent: the place can have none
    // Called about once a second. nullopt: the settings cannot be read now.
    std::function<std::optional<LiveSettings>()> read_live_settings = [] { return std::nullopt; };
    GenerationSpec generation;
    std::optional<process::KeptProgram> control_plane;
    std::optional<BackupSpec> backup;
    std::optional<BackupSpec> second_backup;  // it needs `backup`
    bool local_backup = true;                 // Choices::local_backup; it needs `backup`
    RestoreSpec restore;
    std::optional<CertificatesSpec> certificates;  // none: another program manages them
};

// With the values that a person has chosen; the place adds the rest.
AgentConfig config_with(const Choices& choices);

// For AgentConfig::extra_arguments: a person's settings win over those of an adopted etcd's owner.
std::vector<std::string> arguments_in_force(const Choices& choices,
                                            const std::optional<OwnersEtcd>& adopted);

// For an adopted etcd whose version is known, unless a person has set one.
void use_owners_snapshot_count(AgentConfig& config);

}  // namespace quorate::agent
