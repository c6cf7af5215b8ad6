// The command line of etcd: the flags that Quorate manages, and the user's extra arguments, which
// may not override them. Spelling by release: docs/etcd-facts.md#flags.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/config/agent_config.hpp"
#include "core/model/command.hpp"

namespace quorate::agent {

// etcd dials every peer URL in its member list, and takes raft messages from whatever answers at an
// http:// one. Any client can add such a URL, and it outlasts a new CA. No flag forbids that, but
// etcd obeys this variable, and nothing can listen on port 0 (docs/etcd-facts.md#plain-peer-urls).
inline constexpr const char* no_plain_http = "HTTP_PROXY=http://127.0.0.1:0";

std::vector<std::string> etcd_arguments(const AgentConfig& config, const Settings& settings,
                                        const StartEtcd& start);

// The same for an adopted etcd: the options that differ from its owner's.
EtcdOptions adopted_etcd_changes(const AgentConfig& config, const StartEtcd& start);

// The last --quota-backend-bytes, as etcd reads it: below 0 is no limit, 0 etcd's default. nullopt:
// it is not given, or not a number.
std::optional<std::int64_t> named_quota(const std::vector<std::string>& arguments);

// After SIGTERM this etcd keeps serving the requests that it has, and keeps voting meanwhile
// (docs/etcd-facts.md#stop).
bool stops_gracefully(Version version, const std::vector<std::string>& arguments);

// Refused when Quorate manages one of the flags, or when the quota is not a number of bytes. The
// message names the flag.
Result<void> check_extra_arguments(const std::vector<std::string>& extra);

// The core's settings, with names, peer and client URLs of all possible replicas.
Settings settings_of(const AgentConfig& config);

}  // namespace quorate::agent
