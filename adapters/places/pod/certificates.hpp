// The certificates of a pod, which it issues itself with the CA of the cluster's Secret.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/places/pod/identity.hpp"

namespace quorate::pod {

// Each renewal also writes the Secret again if it was deleted, since a replica with an empty volume
// waits for it.
agent::CertificatesSpec certificates_of(const Pod& pod, std::shared_ptr<const kube::Client> client);

// Waits until the volume has the CA and the certificates. `in_vain`: nothing can be started,
// whatever the API server answers; then this does not wait for it.
Result<void> await_certificates(const kube::Client& client, const Pod& pod,
                                const agent::CertificatesSpec& wanted,
                                const std::function<bool()>& in_vain, const Warn& warn);

// Makes each renewal also keep the Secrets of clients. Two files in `config_map` have their names.
// The kubelet updates these, so a new client needs no restart.
void keep_client_secrets(std::shared_ptr<const kube::Client> client, const kube::Names& names,
                         const std::filesystem::path& config_map,
                         agent::CertificatesSpec& certificates);

// Writes the newest CA of the Secret to `dir`.
Result<void> take_ca(const std::filesystem::path& dir);

}  // namespace quorate::pod
