// A cluster in Kubernetes takes over the store that it had before, with every revision: kine's
// database on the volume of replica 0, the etcd that the chart deployed apart, or the external etcd
// or database of a virtual cluster.
//
// The rules are those of every migration. But here clients use the new cluster as soon as it
// serves, so the copy is a staged snapshot, and the restore that the cluster begins with is the
// switch. All steps before it run before the agent starts.
//
//     <volume>/migration.json   phase and journal (adapters/migration/state.hpp)
//     <volume>/migration-copy/  the staged snapshot
//     <volume>/migrated         the line that is reported at the end
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/ports/conditions.hpp"
#include "adapters/ports/notices.hpp"
#include "adapters/ports/record_store.hpp"
#include "adapters/seed/staged_source.hpp"

namespace quorate::pod {

struct DeployedEtcd {
    std::vector<std::string> members;  // URLs for clients
    std::optional<etcd::Tls> tls;
    Consent accepted_losses = {};
    // If set, the store is no etcd but the database in these values (external_database.hpp).
    std::filesystem::path database_values = {};
};

class PodMigration {
  public:
    PodMigration(std::optional<DeployedEtcd> deployed, std::shared_ptr<RecordStore> store,
                 std::shared_ptr<Notices> notices, Warn warn);

    // Called before the agent starts. If replica 0 has an old store and there is no cluster yet,
    // this closes and copies the store, and makes `agent` begin with the copy. When that restore
    // fails, this process gets SIGTERM. Refused: the old store cannot be migrated, and is as
    // before; or it takes writes again after it was migrated, so two stores have changed.
    Result<void> begin(agent::AgentConfig& agent);
    // Called when the agent has ended. Fails with the reason if the restore has failed; the old
    // store then takes writes again.
    Result<void> end();

  private:
    Result<bool> is_needed(bool is_interrupted);
    // True: the restore has not ended yet.
    Result<bool> advance();
    Result<void> finish();
    void await_restore(const std::stop_token& stop);

    const std::optional<DeployedEtcd> deployed_;
    const std::shared_ptr<RecordStore> store_;
    const std::shared_ptr<Notices> notices_;
    const Warn warn_;
    agent::Seed seed_;
    bool restore_has_failed_ = false;
    std::jthread awaiting_;
    std::jthread watching_;  // the deployed etcd, which must stay closed
};

// Adds the condition Migrated to the agent's conditions once a migration is complete on this
// volume, also if an earlier pod completed it.
std::shared_ptr<Conditions> with_migrated(std::shared_ptr<Conditions> conditions,
                                          const disk::Volume& volume);

}  // namespace quorate::pod
