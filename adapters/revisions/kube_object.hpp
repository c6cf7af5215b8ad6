// What Quorate reads of a Kubernetes object as the API server stores it in etcd: protobuf in an
// envelope that begins with "k8s\0", or JSON for custom resources. Values are never changed.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/instant.hpp"
#include "core/rules/backup/partial_restore.hpp"

namespace quorate::revisions {

// The name under which a table counts this key. With one control plane it is the resource: "pods"
// for /registry/pods/default/a, "widgets.example.com" for /registry/example.com/widgets/a. With
// several it is the root. nullopt: the key is not of Kubernetes.
std::optional<std::string> kube_row_of(std::string_view key, const KubeRoots& roots);

// nullopt: the value is no Kubernetes object, is malformed, or is opaque.
std::optional<KubeObject> read_kube_object(std::string_view value);

// An entry of an object's managedFields: a client that has set some of its fields, and when.
struct KubeManager {
    std::string name;
    Instant at;  // to a second; 0: not known
    bool operator==(const KubeManager&) const = default;
};
using KubeManagers = std::vector<KubeManager>;
KubeManagers read_kube_managers(std::string_view value);

// By its key or by its kind, so also under any --etcd-prefix and in any encoding.
bool is_kube_secret(std::string_view key, std::string_view value);

// Whether the API server has encrypted the value at rest, or stored it as CBOR.
bool is_opaque_kube_value(std::string_view value);

}  // namespace quorate::revisions
