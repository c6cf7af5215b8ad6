// Secrets that a backup keeps, and that a new cluster creates again. A copy is JSON with the type,
// the data, the labels and the annotations: what stays the same in another namespace.
#pragma once

#include <string>

#include "adapters/kube/client.hpp"

namespace quorate::kube {

// Refused: there is no such Secret.
Result<std::string> copy_of_secret(const Client& client, const Resource& secret, Span deadline);

// Creates it unless it exists, and never changes one that does. False: that one has other data.
Result<bool> create_from_copy(const Client& client, const Resource& secret, const std::string& copy,
                              Span deadline);

}  // namespace quorate::kube
