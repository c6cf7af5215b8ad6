// The certificate authority of a cluster, and how a new one replaces it while members serve:
//
//     settled          one CA, which signs
//     next_is_trusted  a second one is trusted too; the first still signs
//     next_signs       the second one signs; the first is still trusted
//     settled          the first is no longer trusted
//
// A Ca is a value. Each step replaces all the files (or the Secret) that hold it at once,
// so that an interrupted replacement continues from what they contain.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"
#include "core/rules/ca_steps.hpp"

namespace quorate::pki {

struct Ca {
    std::string certificates;   // PEM of all that are trusted, the one that signs first
    std::string key;            // PEM, of the one that signs
    std::string next_key = {};  // PEM, of the one that is to sign next; empty: none
    // PEM of those that were replaced, newest first: a replica that was down may still have one.
    std::string former = {};
    std::uint64_t revision = 0;  // grows with each step
    // PEM, of the one that signed before, as long as it is trusted: agents that have not taken this
    // step yet sign the cluster record with it (adapters/machine/seal.hpp).
    std::string former_key = {};
    // The id of the lock-out that has made the newest CA, as long as an older one is trusted; else
    // 0. An untrusted machine has the keys of those.
    std::uint64_t lock_out = 0;
    bool operator==(const Ca&) const = default;
};

using Stage = CaStage;
Stage stage_of(const Ca& ca);

// `now` in all functions here: the system's clock when absent.
Result<Ca> make_ca(std::optional<Instant> now = std::nullopt);
// Each function is refused unless the CA is in the stage before it.
Result<Ca> trust_next(const Ca& ca, std::optional<Instant> now = std::nullopt);
Result<Ca> sign_by_next(const Ca& ca);
Result<Ca> forget_former(const Ca& ca);
// As trust_next(), but in any stage: the keys of a rotation that has begun have leaked too.
Result<Ca> trust_next_for_lock_out(const Ca& ca, std::uint64_t lock_out);

// Whether `newer` is a later step of `older`, or equal to it.
bool follows(const Ca& newer, const Ca& older);

// Of each certificate in a PEM text: the first 16 hexadecimal digits of its SHA-256.
std::vector<std::string> fingerprints_in(const std::string& certificates);

// DIR/ca.crt and DIR/ca.key. nullopt: one of them is missing.
Result<std::optional<Ca>> read_ca(const std::filesystem::path& dir);
// Replaces all files at once; durable when it returns. Creates the directory.
Result<void> write_ca(const std::filesystem::path& dir, const Ca& ca);

}  // namespace quorate::pki
