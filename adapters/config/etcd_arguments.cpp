#include "adapters/config/etcd_arguments.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "adapters/config/etcd_file.hpp"

namespace quorate::agent {
namespace {

constexpr std::array<std::string_view, 18> managed = {
    "name",
    "data-dir",
    "wal-dir",
    "initial-cluster",
    "initial-cluster-state",
    "initial-cluster-token",
    "initial-advertise-peer-urls",
    "listen-peer-urls",
    "listen-client-urls",
    "advertise-client-urls",
    "force-new-cluster",
    "strict-reconfig-check",
    "unsafe-no-fsync",
    "cert-file",
    "key-file",
    "trusted-ca-file",
    "config-file",
    "snapshot-count",
};

// The common name in peer.crt. Client certificates have another one (adapters/pki/pki.cpp).
constexpr std::string_view peer_common_name = "quorate peer";

constexpr std::string_view quota_flag = "quota-backend-bytes";

std::string flag_name(const std::string& argument) {
    const std::size_t begin = argument.find_first_not_of('-');
    if (begin == std::string::npos) return {};
    return argument.substr(begin, argument.find('=') - begin);
}

// The last value counts, as in etcd.
std::optional<std::string> value_of(std::string_view flag,
                                    const std::vector<std::string>& arguments) {
    std::optional<std::string> value;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
        if (flag_name(arguments[i]) != flag) continue;
        const std::size_t equals = arguments[i].find('=');
        if (equals != std::string::npos)
            value = arguments[i].substr(equals + 1);
        else if (i + 1 < arguments.size())
            value = arguments[i + 1];
    }
    return value;
}

}  // namespace

std::optional<std::int64_t> named_quota(const std::vector<std::string>& arguments) {
    const auto value = value_of(quota_flag, arguments);
    return value ? parse_go_integer(*value) : std::nullopt;
}

bool stops_gracefully(Version version, const std::vector<std::string>& arguments) {
    // Go's flags read each of "false", "False", "FALSE", "f", "F" and "0" as false.
    const std::string gateway = value_of("enable-grpc-gateway", arguments).value_or("true");
    return version >= Version{3, 5, 18} && gateway.find_first_of("fF0") != 0;
}

Settings settings_of(const AgentConfig& config) {
    Settings settings;
    settings.self = config.self;
    settings.home = config.home;
    settings.given_up_by = config.given_up_by;
    settings.etcd_version = config.etcd_version;
    settings.policy = config.policy;
    // The core gets a quota only if it is a limit: without a limit etcd never raises NOSPACE.
    const std::int64_t quota = named_quota(config.extra_arguments).value_or(0);
    if (quota > 0) settings.quota = Bytes{static_cast<std::uint64_t>(quota)};
    if (quota < 0) settings.policy.compacts = false;
    const auto retention = value_of("auto-compaction-retention", config.extra_arguments);
    settings.etcd_compacts =
        retention && retention->find_first_of("123456789") != std::string::npos;
    settings.addresses = config.network.members;
    settings.begins_with = config.restore.begins_with;
    settings.backs_up = config.backup.has_value();
    settings.feature_level = feature_level_of_build;
    settings.site = config.site;
    settings.leader_site = config.leader_site;
    settings.tiebreak = config.tiebreak_id;
    settings.generation = config.generation.id;
    settings.generation_failure = config.generation.failure;
    return settings;
}

Result<void> check_extra_arguments(const std::vector<std::string>& extra) {
    for (const std::string& argument : extra) {
        const std::string name = flag_name(argument);
        const bool ours = std::find(managed.begin(), managed.end(), name) != managed.end() ||
                          name.starts_with("peer-") || name.starts_with("client-cert");
        if (ours)
            return refused("the extra argument --" + name + " is managed by quorate; remove it",
                           "extraArgs");
    }
    const auto quota = value_of(quota_flag, extra);
    if (quota && !parse_go_integer(*quota))
        return refused(
            "--quota-backend-bytes: \"" + *quota +
                "\" is not a number of bytes; etcd accepts no units: 4 GiB is 4294967296",
            "extraArgs");
    return {};
}

