// The checks of `up` before it creates or starts anything. Each error names the field, its value
// and the next step.
#pragma once

#include <cstdint>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/server/setup/setup.hpp"
#include "tools/cli/ports.hpp"

namespace quorate::cli {

Result<void> check_replicas(std::int64_t replicas);
Result<void> check_port_base(std::int64_t base);

// The directory does not exist, is empty, or is one of `up`; and this user may write to it.
Result<void> check_directory(const machine::Layout& layout);

// The ports of one server are free. With `claims`, they are claimed too.
Result<void> check_ports_of(const machine::Setup& setup, Ordinal ordinal,
                            PortClaims* claims = nullptr);

// The disk has room for the files that new replicas preallocate.
Result<void> check_space(const machine::Layout& layout, std::uint32_t replicas);

void warn_of_even_count(std::uint32_t replicas);

}  // namespace quorate::cli
