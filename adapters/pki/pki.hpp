// The certificates of a cluster in a directory, each renewed with a new key. The directory is
// either complete or missing. A CA that is damaged is refused and never overwritten,
// because running members trust what it signed.
//
//     ca.crt ca.key        10 years; ca.crt holds two while one replaces the other (ca.hpp)
//     peer.crt peer.key    a year; server and client at once, for both ports of etcd
//     client.crt client.key    a year; client only
//     agent-N.crt agent-N.key  a year; server and client at once, of replica N's agent alone
//     server.key           on a server: the key that agent-N.crt always has (server_key.hpp)
//     pairs                the files that these names link to (file_set.hpp)
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::pki {

// The common name of client.crt. When etcd's authentication is on, it is the user's name.
inline constexpr const char* client_name = "quorate client";
inline constexpr const char* server_key_file = "server.key";

// Creates the directory, or checks an existing one. A certificate is issued again when it is past
// two thirds of its life, is not valid yet, was signed by a CA that is no longer trusted,
// or lacks one of `names`. Open connections are not affected. Safe to repeat, also after a crash at
// any point, and by several processes at once. `names`: the DNS names and addresses of the members.
// `now`: the system's clock when absent.
Result<void> ensure_pki(const std::filesystem::path& dir, const std::vector<std::string>& names,
                        std::optional<Instant> now = std::nullopt);

// The same two certificates in a directory that has a CA. They are created when they are
// missing, else checked and renewed.
Result<void> ensure_etcd_certificates(const std::filesystem::path& dir,
                                      const std::vector<std::string>& names,
                                      std::optional<Instant> now = std::nullopt);

// One more certificate, FILE.crt and FILE.key, for a name that no other certificate has. It is
// created when it is missing, else checked and renewed like the others.
Result<void> ensure_certificate(const std::filesystem::path& dir, const std::string& file,
                                const std::string& name, std::optional<Instant> now = std::nullopt);

// Issues these certificates again, whatever their age, each with its present names. "peer" is
// peer.crt. No `files`: all that the CA signs. Returns the renewed ones.
Result<std::vector<std::string>> renew(const std::filesystem::path& dir,
                                       std::vector<std::string> files = {},
                                       std::optional<Instant> now = std::nullopt);

struct Listed {
    std::string file;         // "peer.crt"
    std::string purpose;      // in words
    std::string subject;      // its common name
    std::string fingerprint;  // the first 16 hexadecimal digits of its SHA-256
    std::string signed_by;    // fingerprint of the CA; empty: none of those in ca.crt
    Instant end;              // wall time
    Instant due;              // renewed from then on; a CA is not renewed by itself
};
// Lists the CAs first. Refused: the directory or a certificate in it cannot be read.
Result<std::vector<Listed>> list(const std::filesystem::path& dir);

struct Validity {
    Instant end;
    Instant due;
    Instant begin;
};
// Refused: there is no certificate in this file.
Result<Validity> validity_of(const std::filesystem::path& file);

}  // namespace quorate::pki
