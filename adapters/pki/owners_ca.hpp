// Certificates of a CA that another tool has made, in that tool's plain files NAME.crt and
// NAME.key.
#pragma once

#include "adapters/pki/ca.hpp"

namespace quorate::pki {

// After two thirds of its life, or if that life begins in the future, gives the certificate the
// same life from now on. All else stays, also its key, so no reader can find a pair that does not
// match. False: it is not due, is missing or of another CA, or the CA is not valid now.
Result<bool> renew_if_due(const std::filesystem::path& certificate, const Ca& ca, Instant now);

// A new certificate for a year, with its key beside it. Without `hosts` it is only a client's.
Result<void> issue_pair(const std::filesystem::path& certificate, const Ca& ca,
                        const std::string& common_name, const std::vector<std::string>& hosts);

}  // namespace quorate::pki
