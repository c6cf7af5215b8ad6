// A salted digest of a password, which shows later whether a password is still the same one.
#pragma once

#include <string>

#include "adapters/base/result.hpp"

namespace quorate::pki {

// Printable text, with a new salt at each call.
Result<std::string> password_digest(const std::string& password);

// False also for a text that password_digest() has not made.
bool is_digest_of(const std::string& digest, const std::string& password);

}  // namespace quorate::pki
