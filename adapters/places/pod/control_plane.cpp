#include "adapters/places/pod/control_plane.hpp"
#include <unistd.h>
#include <cstdlib>
#include <set>
#include "adapters/process/etcd_binary.hpp"

namespace quorate::pod {

Result<std::filesystem::path> program_in_image(const std::string& name) {
    std::filesystem::path program = name;
    if (!program.has_parent_path()) program = process::in_path(name).value_or("");
    std::error_code none;
    if (!std::filesystem::is_regular_file(program, none) || ::access(program.c_str(), X_OK) != 0)
        return refused(
            "the control plane is not in this image; use tools/image --with FILE to build an image "
            "that contains both quorate and the control plane",
            name);
    return program;
}

Result<std::optional<process::KeptProgram>> control_plane_of(
    const vcluster::Config& configured, const std::filesystem::path& file,
    const std::vector<std::string>& given) {
    if (!given.empty() && !configured.control_plane.empty())
        return refused(
            "quorate.controlPlane.command: a command is also given after --; remove one of the two",
            file);
    const std::vector<std::string>& command = given.empty() ? configured.control_plane : given;
    if (command.empty()) return std::optional<process::KeptProgram>();
    const auto program = QUORATE_TRY(program_in_image(command.front()));
    process::KeptProgram spec;
    spec.name = "control plane";
    spec.program = program;
    spec.arguments.assign(command.begin() + 1, command.end());
    spec.grace = configured.choices.control_plane_grace;
    spec.backoff = {configured.choices.policy.restart_backoff_min,
                    configured.choices.policy.restart_backoff_max};
    return std::optional(spec);
}

std::vector<std::string> environment_of(const vcluster::Config& configured,
                                        const agent::AgentConfig& agent) {
    const std::filesystem::path& pki = agent.paths.pki;
    std::vector<std::string> environment{"QUORATE_ETCD_ENDPOINT=" + agent.network.own_client_url,
                                         "QUORATE_ETCD_CA=" + (pki / "ca.crt").string(),
                                         "QUORATE_ETCD_CERT=" + (pki / "client.crt").string(),
                                         "QUORATE_ETCD_KEY=" + (pki / "client.key").string()};
    std::set<std::string> names{"PATH",
                                "HOME",
                                "TMPDIR",
                                "GOMAXPROCS",
                                "GODEBUG",
                                "POD_NAME",
                                "POD_NAMESPACE",
                                "POD_UID",
                                "POD_IP",
                                "KUBERNETES_SERVICE_HOST",
                                "KUBERNETES_SERVICE_PORT"};
    names.insert(configured.control_plane_env.begin(), configured.control_plane_env.end());
    for (const std::string& name : names)
        if (const char* value = std::getenv(name.c_str()))
            environment.push_back(name + "=" + value);
    return environment;
}

}  // namespace quorate::pod
