// An etcd of one member on ports of 127.0.0.1 that only this process knows: to change a copy of
// some data before a cluster runs on it, or to prove that a snapshot can be restored. Other users
// of the machine cannot read through it when it has certificates.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/revisions/compact.hpp"
#include "adapters/revisions/users.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/rules/backup/authentication.hpp"

namespace quorate::agent {

class PrivateEtcd {
  public:
    struct Options {
        std::filesystem::path program;
        std::filesystem::path data;
        std::filesystem::path log;
        std::string name;
        std::optional<std::filesystem::path> pki;  // with peer.crt and client.crt; none: no TLS
        std::vector<std::string> arguments = {};   // more of etcd's
    };

    // Returns when it serves. Refused: it ended; the message has its last line. Unknown: it did not
    // serve in time.
    static Result<std::unique_ptr<PrivateEtcd>> start(const Options& options, Span deadline);
    ~PrivateEtcd();  // ends it

    etcd::Client& client();
    // Reads its output for a moment. A full pipe would stop it during a long call.
    void turn();

  private:
    struct Parts;
    explicit PrivateEtcd(std::unique_ptr<Parts> parts);

    std::unique_ptr<Parts> parts_;
};

// The program that restores snapshots for this etcd: etcdutl, or etcdctl up to 3.5, beside the
// binary or where Debian has it. Refused, with the next step, when it is missing.
Result<std::filesystem::path> restore_tool(const std::filesystem::path& etcd, Version version);

// Makes a data directory of one member from a snapshot.
struct RestoredMember {
    std::filesystem::path snapshot;
    std::filesystem::path to;  // must not exist
    std::filesystem::path log;
    std::string name;
    std::string peer_url;
    std::string token;
    AuthStep auth = AuthStep::keep;                   // any other step writes `snapshot` anew
    LogIndex reached = {};                            // by the data that this member replaces
    std::optional<revisions::Users> kept_users = {};  // they replace those of `snapshot`
};
Result<void> restore_snapshot(const std::filesystem::path& tool, const RestoredMember& member,
                              Span deadline);

// The same for a cluster that goes on after a later revision (adapters/revisions/compact.hpp), and
// after a later raft index (log_start.hpp). `member.snapshot` is written for that. The data is not
// synced yet.
Result<void> restore_compacted(const std::filesystem::path& tool, const RestoredMember& member,
                               revisions::ToCompact from, Span deadline);

// The same with all revisions of `db`, a file of revisions::SnapshotWriter with or without its
// trailer. That file becomes the member's database, so its keys are neither read nor copied.
// `ancestry`: the record for the new timeline (backup/manifest.hpp); empty: it has no parent.
Result<void> restore_by_moving(const std::filesystem::path& tool, const RestoredMember& member,
                               const std::filesystem::path& db, const std::string& ancestry,
                               Span deadline);

}  // namespace quorate::agent
