// How an adapter reports a problem that it goes on after. The caller decides where the line goes.
//
//     if (auto saved = save(); !saved) warn(text_of(saved.error()) + "; trying again");
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include "adapters/base/result.hpp"

namespace quorate {

using Warn = std::function<void(const std::string& line)>;

// A message may quote a server, whose text must not pass for a line of quorate's own.
inline std::string without_line_ends(std::string text) {
    text.erase(text.find_last_not_of("\r\n") + 1);
    std::replace_if(
        text.begin(), text.end(), [](char c) { return c == '\n' || c == '\r'; }, ' ');
    return text;
}

// "WHERE: WHAT", on one line.
inline std::string text_of(const Failure& failure) {
    return without_line_ends(failure.where.empty() ? failure.what
                                                   : failure.where + ": " + failure.what);
}

}  // namespace quorate
