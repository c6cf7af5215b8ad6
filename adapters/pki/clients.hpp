// The certificates of named clients on a machine. Each is in a directory of its own, which the
// client's program may read, and the agents renew it there.
//
//     PKI/clients/NAME.json               what the client was added with
//     DIRECTORY/ca.crt tls.crt tls.key    the same names as in a client's Secret
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::pki {

struct NamedClient {
    std::string name;
    // It speaks JSON to etcd's HTTP gateway, so its certificate has no common name, and it logs in
    // with a password (docs/etcd-facts.md#users).
    bool uses_gateway = false;
    std::filesystem::path directory = {};  // absolute
    bool operator==(const NamedClient&) const = default;
};

// As for a label in Kubernetes: up to 63 lowercase letters, digits and hyphens.
bool is_client_name(const std::string& name);

// Sorted by name. Refused: the file of one of them cannot be read.
Result<std::vector<NamedClient>> named_clients(const std::filesystem::path& pki);

// Writes the client's files, and lets `group` read them; empty: the access stays as it is. Safe to
// repeat. Refused, and nothing was changed: the name is in use with other settings, there is no
// such group, or the directory holds other files or can be changed by other users.
Result<void> add_client(const std::filesystem::path& pki, const NamedClient& client,
                        const std::string& group);
// Only notes the client, so that it is renewed from now on. It checks nothing.
Result<void> note_client(const std::filesystem::path& pki, const NamedClient& client);
// Ends the renewal. The files stay, and so the certificate is valid until it expires.
Result<void> remove_client(const std::filesystem::path& pki, const std::string& name);

enum class Reissue { when_needed, now };
// Gives every client the trusted CAs, and a new certificate if its own is damaged, due, or not
// signed by the CA that signs now. After a failure it goes on with the others, and returns that
// one.
Result<void> renew_clients(const std::filesystem::path& pki, Reissue when,
                           std::optional<Instant> now = std::nullopt);

}  // namespace quorate::pki
