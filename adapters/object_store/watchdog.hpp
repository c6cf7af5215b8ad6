// Names a store that hangs. When a call has made no progress for eight seconds, a thread writes a
// warning with the store's URL to standard error. The call goes on: one that the kernel blocks, as
// on a lost NFS mount, can neither be interrupted nor report anything itself.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

// Calls `open`, and watches that call and every call of the store and of its uploads. The time
// that a sink takes does not count. `shown`: the store's URL without secrets.
Result<std::unique_ptr<ObjectStore>> open_with_watchdog(
    const std::string& shown, const std::function<Result<std::unique_ptr<ObjectStore>>()>& open);

// For a store whose call takes several steps: this thread's call has made progress.
void note_store_progress();

// An attempt of this thread's call has failed and will be repeated. The warning quotes `why`.
void note_store_retry(const std::string& why);

}  // namespace quorate::store