std::vector<std::string> etcd_arguments(const AgentConfig& config, const Settings& settings,
                                        const StartEtcd& start) {
    const ReplicaAddress& own = settings.addresses.at(config.self.value);
    const std::string& public_url = config.network.public_client_url;
    std::vector<std::string> arguments = {
        "--name=" + start.name,
        "--data-dir=" + (config.paths.volume / "etcd").string(),
        "--listen-client-urls=" + config.network.listen_client_url,
        "--advertise-client-urls=" + (public_url.empty() ? own.client_url : public_url),
        "--listen-peer-urls=" + config.network.listen_peer_url,
        "--initial-advertise-peer-urls=" + own.peer_url,
        "--initial-cluster=" + start.initial_cluster,
        "--initial-cluster-state=" + std::string(start.founding ? "new" : "existing"),
        "--initial-cluster-token=" + start.token,
        "--snapshot-count=" +
            std::to_string(config.snapshot_count < 1 ? 10'000 : config.snapshot_count),
    };
    if (config.tls) {
        const std::string pki = config.paths.pki.string();
        for (const std::string prefix : {"", "peer-"}) {
            arguments.push_back("--" + prefix + "cert-file=" + pki + "/peer.crt");
            arguments.push_back("--" + prefix + "key-file=" + pki + "/peer.key");
            arguments.push_back("--" + prefix + "trusted-ca-file=" + pki + "/ca.crt");
            arguments.push_back("--" + prefix + "client-cert-auth=true");
        }
        // The authority also signs client certificates. Without this flag, clients could use the
        // peer port.
        arguments.push_back("--peer-cert-allowed-cn=" + std::string(peer_common_name));
    }
    // 3.6 accepts both names, 3.7 only the new one (docs/etcd-facts.md#flags).
    const std::string dashes = config.etcd_version < Version{3, 6, 0} ? "--experimental-" : "--";
    if (config.tls && config.network.by_name)
        arguments.push_back(dashes + "peer-skip-client-san-verification=true");
    // A watch moves to another member with the last revision that it has heard of. With etcd's ten
    // minutes, a quiet resource's revision is compacted by then, and kube-apiserver lists again.
    const std::string progress = "watch-progress-notify-interval";
    if (!value_of(progress, config.extra_arguments) &&
        !value_of("experimental-" + progress, config.extra_arguments))
        arguments.push_back(dashes + progress + "=5s");
    // Later releases do this by default (docs/etcd-facts.md#pre-vote).
    if (config.etcd_version < Version{3, 5, 0}) arguments.emplace_back("--pre-vote=true");
    arguments.insert(arguments.end(), start.flags.begin(), start.flags.end());
    arguments.insert(arguments.end(), config.extra_arguments.begin(), config.extra_arguments.end());
    return arguments;
}

// The owner's name and peer URL count only for a member that joins, and must then be the listed
// ones.
EtcdOptions adopted_etcd_changes(const AgentConfig& config, const StartEtcd& start) {
    const ReplicaAddress& own = config.network.members.at(config.self.value);
    std::vector<std::string> arguments = start.flags;
    // A check at the start is the owner's choice, and --feature-gates would replace the owner's.
    std::erase_if(arguments, [](const std::string& flag) {
        return flag.find("corrupt-check") != flag.npos || flag.find("CorruptCheck") != flag.npos;
    });
    std::ranges::copy(config.extra_arguments, std::back_inserter(arguments));
    EtcdOptions changes = options_in(arguments);
    changes["name"] = own.name;
    changes["data-dir"] = config.adopted->option("data-dir", config.adopted->data_directory());
    changes["initial-advertise-peer-urls"] = own.peer_url;
    changes["initial-cluster"] =
        start.initial_cluster.empty() ? own.name + "=" + own.peer_url : start.initial_cluster;
    changes["initial-cluster-state"] = start.founding ? "new" : "existing";
    changes["initial-cluster-token"] = start.token;
    return changes;
}

}  // namespace quorate::agent
