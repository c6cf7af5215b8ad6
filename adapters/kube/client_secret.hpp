// The Secret NAME-client-CLIENT with ca.crt, tls.crt and tls.key, for each entry of the chart's
// quorate.clients and quorate.gatewayClients. Every agent checks it; if several write at once, the
// API server accepts one.
#pragma once

#include <optional>
#include <string>

#include "adapters/kube/client.hpp"
#include "adapters/kube/object_cache.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/pki/ca.hpp"

namespace quorate::kube {

// On a client's Secret: its etcd user, if that has another name (adapters/pki/client_users.hpp).
inline constexpr const char* user_annotation = "quorate/etcd-user";

// An annotation that names another client's user is ignored.
std::string user_in_secret(const Json& secret, const std::string& client);

Resource client_secret_of(const Names& names, const std::string& name);

// Fills, repairs or renews the Secret. Refused if it has data and is not Quorate's.
// `common_name`: of the certificate, unless the Secret names a later user; nullopt: it has none.
Result<void> ensure_client_secret(const Client& client, const Names& names, const std::string& name,
                                  const pki::Ca& ca, Instant now, Span deadline,
                                  const std::optional<std::string>& common_name,
                                  ObjectCache* cache = nullptr);

}  // namespace quorate::kube
