// What a cluster's clients know it by, and what else a new cluster needs to replace it. An
// encrypted backup can hold this beside each snapshot. It has private keys.
#pragma once

#include <map>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/pki/ca.hpp"

namespace quorate::pki {

struct ClusterIdentity {
    Ca ca;
    // Only of servers. In pods, the Helm values have both.
    std::map<std::string, std::string> settings = {};  // that a person has set, by key
    std::string tls_names = {};                        // of --tls-san, a line each
    // Only of pods: Secrets by name, as in adapters/kube/secret_copy.hpp.
    std::map<std::string, std::string> secrets = {};
};

// The same identity always gives the same text. During a lock-out it has the CA as that will leave
// it, so that no cluster which begins from this text trusts a stolen one.
Result<std::string> identity_text(ClusterIdentity identity);
// Refused: the text is not such an identity. `where`: for errors.
Result<ClusterIdentity> parse_identity(const std::string& text, const std::string& where);

}  // namespace quorate::pki
