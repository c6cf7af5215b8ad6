// A member of etcd that a snapshot or a backup is read from.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "adapters/backup/snapshot.hpp"
#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/etcd/v2_keys.hpp"

namespace quorate::backup {

struct ServingMember {
    Origin origin;
    std::shared_ptr<etcd::Client> client;       // null: it does not run
    std::filesystem::path snapshot = {};        // then a plain one of it
    std::filesystem::path signing_key = {};     // the file of the cluster's key; it may be missing
    std::optional<etcd::ClientPort> port = {};  // nullopt: no one else uses it
    std::filesystem::path data = {};            // its --data-dir; empty: it is on another machine
};

// Whose the backups of this member are.
BackupOwner backup_owner(const ServingMember& member);

// For what is backed up from this member. `recipients`: the values of --encrypt-to, which may be
// the word "none". Refused: the signing key is damaged.
Result<Protection> protection_of(const ServingMember& member, std::vector<std::string> recipients);

// How to get into an etcd that is named by its address.
struct EtcdAccess {
    // A directory with ca.crt and either client.crt and client.key, or ca.key, which then signs
    // such a pair. With ca.crt alone, the client shows no certificate. Empty for http.
    std::string keys;
    std::string user = {};  // empty: the certificate names the user
    std::string password_file = {};
};

// Any etcd by its address, such as the client service of a release in Kubernetes. `scratch`: for a
// certificate that ca.key signs. Unavailable: it does not answer. Refused: also when its
// authentication does not let this client read.
Result<ServingMember> member_at(const std::string& url, const EtcdAccess& access,
                                const std::filesystem::path& scratch);
Result<ServingMember> member_at(const std::string& url, const std::optional<etcd::Tls>& tls,
                                const std::optional<etcd::Login>& login);

}  // namespace quorate::backup
