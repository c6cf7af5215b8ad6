// Where Kubernetes keeps its objects in etcd. Each control plane has a root: the --etcd-prefix of
// its API servers, with a slash at the end. Several control planes may share one etcd.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

inline constexpr std::string_view default_kube_root = "/registry/";

// A key, split at its root. Both parts are empty for a key that is not of Kubernetes.
struct KubeKey {
    std::string_view root;
    std::string_view path;  // such as "pods/default/a"
};

// The roots in one etcd: each P for which the key P + "namespaces/kube-system" was noted. An API
// server creates that namespace when it starts, and refuses to delete it.
class KubeRoots {
  public:
    // Clients choose the keys. Beyond these bounds, a root is not recognized.
    static constexpr std::size_t roots_max = 100'000;
    static constexpr std::size_t depth_max = 8;  // slashes in a root

    // The keys that would show a root of `key`, the outermost first.
    static std::vector<std::string> markers_for(std::string_view key);

    // Takes any keys, in any order. A root within another one does not count, because an object can
    // have such a key: the ConfigMap kube-system in a namespace that is called "namespaces".
    void note(std::string_view key);

    const std::set<std::string, std::less<>>& found() const { return found_; }
    bool has_found_root_of(std::string_view key) const { return !found_root_of(key).empty(); }
    // Where no root was found, the default one counts. The result points into `key`.
    KubeKey split(std::string_view key) const;

  private:
    std::string_view found_root_of(std::string_view key) const;

    std::set<std::string, std::less<>> found_;
};

// "/a/" for "a", "/a" and "/a/", as the API server reads its --etcd-prefix.
std::string kube_root_of_prefix(std::string_view prefix);

// The namespace that the object is in; empty: it has none.
std::string_view kube_namespace_of(KubeKey key);
// The name of the namespace that the object is; empty: it is another kind of object.
std::string_view kube_namespace_named_by(KubeKey key);
// A lease that an API server or a kubelet renews every few seconds, to show that it runs.
bool is_kube_heartbeat(KubeKey key);
std::string key_of_kube_namespace(std::string_view root, std::string_view name);
std::string key_of_kube_volume(std::string_view root, std::string_view name);

}  // namespace quorate
