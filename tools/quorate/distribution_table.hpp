// The distributions of Kubernetes that run an etcd of their own, at their default paths.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"

namespace quorate::cli {

inline constexpr const char* endpoint_of_distributions = "https://127.0.0.1:2379";

struct Distribution {
    std::string name;
    std::string sign;            // exists while it has an etcd on this machine
    std::string keys;            // as --cert-dir takes it
    std::string data_dir;        // if it is laid out as that of k3s; otherwise empty
    std::string way_to_quorate;  // completes "for which ..."
};

const std::vector<Distribution>& distributions();

// nullopt: none has an etcd here. Fails if several do, or if this user may not look.
Result<std::optional<Distribution>> distribution_with_etcd();

}  // namespace quorate::cli
