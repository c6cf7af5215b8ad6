// Checks whether a certificate belongs to this cluster: signed by its CA, made for this end
// of a connection, and valid now. OpenSSL does the check; this code adds an explanation, which a
// failed handshake does not have. Also sets up TLS between agents, where each end checks the other
// like this. Only for adapters/peer and adapters/server/peers.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/peer/files.hpp"
#include "adapters/peer/signed_report.hpp"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX and SSL
struct ssl_st;

namespace quorate::peer {

enum class End { client, server };

struct Distrust {
    Doubt doubt;
    std::string cause;
};

// `chain`: the certificate, then those between it and the CA. `CA`: one or more
// certificates, all of them trusted. nullopt: the certificate is trusted.
std::optional<Distrust> distrust(const std::string& chain, const std::string& ca, End end);

// False while only one of the two files is renewed.
bool belong_together(const std::string& chain, const std::string& key);

struct Pem {
    std::string ca;
    std::string cert;
    std::string key;
};

// The certificate of the other end of a connection.
struct Shown {
    std::vector<std::string> names;    // DNS names of its certificate
    std::optional<Distrust> distrust;  // nullopt: the certificate is one of this cluster
    consensus::KeyChain keys = {};     // only its first key, if the certificate is distrusted
};

struct Judge {
    std::function<bool(const Shown&)> believes;  // false ends the handshake
    // The other end refused this agent's certificate; `why` is the short text of the TLS alert.
    std::function<void(const std::string& why)> refused = [](const std::string&) {};
    // The other end has a Judge too, and has found here a certificate of no agent and another CA.
    std::function<void()> expected_an_agent = [] {};
};

// Sets up `context` with the certificate, and with `judge`, which must outlive it, to check the
// other end. Uses TLS 1.3 only and never resumes a session, so that each connection is checked.
void equip(ssl_ctx_st* context, const Pem& pem, const Judge& judge);

// The same for a server.
std::shared_ptr<ssl_ctx_st> server_context(const Pem& pem, const Judge& judge);

// The DNS names in the certificate of a connection's client.
std::vector<std::string> names_shown(const ssl_st* connection);
// Its keys. Signatures are checked only if the first one is not in `list`.
consensus::KeyChain keys_shown(const ssl_st* connection, const consensus::KeyList& list);
// That certificate as PEM; empty: the client has shown none.
std::string certificate_shown(const ssl_st* connection);

// consensus::may_act_as() by the present list. True where there is no list.
bool may_act_as(Ordinal replica, const consensus::KeyChain& keys, const ServerKeys& listed);

}  // namespace quorate::peer
