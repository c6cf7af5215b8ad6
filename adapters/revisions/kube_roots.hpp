// Finds the roots of Kubernetes (core/rules/backup/kube_keys.hpp) in a database or in a member.
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "core/rules/backup/kube_keys.hpp"

namespace quorate::revisions {

// Also those that only its history has. Refused: the file is damaged.
Result<KubeRoots> read_kube_roots(const std::filesystem::path& db);

// `known` and the roots of these keys, as far as the member shows them within `during`. etcd cannot
// search for the end of a key, so a member cannot be asked for all roots.
KubeRoots look_up_kube_roots(etcd::Client& member, const std::vector<std::string_view>& keys,
                             Span during, KubeRoots known = {});

}  // namespace quorate::revisions
