// The name of a FailureCause, with which it crosses a line to another process.
#pragma once

#include <string>
#include <string_view>

#include "adapters/base/result.hpp"
#include "core/base/names.hpp"

namespace quorate {

inline std::string name_of_cause(FailureCause cause) {
    return std::string(name_of_enumerator(cause));
}

// `other` if this release does not know the name.
inline FailureCause cause_named(std::string_view name) {
    for (std::uint32_t i = 0; i < enumerators_of<FailureCause>(); ++i)
        if (const auto cause = static_cast<FailureCause>(i); name_of_enumerator(cause) == name)
            return cause;
    return FailureCause::other;
}

}  // namespace quorate
