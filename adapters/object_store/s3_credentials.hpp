// The credentials for S3, from the first of these that is configured, as in Amazon's own clients:
// the variables, a web identity, the credentials file, the container's role, the instance's role.
// Keys are read for each request, and those of a role are renewed before they expire.
#pragma once

#include <optional>
#include <string>

#include "adapters/object_store/s3_access.hpp"
#include "core/base/instant.hpp"

namespace quorate::store {

struct Credentials {
    std::string id;
    std::string secret;
    std::string session;  // the token of a temporary key; empty: none
    std::string source;   // for messages: "AWS_ACCESS_KEY_ID", "the role arn:..."

    bool operator==(const Credentials&) const = default;
};

// Refused: no source of credentials is configured, or it is incomplete. Asks no server.
Result<void> check_credentials_source(const Variables& variables);

class CredentialsProvider {
  public:
    // If the source fails, for example while its file is rewritten, the last credentials are
    // returned until they expire or are forgotten.
    Result<Credentials> current(const Variables& variables, const S3Access& access);

    // The server has rejected the last credentials.
    void forget() { last_.reset(); }

  private:
    std::optional<Credentials> last_;
    std::optional<Instant> expires_at_;  // nullopt: the last credentials are not a role's
    Instant renew_at_;
};

}  // namespace quorate::store
