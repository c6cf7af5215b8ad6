// The key that is a server's identity, and the certificates by which other servers have admitted it
// (core/consensus/key_list.hpp). Each has the number of its admission as its common name. Their
// dates mean nothing: the list of servers says which key is valid.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/consensus/key_list.hpp"

struct x509_st;  // OpenSSL's X509

namespace quorate::pki {

// The one DNS name in these certificates.
inline constexpr std::string_view server_key_name = "server-key.quorate";

struct ServerIdentity {
    std::string key;           // PEM
    std::string certificates;  // PEM: of this key, of the key that has signed that one, and so on
};

// A new key, with a certificate that it has signed itself.
Result<ServerIdentity> new_server_identity();

// ServerIdentity::certificates for the key in `applicant`, which is a certificate as PEM.
Result<std::string> certify_admission(const std::string& applicant, std::uint64_t admission,
                                      const ServerIdentity& admitting);

// Of the first certificate in this PEM text; empty: there is none.
consensus::ServerKey server_key_in(const std::string& certificates);
consensus::ServerKey server_key_of(const x509_st* certificate);
std::string pem_of(const x509_st* certificate);

// `proven`: the certificate whose key the other end of a connection holds. `sent`: all that it has
// sent. The chain ends where a signature does not hold.
consensus::KeyChain key_chain_of(const x509_st* proven, const std::vector<x509_st*>& sent);

}  // namespace quorate::pki
