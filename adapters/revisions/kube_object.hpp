// What Quorate reads of a Kubernetes object as the API server stores it in etcd: protobuf in an
// envelope that begins with "k8s\0", or JSON for custom resources. Values are never changed.
#pragma once

#include <optional>
#include <string_view>

#include "core/rules/backup/partial_restore.hpp"

namespace quorate::revisions {

// nullopt: the value is no Kubernetes object, is malformed, or is opaque.
std::optional<KubeObject> read_kube_object(std::string_view value);

// Whether the API server has encrypted the value at rest, or stored it as CBOR.
bool is_opaque_kube_value(std::string_view value);

}  // namespace quorate::revisions
