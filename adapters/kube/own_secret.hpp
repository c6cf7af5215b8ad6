// The Secrets whose data the agents write. The chart creates them empty, because an account that
// may create Secrets can get the token of any ServiceAccount of its namespace. The agents create
// one only where they have that right anyway (docs/security.md).
#pragma once

#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"

namespace quorate::kube {

// The Secret of this answer to a GET does not exist, or has no data.
bool lacks_data(const Answer& found);

// Whether the chart or the agents of this StatefulSet have marked it as theirs.
bool is_own_secret(const Json& secret, const Names& names);

// Writes the data of a Secret that lacks_data(). If another agent was first, the answer has its
// data. `content`: the fields of the Secret to set, at least `data`. Status 404: the agents may not
// create it.
Result<Answer> fill_secret(const Client& client, const Resource& resource, const Names& names,
                           const Answer& found, const Json& content, Span deadline);

// For that status 404, with the next step.
Failure missing_secret(const Resource& resource);

}  // namespace quorate::kube
