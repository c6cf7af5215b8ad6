// The certificate authority of a cluster, and how a new one replaces it while members serve:
//
//     settled          one authority, which signs
//     next_is_trusted  a second one is trusted too; the first still signs
//     next_signs       the second one signs; the first is still trusted
//     settled          the first is no longer trusted
//
// An Authority is a value. Each step replaces all the files (or the Secret) that hold it at once,
// so that an interrupted replacement continues from what they contain.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::pki {

struct Authority {
    std::string certificates;   // PEM of all that are trusted, the one that signs first
    std::string key;            // PEM, of the one that signs
    std::string next_key = {};  // PEM, of the one that is to sign next; empty: none
    // PEM of those that were replaced, newest first: a replica that was down may still have one.
    std::string former = {};
    std::uint64_t revision = 0;  // grows with each step
    // PEM, of the one that signed before, as long as it is trusted: agents that have not taken this
    // step yet sign the cluster record with it (local/seal.hpp).
    std::string former_key = {};
    bool operator==(const Authority&) const = default;
};

enum class Stage { settled, next_is_trusted, next_signs };
Stage stage_of(const Authority& authority);

// `now` in all functions here: the system's clock when absent.
Result<Authority> make_authority(std::optional<Instant> now = std::nullopt);
// Each function is refused unless the authority is in the stage before it.
Result<Authority> trust_next(const Authority& authority, std::optional<Instant> now = std::nullopt);
Result<Authority> sign_by_next(const Authority& authority);
Result<Authority> forget_former(const Authority& authority);

// Whether `newer` is a later step of `older`, or equal to it.
bool follows(const Authority& newer, const Authority& older);

// Of each certificate in a PEM text: the first 16 hexadecimal digits of its SHA-256.
std::vector<std::string> fingerprints_in(const std::string& certificates);

// DIR/ca.crt and DIR/ca.key. nullopt: one of them is missing.
Result<std::optional<Authority>> read_authority(const std::filesystem::path& dir);
// Replaces all files at once; durable when it returns. Creates the directory.
Result<void> write_authority(const std::filesystem::path& dir, const Authority& authority);
// Reads them, and writes what `step` makes of them, while no other process can. Returns the result;
// nullopt as above.
Result<std::optional<Authority>> change_authority(
    const std::filesystem::path& dir,
    const std::function<Result<Authority>(const Authority&)>& step);

}  // namespace quorate::pki
