// The value of an option such as --timeout.
#pragma once

#include <string>

#include "core/base/instant.hpp"

namespace quorate::cli {

// A span, and how it was typed: help and messages repeat "60s", and do not make "1m" of it.
struct Duration : Span {
    Duration() = default;
    Duration(const char* default_value);  // such as "5m"

    bool is_given() const { return !text.empty(); }

    std::string text;
};

}  // namespace quorate::cli
