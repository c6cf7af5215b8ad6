// The checks of the claims (core/rules/claims.hpp) that only a pod can make. Thread-safe.
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "adapters/places/pod/identity.hpp"
#include "adapters/ports/checks.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::pod {

class PodChecks {
  public:
    PodChecks(std::shared_ptr<const kube::Client> client, Pod pod)
        : client_(std::move(client)), pod_(std::move(pod)) {}

    // Whether the data outlasts the pod, `config_file`, a vcluster.yaml, can be read, and the
    // Secret of the CA fits the volume.
    CheckOutcome settings(const std::filesystem::path& config_file);
    // Whether the Secrets exist from which a new pod gets what the backup needs.
    CheckOutcome backup_secrets(const std::filesystem::path& settings_file);
    // Kubernetes keeps a claim that is being deleted only for as long as its pod exists.
    CheckOutcome volume_claim();
    // Fails only if the pod's token is rejected, which does not pass by itself for up to an hour.
    CheckOutcome record(RecordStore& store);

    std::string node() const;  // empty: no check has read the pod yet

  private:
    // These never change while the pod exists, so they are read once.
    struct Placement {
        std::string node;
        std::string claim;  // of the data; empty: that volume is no PersistentVolumeClaim
        bool is_ephemeral = false;
    };
    Result<Placement> placement();
    CheckOutcome ca_secret();

    const std::shared_ptr<const kube::Client> client_;
    const Pod pod_;
    mutable std::mutex mutex_;
    std::optional<Placement> placement_;
};

}  // namespace quorate::pod
