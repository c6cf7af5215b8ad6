// The certificate of a client that runs elsewhere, as PEM texts rather than files.
#pragma once

#include <optional>
#include <string>

#include "adapters/pki/ca.hpp"

namespace quorate::pki {

struct Credentials {
    std::string cas;
    std::string certificate;
    std::string key;
    bool operator==(const Credentials&) const = default;
};

// What a client should hold now. It keeps its certificate unless that is damaged, due for
// renewal, or not signed by the CA that signs now. Without `common_name`, the
// certificate has none.
Result<Credentials> renewed(Credentials held, const std::optional<std::string>& common_name,
                            const Ca& ca, Instant now);

}  // namespace quorate::pki
