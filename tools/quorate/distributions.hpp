// The distributions of Kubernetes that run an etcd of their own, at their default paths.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/member.hpp"

namespace quorate::cli {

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

// For a verb that names no etcd, where `dir` is the default and holds no cluster: sets what
// --endpoint and --cert-dir would for the etcd of this machine's distribution, and changes the user
// as they would. `paths`: the other directories that the command names.
Result<void> default_to_distribution(const std::string& dir, std::string& endpoint,
                                     backup::EtcdAccess& access,
                                     std::vector<std::string> paths = {});

}  // namespace quorate::cli
