// Random numbers of the kernel, for identities that must never repeat.
#pragma once

#include <cstdint>

#include "core/base/ids.hpp"

namespace quorate {

std::uint64_t random_number();

inline OperationId new_operation_id() { return {random_number() | 1}; }  // never 0

// RFC 9562, version 4.
Lineage random_uuid();

}  // namespace quorate
