// Renews certificates while they are used. etcd reads its files at each handshake [v3.5.35
// client/pkg/transport/listener.go, GetCertificate], and agents look for new ones
// (base/file_stamps.hpp).
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/result.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/log/log.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/pki.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/findings.hpp"

namespace quorate::agent {

// etcd's two certificates, for these host names, and the agent's own, all signed by the authority
// in this directory.
CertificatesSpec certificates_of(const std::filesystem::path& dir, std::vector<std::string> names,
                                 Ordinal self);

class Certificates {
  public:
    struct Hooks {
        std::function<void(log::Level, const std::string&)> log_line;
        std::function<void(const std::string& name, Instant wall)> ends;
    };

    Certificates(Loop& loop, Tasks& tasks, CertificatesSpec spec, Hooks hooks);

    // Checks the certificates now and in every period; after a failure, each minute. Also checks
    // them within a second when the system clock jumped, when a file changed, and when one is due
    // for renewal or has expired.
    void start();
    // Checks them within seconds. Called when a connection was refused for an expired certificate.
    void check_soon();
    // An operation has ended, and another agent may have advanced the CA. Checks within a second,
    // and says nothing of a rotation until then.
    void forget_ca_stage();

    // etcd's certificate has expired or is missing. Open connections continue; new ones are
    // refused.
    bool etcd_is_refused() const;
    // A warning about files that cannot be read or do not belong together, or about the first
    // certificate that ends within 30 days, with the next step. No advice: no warning.
    NextStep warning() const;
    // How to continue a CA rotation, for an etcd that trusts these fingerprints. No advice: none
    // has begun.
    NextStep unfinished_rotation(const std::vector<std::string>& etcd_trusts) const;
    // The warning as the reason why the replica is not ready. Only if etcd_is_refused().
    Finding problem() const;

  private:
    void check();
    void checked(const Result<void>& renewed, const std::map<std::string, pki::Validity>& found);
    void glance_later();
    void glance();

    Tasks& tasks_;
    const CertificatesSpec spec_;
    const Hooks hooks_;
    Timer timer_;
    clock::JumpWatch jumps_;
    std::map<std::string, pki::Validity> found_;
    std::vector<FileStamp> stamps_;  // of the certificate files
    Instant checked_at_;             // since boot
    Instant next_at_;                // the same
    Instant due_at_;  // wall time; when the first one is due or ends after the last check
    bool ca_is_foreign_ = false;
    std::optional<pki::Stage> ca_stage_;
    bool check_is_outdated_ = false;  // the last one began before forget_ca_stage()
    bool is_locking_out_ = false;
    bool renewal_needs_person_ = false;
    std::string complained_;
    std::string client_failure_;  // why a named client was not renewed; empty: all were
};

}  // namespace quorate::agent
