// The parts of a Remote that list and reissue the certificates of a cluster, and that keep its
// certificate authority (CA). Both use the rights of the person, not those of an agent.
#pragma once

#include <filesystem>
#include <string>
#include <variant>
#include <vector>

#include "adapters/pki/ca_rotation.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// As pki::Listed, in the form that is printed.
struct CertificateRow {
    std::string file, purpose, subject, fingerprint, signed_by, ends;
};

struct CertificateFolder {
    std::string directory;
    std::string ca_stage;  // "settled", "next-is-trusted" or "next-signs", as pki::Stage
    std::vector<CertificateRow> certificates;
};

// The one folder that can be seen from here, or that of each replica.
using CertificateListing = std::variant<CertificateFolder, std::vector<Reply<CertificateFolder>>>;

class Certificates {
  public:
    virtual ~Certificates() = default;

    virtual Result<CertificateListing> list() const = 0;
    // Reissues all with new keys, signed by the newest CA. Returns lines that say what was done.
    virtual Result<std::string> renew() const = 0;
};

class CaStore {
  public:
    virtual ~CaStore() = default;

    virtual Result<pki::Ca> read() = 0;
    // As pki::advance_ca().
    virtual Result<void> advance(pki::RolloutPoint point, OperationId rollout) = 0;

    // Some etcd runs with TLS, or is about to.
    virtual bool needs_restarts() const = 0;
    // Asks for the rolling restart in which the agents change the CA. As run_operation().
    virtual Result<void> restart_replicas(const Operation& rollout, Span timeout) = 0;
    // The `self` of each agent's status. Unavailable: an agent does not answer.
    virtual Result<agent::MemberReports> ask_agents() const = 0;
    // Lines for people: what clients must take between the two steps of a rotation.
    virtual std::string for_clients() const = 0;
};

// Those in a folder on this machine.
class LocalCertificates : public Certificates {
  public:
    explicit LocalCertificates(std::filesystem::path folder) : folder_(std::move(folder)) {}

    Result<CertificateListing> list() const override;
    Result<std::string> renew() const override;

  private:
    std::filesystem::path folder_;
};

// CaStore::for_clients() of a folder.
std::string files_for_clients(const std::filesystem::path& folder);

}  // namespace quorate::cli
