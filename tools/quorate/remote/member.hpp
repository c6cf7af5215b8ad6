// A member of a cluster to read from.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/result.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/etcd/v2_keys.hpp"
#include "adapters/places/machine/layout.hpp"
#include "adapters/status/merge.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::cli {

struct ServingMember {
    revisions::Origin origin;
    std::shared_ptr<etcd::Client> client;       // null: it does not run
    std::filesystem::path snapshot = {};        // then a plain one of it
    std::filesystem::path signing_key = {};     // the file of the cluster's key; it may be missing
    std::optional<etcd::ClientPort> port = {};  // nullopt: no one else uses it
};

// HOST:DIRECTORY, as the backups of the cluster in this directory name it.
std::string cluster_name(const machine::Layout& layout);

// Whose the backups of this member are.
BackupOwner backup_owner(const ServingMember& member);
// The same by the files of a directory where no member serves; without a lineage if it is new.
BackupOwner former_owner(const machine::Layout& layout);

// For what is backed up from this member. `recipients`: the values of --encrypt-to, which may be
// the word "none". Refused: the signing key is damaged.
Result<revisions::Protection> protection_of(const ServingMember& member,
                                            std::vector<std::string> recipients);

// `status`: of the cluster; it is fetched again for up to 10 s if a stalled disk is all that keeps
// a member from being ready. Refused: no member serves.
// The first one that is ready.
Result<ServingMember> serving_member(const machine::Layout& layout,
                                     const agent::ClusterStatus& status);
// The leader, for one that writes much; a follower while there is none.
Result<ServingMember> leading_member(const machine::Layout& layout,
                                     const agent::ClusterStatus& status);

// Any etcd by its address, such as the client service of a release in Kubernetes. `keys`: a
// directory with ca.crt and either client.crt and client.key, or ca.key, which then signs such a
// pair for `scratch`; empty for http. Unavailable: it does not answer.
Result<ServingMember> member_at(const std::string& url, const std::filesystem::path& keys,
                                const std::filesystem::path& scratch);

// The data directory of an etcd that does not run, or a replica's volume, with all of its log: it
// is copied to `scratch`, and an etcd of one member runs there as long as the client exists.
// If that asks for a user, only the snapshot is returned. `etcd`: the program; empty: the one in
// PATH. Refused: there is no data, an etcd uses it, or one of losses_of_files() lacks consent.
Result<ServingMember> member_of_files(const std::filesystem::path& data, const std::string& etcd,
                                      const std::filesystem::path& scratch,
                                      const Consent& consent = {});

// The same for a copy that is in `scratch`/data already. Its origin is not known.
Result<ServingMember> member_of_copy(const std::string& etcd, const std::filesystem::path& scratch);

// What no snapshot of this data directory has.
Result<std::vector<Loss>> losses_of_files(const std::filesystem::path& data);

}  // namespace quorate::cli
