#include "adapters/kubeadm/static_pod.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/config/yaml_reader.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::kubeadm {
namespace {

// Null if there is none.
YAML::Node child(const YAML::Node& map, const char* key) {
    return map.IsMap() && map[key] ? map[key] : YAML::Node();
}

std::vector<YAML::Node> items(const YAML::Node& map, const char* key) {
    const YAML::Node list = child(map, key);
    if (!list.IsSequence()) return {};
    return {list.begin(), list.end()};
}

std::string scalar(const YAML::Node& map, const char* key) { return child(map, key).Scalar(); }

std::string obstacle_in(const YAML::Node& spec, const YAML::Node& container) {
    if (items(spec, "containers").size() + items(spec, "initContainers").size() > 1)
        return "has a second container; move that into a pod of its own";
    for (const YAML::Node& level : {spec, container})
        if (const std::string user = scalar(child(level, "securityContext"), "runAsUser");
            !user.empty() && user != "0")
            return "runs as user " + user + "; turn the rootless control plane off";
    std::map<std::string, std::string> host_paths;
    for (const YAML::Node& volume : items(spec, "volumes"))
        host_paths[scalar(volume, "name")] = scalar(child(volume, "hostPath"), "path");
    for (const YAML::Node& mount : items(container, "volumeMounts"))
        if (host_paths[scalar(mount, "name")] != scalar(mount, "mountPath") ||
            !scalar(mount, "subPath").empty())
            return "mounts the volume " + scalar(mount, "name") + " at " +
                   scalar(mount, "mountPath") +
                   ", which is not its path on this machine; in one edit, put its hostPath into "
                   "its mountPath and into the flags that name it, such as --data-dir. Do not "
                   "change hostPath";
    for (const YAML::Node& variable : items(container, "env"))
        if (!child(variable, "valueFrom").IsNull())
            return "takes " + scalar(variable, "name") + " from the pod; give it a value";
    return {};
}

bool is_same_file(const std::filesystem::path& one, const std::filesystem::path& other) {
    struct stat first {};
    struct stat second {};
    return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 &&
           first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

// A link in a container would be followed on this machine, and so could lead to any file.
bool has_mounted(const std::filesystem::path& root, const std::filesystem::path& path) {
    std::filesystem::path inside = root;
    for (const std::filesystem::path& name : path.relative_path()) {
        std::error_code missing;
        if (is_symlink(inside /= name, missing)) return false;
    }
    return !path.empty() && is_same_file(inside, path);
}

}  // namespace

agent::EtcdOptions StaticPod::options() const {
    return agent::options_in({command.begin() + 1, command.end()});
}

Version StaticPod::image_version() const {
    const std::string named = image.substr(0, image.find('@'));
    const std::string tag = named.substr(named.rfind(':') + 1);
    return parse_version(tag.starts_with('v') ? tag.substr(1) : tag);
}

Result<StaticPod> parse_static_pod(const std::string& text, const std::filesystem::path& file) {
    const YAML::Node spec = child(QUORATE_TRY(agent::load_yaml(text, file.native())), "spec");
    const std::vector<YAML::Node> containers = items(spec, "containers");
    if (containers.empty() || items(containers.front(), "command").empty())
        return refused("is no pod with a command; let kubeadm write it again", file);
    const YAML::Node& container = containers.front();
    StaticPod pod{scalar(container, "image"), {}, {}, obstacle_in(spec, container)};
    for (const char* key : {"command", "args"})
        for (const YAML::Node& word : items(container, key))
            pod.command.push_back(word.Scalar());
    for (const YAML::Node& variable : items(container, "env"))
        pod.environment.push_back(scalar(variable, "name") + "=" + scalar(variable, "value"));
    const std::string data = pod.options()["data-dir"] + "/";
    const auto holds_data = [&](const YAML::Node& mount) {
        return data.starts_with((std::filesystem::path(scalar(mount, "mountPath")) / "").native());
    };
    if (pod.obstacle.empty() && std::ranges::none_of(items(container, "volumeMounts"), holds_data))
        pod.obstacle =
            "has no volume for --data-dir; give it one with the same path inside and outside";
    return pod;
}

Result<StaticPod> read_static_pod(const std::filesystem::path& file) {
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return refused("is missing; put it back", file);
    return parse_static_pod(*text, file);
}

std::optional<std::filesystem::path> second_manifest(const std::filesystem::path& own) {
    const auto data_and_urls_of = [](const std::filesystem::path& file) {
        std::set<std::string> used;
        const auto pod = read_static_pod(file);
        for (const char* option : {"data-dir", "listen-client-urls"}) {
            std::istringstream list(pod ? pod->options()[option] : "");
            for (std::string one; std::getline(list, one, ',');)
                used.insert(one);
        }
        return used;
    };
    for (const std::string& name : names_in(manifests).value_or(std::vector<std::string>())) {
        const std::filesystem::path file = manifests / name;
        if (file == etcd_manifest || name.starts_with('.') ||
            std::ranges::count(control_plane, file.stem().native()) > 0)
            continue;
        for (const std::string& used : data_and_urls_of(file))
            if (data_and_urls_of(own).contains(used)) return file;
    }
    return std::nullopt;
}

std::optional<pid_t> process_of(const StaticPod& pod) {
    std::string wanted;
    for (const std::string& word : pod.command)
        wanted += word + '\0';
    agent::EtcdOptions options = pod.options();
    for (const std::string& name : names_in("/proc").value_or(std::vector<std::string>())) {
        const std::filesystem::path proc = "/proc/" + name;
        const pid_t pid = std::atoi(name.c_str());
        std::string command;
        if (pid > 0) std::getline(std::ifstream(proc / "cmdline"), command, '\xff');
        struct stat owner {};
        if (command != wanted || ::stat(proc.c_str(), &owner) != 0 || owner.st_uid != 0 ||
            is_same_file(proc / "root", "/"))
            continue;
        for (const char* option :
             {"key-file", "etcd-keyfile", "service-account-private-key-file", "kubeconfig"})
            if (has_mounted(proc / "root", options[option])) return pid;
    }
    return std::nullopt;
}

Result<std::filesystem::path> program_of(pid_t process) {
    const std::filesystem::path proc = "/proc/" + std::to_string(process);
    std::error_code error;
    const std::filesystem::path program = read_symlink(proc / "exe", error);
    if (error) return failed("read the link", error.value(), proc / "exe");
    return proc / "root" / program.relative_path();
}

}  // namespace quorate::kubeadm
