// One agent, put together from its adapters: the engine with its journal, the prober, etcd as a
// child, the store that all agents share, the API socket and the metrics port.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/conditions.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/notices.hpp"
#include "adapters/base/store.hpp"
#include "adapters/host/backup.hpp"
#include "adapters/host/certificates.hpp"
#include "adapters/host/places.hpp"
#include "adapters/host/side_program.hpp"
#include "core/model/policy.hpp"

namespace quorate::host {

struct AgentConfig {
    std::string release = "unknown";  // of this program: version and commit
    Ordinal self;
    std::string home;  // Settings::home
    Places places;
    Network network;
    std::filesystem::path etcd;  // the binary, absolute; its version is in settings
    Version etcd_version;
    bool tls = true;
    std::uint32_t snapshot_count = 10'000;     // 10000 when below 1, as in vCluster
    std::vector<std::string> extra_arguments;  // for etcd; already checked
    Policy policy;
    std::uint64_t journal_bytes_max = 64ULL << 20;
    Span desired_wait = seconds(20);  // Choices::desired_wait
    std::optional<SideProgramSpec> control_plane;
    std::optional<BackupSpec> backup;
    std::optional<CertificatesSpec> certificates;  // none: another program manages them
};

// What differs between the forms of the product: the store, and the watch that reports its changes
// on the agent's loop.
struct SharedStore {
    std::shared_ptr<Store> store;
    std::function<std::unique_ptr<StoreWatch>(Loop&)> watch;
    // null: people read only the log
    std::shared_ptr<Notices> notices = {};
    std::shared_ptr<Conditions> conditions = {};
};

// Work to do before an agent runs. It may complete the configuration, except `self`, `places`,
// `policy` and the size of the journal. Not 0: an exit code; the cause has been printed.
using Preparation = std::function<int(AgentConfig&)>;

// Runs until the core commands ExitAgent or a signal kills the process. Returns the exit code of
// the process: 0 after a decided exit, else as documented in docs/reference/commands.md. The
// journal is opened while `prepare` runs: one waits for the disk, the other for the network.
int run_agent(AgentConfig config, SharedStore shared, const Preparation& prepare = {});

}  // namespace quorate::host
