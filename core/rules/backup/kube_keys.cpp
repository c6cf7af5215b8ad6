#include "core/rules/backup/kube_keys.hpp"

#include <algorithm>

namespace quorate {
namespace {

constexpr std::string_view namespaces_path = "namespaces/";
constexpr std::string_view root_marker = "namespaces/kube-system";

// The first root that `key` could have and that `accepts`, from the outermost on; empty: none.
template <class Accepts>
std::string_view first_possible_root(std::string_view key, const Accepts& accepts) {
    if (!key.starts_with('/')) return {};
    std::size_t slash = 0;
    for (std::size_t depth = 0; depth < KubeRoots::depth_max && slash != key.npos; ++depth) {
        if (accepts(key.substr(0, slash + 1))) return key.substr(0, slash + 1);
        slash = key.find('/', slash + 1);
    }
    return {};
}

}  // namespace

std::vector<std::string> KubeRoots::markers_for(std::string_view key) {
    std::vector<std::string> markers;
    first_possible_root(key, [&](std::string_view root) {
        markers.push_back(std::string(root).append(root_marker));
        return false;
    });
    return markers;
}

void KubeRoots::note(std::string_view key) {
    if (!key.ends_with(root_marker) || has_found_root_of(key)) return;
    const std::string_view root = first_possible_root(
        key, [&](std::string_view one) { return one.size() + root_marker.size() == key.size(); });
    if (root.empty()) return;
    auto inner = found_.lower_bound(root);
    while (inner != found_.end() && inner->starts_with(root))
        inner = found_.erase(inner);
    if (found_.size() < roots_max) found_.emplace(root);
}

std::string_view KubeRoots::found_root_of(std::string_view key) const {
    if (found_.empty()) return {};
    return first_possible_root(key, [&](std::string_view root) { return found_.contains(root); });
}

KubeKey KubeRoots::split(std::string_view key) const {
    std::size_t size = found_root_of(key).size();
    if (size == 0 && key.starts_with(default_kube_root)) size = default_kube_root.size();
    return size == 0 ? KubeKey{} : KubeKey{key.substr(0, size), key.substr(size)};
}

std::string kube_root_of_prefix(std::string_view prefix) {
    std::string root = "/";
    for (const char letter : std::string(prefix) + '/')
        if (letter != '/' || root.back() != '/') root += letter;
    return root;
}

// The paths are RESOURCE/NAMESPACE/NAME, services/specs/NAMESPACE/NAME and, for custom resources,
// GROUP/RESOURCE/NAMESPACE/NAME. GROUP/RESOURCE/NAME has no namespace; only a group has a dot.
std::string_view kube_namespace_of(KubeKey key) {
    std::string_view path = key.path;
    const auto slashes = std::count(path.begin(), path.end(), '/');
    const bool has_group = path.find('.') < path.find('/');
    if (slashes != 3 && (slashes != 2 || has_group)) return {};
    path = path.substr(0, path.rfind('/'));
    return path.substr(path.rfind('/') + 1);
}

std::string_view kube_namespace_named_by(KubeKey key) {
    return key.path.starts_with(namespaces_path) ? key.path.substr(namespaces_path.size())
                                                 : std::string_view();
}

bool is_kube_heartbeat(KubeKey key) {
    constexpr std::string_view paths[] = {"masterleases/", "peerserverleases/",
                                          "leases/kube-system/apiserver-",
                                          "leases/kube-node-lease/"};
    return std::ranges::any_of(paths,
                               [&](std::string_view path) { return key.path.starts_with(path); });
}

std::string key_of_kube_namespace(std::string_view root, std::string_view name) {
    return std::string(root).append(namespaces_path).append(name);
}

std::string key_of_kube_volume(std::string_view root, std::string_view name) {
    return std::string(root).append("persistentvolumes/").append(name);
}

}  // namespace quorate
