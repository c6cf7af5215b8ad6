#include "tools/cli/exit.hpp"

#include <iostream>

namespace quorate::cli {

Exit fail(Exit exit, const std::string& line) {
    std::cerr << "quorate: " << without_line_ends(line) << std::endl;
    return exit;
}

Exit fail(Exit exit, const Failure& failure) { return fail(exit, text_of(failure)); }

void warn(const std::string& line) {
    std::cerr << "quorate: warning: " + without_line_ends(line) + "\n" << std::flush;
}

}  // namespace quorate::cli
