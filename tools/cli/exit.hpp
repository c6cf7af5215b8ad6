// How the program prints errors and warnings. An error is one line on stderr that names the problem
// and the next step.
#pragma once

#include <string>

#include "adapters/base/exit_code.hpp"
#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"

namespace quorate::cli {

Exit fail(Exit exit, const std::string& line);
Exit fail(Exit exit, const Failure& failure);
void warn(const std::string& line);

}  // namespace quorate::cli
