// What Quorate reads of a Kubernetes object as the API server stores it in etcd: protobuf in an
// envelope that begins with "k8s\0", or JSON for custom resources. Values are never changed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/rules/backup/partial_restore.hpp"

namespace quorate::revisions {

// The name under which a table counts this key. With one control plane it is the resource: "pods"
// for /registry/pods/default/a, "widgets.example.com" for /registry/example.com/widgets/a. With
// several it is the root. nullopt: the key is not of Kubernetes.
std::optional<std::string> kube_row_of(std::string_view key, const KubeRoots& roots);

// nullopt: the value is no Kubernetes object, is malformed, or is opaque.
std::optional<KubeObject> read_kube_object(std::string_view value);

// Whether the API server has encrypted the value at rest, or stored it as CBOR.
bool is_opaque_kube_value(std::string_view value);

}  // namespace quorate::revisions
