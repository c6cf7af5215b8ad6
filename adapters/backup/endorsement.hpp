// What the key that a lock-out has made says of a snapshot from before, in an object beside it: the
// hash of its manifest, and of each piece of its changes. The thief of the old key
// can then neither add to that backup nor replace a part of it (core/rules/backup/signers.hpp).
//     SNAPSHOT.FIRST-DIGITS-OF-THE-KEY.endorsed.zst
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapters/backup/snapshot.hpp"

namespace quorate::backup {

inline constexpr std::string_view endorsement_suffix = ".endorsed.zst";

// Endorses each snapshot whose signer is `former`, and reads all its changes for that. May be
// repeated. `listed`: with the endorsements of `former`.
Result<void> endorse(store::ObjectStore& store, const Listed& listed, const std::string& former,
                     const pki::SigningKey& key);

// Gives each snapshot the trusted key that has endorsed it as its signer, and takes the pieces that
// were added since off the list.
Result<void> apply_endorsements(store::ObjectStore& store, const std::vector<std::string>& trusted,
                                Listed& listed);

}  // namespace quorate::backup
