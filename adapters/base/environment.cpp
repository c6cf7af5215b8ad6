#include "adapters/base/environment.hpp"
#include <unistd.h>
#include <cstdlib>

namespace quorate {

std::vector<std::string> whole_environment() {
    std::vector<std::string> all;
    for (char** variable = environ; *variable != nullptr; ++variable)
        all.emplace_back(*variable);
    return all;
}

ScopedVariables::ScopedVariables(const std::map<std::string, std::string>& variables,
                                 const std::vector<std::string>& unset) {
    const auto note = [this](const std::string& name) {
        const char* value = std::getenv(name.c_str());
        before_.try_emplace(name, value ? std::optional<std::string>(value) : std::nullopt);
    };
    for (const std::string& name : unset) {
        note(name);
        ::unsetenv(name.c_str());
    }
    for (const auto& [name, value] : variables) {
        note(name);
        ::setenv(name.c_str(), value.c_str(), 1);
    }
}

ScopedVariables::~ScopedVariables() {
    for (const auto& [name, value] : before_)
        if (value)
            ::setenv(name.c_str(), value->c_str(), 1);
        else
            ::unsetenv(name.c_str());
}

}  // namespace quorate
