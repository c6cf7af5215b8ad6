// What the last etcd of a replica was started with, in a file beside its pid file. etcd reads its
// flags and its CAs only once, so an agent that finds it running must learn them from here.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/config/paths.hpp"
#include "core/base/ids.hpp"

namespace quorate::agent {

struct EtcdStart {
    OperationId generation;                // 0: the configuration that the place keeps
    std::vector<std::string> trusted_cas;  // fingerprints; empty without TLS
    bool operator==(const EtcdStart&) const = default;
};

// Call it before etcd is started. After a failure, nothing is known of the last start.
Result<void> note_etcd_start(const Paths& paths, const EtcdStart& start);
// Empty when nothing is known.
EtcdStart last_etcd_start(const Paths& paths);

// The generation of an etcd that has outlived its agent; nullopt: none runs.
std::optional<OperationId> generation_of_running_etcd(const Paths& paths);

}  // namespace quorate::agent
