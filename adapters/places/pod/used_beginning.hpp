// Remembers that the source in quorate.beginFrom was used (core/rules/used_beginning.hpp). The note
// must outlast the volumes, so it is the annotation quorate/begun-from of the Secret of the CA.
#pragma once

#include <optional>

#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "core/rules/used_beginning.hpp"

namespace quorate::pod {

// For BeginningUse::source, from the variables of beginning.hpp that choose the data.
std::string beginning_digest();

Result<std::optional<BeginningUse>> read_beginning_use(const kube::Client& client,
                                                       const kube::Names& names);
// nullopt removes the note.
Result<void> write_beginning_use(const kube::Client& client, const kube::Names& names,
                                 const std::optional<BeginningUse>& use);

}  // namespace quorate::pod
