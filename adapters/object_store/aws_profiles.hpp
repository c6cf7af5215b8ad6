// Reads AWS's credentials file by the rules of the AWS CLI, which uses Python's configparser.
// Libraries for INI files differ from it in the case of names, in `name: value`, in indented lines
// and in [DEFAULT].
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "adapters/base/result.hpp"

namespace quorate::store {

using AwsProfile = std::map<std::string, std::string>;  // by name in lower case

// Returns the profiles by name. Refused: the CLI refuses this text too. The failure names `file`
// and the number of the line, but never quotes the line, which may hold a secret.
Result<std::map<std::string, AwsProfile>> parse_aws_profiles(std::string_view text,
                                                             const std::string& file);

}  // namespace quorate::store
