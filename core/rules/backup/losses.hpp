// What a restore, a snapshot or a migration cannot carry over. Data moves only when a person has
// agreed to each kind of loss by its name: a warning would scroll past.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

enum class LossKind : std::uint8_t {
    users,           // changes of etcd's users and roles that the copy does not have
    authentication,  // it was on, and will be off
    v2_keys,         // those of etcd's v2 API, which are not in its database
    log,             // writes that are only in the log beside a database
    lease_times,     // how long a lease lasts
    later_changes,   // those of a backup that lie behind a damaged or missing object
    all_keys,        // of a prefix that goes back to a moment at which it was empty
    signature,       // the proof that a backup is the cluster's, and not that of another writer
};

inline constexpr LossKind loss_kinds[] = {
    LossKind::users,       LossKind::authentication, LossKind::v2_keys,  LossKind::log,
    LossKind::lease_times, LossKind::later_changes,  LossKind::all_keys, LossKind::signature};

struct Loss {
    LossKind kind = LossKind::users;
    std::string text;  // a clause for people that says what is lost and why, without a full stop

    bool operator==(const Loss&) const = default;
};

// The kinds of loss that a person has agreed to, in any order.
using Consent = std::vector<LossKind>;

// As a person types it: "v2-keys".
std::string_view word_of(LossKind kind);
// nullopt: no kind has this word.
std::optional<LossKind> loss_kind_of(std::string_view word);

// "users,log": each kind once, in the order of `loss_kinds`.
std::string words_of(const Consent& consent);
// The reverse; spaces separate words too. nullopt: a word is no kind.
std::optional<Consent> consent_of(std::string_view words);

// `keys`: of the v2 API in a source; nullopt: not known. Returns no loss or one.
std::vector<Loss> loss_of_v2_keys(std::optional<std::uint64_t> keys);

// Of a snapshot in Quorate's format. Any writer to its store can make one without a signature, and
// can claim anything in its manifest, so nothing else that the manifest says counts. The files of
// other programs have no signature to lack. `signer`: as in BackupOwner. Returns no loss or one.
std::vector<Loss> loss_of_signature(const std::string& snapshot, const std::string& signer);

// The losses that forbid the move, in their order; none: it may go on.
std::vector<Loss> without_consent(const std::vector<Loss>& losses, const Consent& consent);

}  // namespace quorate
