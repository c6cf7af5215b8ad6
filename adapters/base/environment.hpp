// The environment variables of this process.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorate {

// Each as NAME=value.
std::vector<std::string> whole_environment();

// Sets variables of this process while it exists. No other thread may read the environment when it
// is created or destroyed.
class ScopedVariables {
  public:
    explicit ScopedVariables(const std::map<std::string, std::string>& variables,
                             const std::vector<std::string>& unset = {});
    ~ScopedVariables();
    ScopedVariables(const ScopedVariables&) = delete;
    ScopedVariables& operator=(const ScopedVariables&) = delete;

  private:
    std::map<std::string, std::optional<std::string>> before_;
};

}  // namespace quorate
