// Lists and reissues the certificates of a cluster, and the part of a Remote that keeps its
// certificate authority (CA). Both use the rights of the person, not those of an agent.
#pragma once

#include <filesystem>
#include <string>
#include <variant>
#include <vector>

#include "adapters/pki/ca_rotation.hpp"
#include "adapters/questions/questions.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

using questions::CertificateFolder;

// The folder on this machine or of the one server that was named, or else each pod's folder.
using CertificateListing = std::variant<CertificateFolder, std::vector<Reply<CertificateFolder>>>;

Result<CertificateListing> certificates_in(const Remote& target,
                                           const std::vector<Replica>& replicas);
// Reissues every replica's certificates with new keys. Returns lines that say what was done.
Result<std::string> renew_certificates(const Remote& target);

class CaStore {
  public:
    virtual ~CaStore() = default;

    virtual Result<pki::Ca> read() = 0;
    // Takes the step of pki::ca_at().
    virtual Result<void> advance(pki::RolloutPoint point, OperationId rollout) = 0;

    // Some etcd runs with TLS, or is about to.
    virtual bool needs_restarts() const = 0;
    // Asks for the rolling restart in which the agents change the CA. As run_operation().
    virtual Result<void> restart_replicas(const Operation& rollout, Span timeout) = 0;
    // The `self` of each agent's status. Unavailable: an agent does not answer.
    virtual Result<agent::MemberReports> ask_agents() const = 0;
    // Lines for people: what clients must take between the two steps of a rotation.
    virtual std::string for_clients() const = 0;
    // Between those steps. Refused: a client is known to trust only the old CA.
    virtual Result<void> check_clients() const { return {}; }

    // Locks these servers out, and has the agents begin this rollout. A refusal changes nothing.
    virtual Result<void> begin_lock_out(const std::vector<std::string>& servers,
                                        const Operation& rollout) = 0;
    // begin_lock_out() has asked for this rollout, or for the one before it. Any listed server
    // could put one into the record that refuses no key.
    virtual bool is_own_lock_out(OperationId) const { return true; }
    // Lines for people: what they must replace or restart after a lock-out.
    virtual std::string left_after_lock_out() const = 0;
};

// Of the rolling restart for this step of a CA rotation.
const char* title_of_step(pki::CaRollout step);
bool is_ca_rotation(const Operation& operation);

// CaStore::for_clients() of a folder.
std::string files_for_clients(const std::filesystem::path& folder);

}  // namespace quorate::cli
