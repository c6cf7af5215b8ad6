#include "adapters/agent/etcd_command.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "adapters/base/files.hpp"
#include "adapters/config/etcd_arguments.hpp"

namespace quorate::agent {
namespace {

std::vector<std::string> etcd_environment() {
    // Only the variables that etcd needs: ETCD_* variables would override flags
    // (docs/etcd-facts.md#flags).
    std::vector<std::string> environment;
    for (const char* name : {"PATH", "HOME", "TMPDIR", "GOMAXPROCS", "GODEBUG"})
        if (const char* value = std::getenv(name))
            environment.push_back(std::string(name) + "=" + value);
    return environment;
}

// The owner's exceptions stay if a proxy for TLS needs them.
void forbid_plain_http(std::vector<std::string>& environment) {
    const auto sets = [](const char* name) {
        return [name](const std::string& variable) {
            return ::strncasecmp(variable.c_str(), name, std::strlen(name)) == 0;
        };
    };
    if (std::ranges::none_of(environment, sets("HTTPS_PROXY=")))
        std::erase_if(environment, sets("NO_PROXY="));
    std::erase_if(environment, sets("HTTP_PROXY="));
    environment.emplace_back(no_plain_http);
}

}  // namespace

Result<process::Spec> etcd_command(const AgentConfig& config, const Settings& settings,
                                   const StartEtcd& start) {
    process::Spec spec;
    spec.program = config.etcd;
    if (!config.adopted) {
        spec.arguments = etcd_arguments(config, settings, start);
        spec.environment = etcd_environment();
        if (config.tls) forbid_plain_http(spec.environment);
        return spec;
    }
    const std::filesystem::path& copy = config.paths.etcd_config;
    auto launch = QUORATE_TRY(config.adopted->launch(adopted_etcd_changes(config, start), copy));
    // On a full disk the last copy serves, if it is the same.
    if (!launch.config_text.empty() && read_file(copy) != launch.config_text)
        QUORATE_TRY(replace_file(copy, launch.config_text));
    spec.arguments = std::move(launch.arguments);
    spec.environment = std::move(launch.environment);
    if (config.adopted->peers_need_tls()) forbid_plain_http(spec.environment);
    return spec;
}

}  // namespace quorate::agent
