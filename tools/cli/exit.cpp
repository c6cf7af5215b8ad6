#include "tools/cli/exit.hpp"

#include <algorithm>
#include <iostream>

namespace quorate::cli {
namespace {

// A message may quote a server, whose text must not pass for a line of quorate's own.
std::string without_line_ends(std::string text) {
    text.erase(text.find_last_not_of("\r\n") + 1);
    std::replace_if(
        text.begin(), text.end(), [](char c) { return c == '\n' || c == '\r'; }, ' ');
    return text;
}

}  // namespace

Exit fail(Exit exit, const std::string& line) {
    std::cerr << "quorate: " << without_line_ends(line) << std::endl;
    return exit;
}

Exit fail(Exit exit, const Failure& failure) { return fail(exit, text_of(failure)); }

void warn(const std::string& line) {
    std::cerr << "quorate: warning: " << without_line_ends(line) << std::endl;
}

std::string text_of(const Failure& failure) {
    return without_line_ends(failure.where.empty() ? failure.what
                                                   : failure.where + ": " + failure.what);
}

}  // namespace quorate::cli
