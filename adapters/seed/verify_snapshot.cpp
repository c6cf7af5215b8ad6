#include "adapters/seed/verify_snapshot.hpp"

#include <unistd.h>

#include <string>

#include "adapters/backup/tail.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/seed/private_etcd.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

constexpr Span deadline = minutes(10);  // a start on 8 GiB takes minutes on a slow disk

Result<void> same_hash(const fs::path& db, Revision at, Revision compacted, std::uint32_t hash,
                       const std::string& whose) {
    const auto log = revisions::read_log_hash(db);
    if (!log) return tl::unexpected(log.error());
    if (log->hash(at, compacted) != hash)
        return refused("does not match the data that " + whose + " holds", db);
    return {};
}

// The file against its manifest.
Result<void> compare(const fs::path& db, const backup::Manifest& snapshot) {
    const auto content = revisions::read_content(db);
    if (!content) return tl::unexpected(content.error());
    if (content->revision != snapshot.content.revision || content->keys != snapshot.content.keys ||
        content->records != snapshot.content.records)
        return refused("has " + std::to_string(content->keys) + " keys at revision " +
                           std::to_string(content->revision.value) + ", but its manifest says " +
                           std::to_string(snapshot.content.keys) + " at " +
                           std::to_string(snapshot.content.revision.value),
                       snapshot.name);
    if (!snapshot.proof) return {};
    return same_hash(db, content->revision, snapshot.proof->compacted, snapshot.proof->hash,
                     snapshot.origin.member);
}

}  // namespace

Result<revisions::Content> verify_snapshot(store::ObjectStore& store,
                                           const backup::Manifest& snapshot,
                                           const Verification& how) {
    const auto tool = restore_tool(how.etcd, how.etcd_version);
    if (!tool) return tl::unexpected(tool.error());
    const Scratch scratch(scratch_path(how.workplace, "verify"));
    if (auto made = make_directory(scratch.path()); !made) return tl::unexpected(made.error());
    const fs::path db = scratch / "snapshot.db";
    if (auto fetched = backup::fetch_snapshot(store, snapshot, db, how.private_key); !fetched)
        return tl::unexpected(fetched.error());
    if (auto same = compare(db, snapshot); !same) return tl::unexpected(same.error());
    const auto objects = store.objects();
    if (!objects) return tl::unexpected(objects.error());
    const auto point =
        backup::find_point(store, {{snapshot}, {}, {}, *objects}, {}, how.private_key);
    if (!point) return tl::unexpected(point.error());
    if (!point->note.empty()) return refused(point->note, snapshot.name);
    if (point->revision != snapshot.content.revision)
        if (auto fetched = backup::fetch_point(store, *point, db, how.private_key); !fetched)
            return tl::unexpected(fetched.error());
    auto content = revisions::read_content(db);
    if (!content) return content;

    const std::string name = "verify";
    const std::string peer_url = "http://127.0.0.1:1";  // replaced when etcd starts
    auto restored = restore_snapshot(
        *tool, {db, scratch / "restored", scratch / "restore.log", name, peer_url, name}, deadline);
    if (!restored) return tl::unexpected(restored.error());
    // Without certificates every user of the machine could read the Secrets meanwhile.
    if (auto made = pki::ensure_pki(scratch / "pki", loopback_names); !made)
        return tl::unexpected(made.error());
    auto etcd = PrivateEtcd::start({how.etcd,
                                    scratch / "restored",
                                    scratch / "etcd.log",
                                    name,
                                    scratch / "pki",
                                    {"--force-new-cluster"}},
                                   deadline);
    if (!etcd) return tl::unexpected(etcd.error());
    if (content->keys == 0) return content;
    // By name it would be refused when everything up to it is compacted, as after a restore.
    // The peer port asks for no user of etcd.
    const auto answer = (*etcd)->client().peer_hash(Revision{}, ClusterId{}, deadline);
    const auto* served = std::get_if<ContentHash>(&answer);
    if (served == nullptr || (*etcd)->client().status(deadline).revision != content->revision)
        return refused(
            "the restored etcd does not serve revision " + std::to_string(content->revision.value),
            snapshot.name);
    auto same = same_hash(db, content->revision, served->compact_revision, served->hash,
                          "the restored etcd");
    if (!same) return tl::unexpected(same.error());
    return content;
}

}  // namespace quorate::agent
