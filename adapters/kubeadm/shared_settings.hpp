// What the servers of a cluster share that was adopted from kubeadm.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/config/owners_etcd.hpp"

namespace quorate::kubeadm {

// All that a node needs for a member, as the node that has last invited one has it.
struct MemberTemplate {
    std::string ca;      // PEM, of etcd
    std::string ca_key;  // PEM
    std::string manifest;
    std::vector<std::string> arguments;  // of etcd in its unit
    bool operator==(const MemberTemplate&) const = default;
};

struct SharedSettings {
    // ClusterConfiguration::etcd before the adoption; absent: etcd was external already.
    std::optional<std::string> local_etcd;
    std::optional<MemberTemplate> member = {};
    bool operator==(const SharedSettings&) const = default;
};

std::filesystem::path settings_file(const machine::Layout& layout);
std::string settings_text(const SharedSettings& settings);
Result<SharedSettings> parse_settings(const std::string& text, const std::filesystem::path& file);
// nullopt: the cluster is not kubeadm's.
Result<std::optional<SharedSettings>> read_settings(const machine::Layout& layout);

// Of this node. Refused: it lacks the key of etcd's CA.
Result<MemberTemplate> own_template(const agent::OwnersEtcd& etcd);
// With the name and the address of another node.
Result<MemberTemplate> template_for(const ReplicaAddress& member, MemberTemplate from);

}  // namespace quorate::kubeadm
