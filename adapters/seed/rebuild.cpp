#include "adapters/seed/rebuild.hpp"

#include <optional>
#include <string>
#include <system_error>
#include <variant>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/disk/wal_commit.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/seed/log_start.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "core/rules/backup/choice.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

class Rebuilding {
  public:
    Rebuilding(const AgentConfig& config, const RebuildEtcd& command, Span deadline)
        : config_(config), command_(command), deadline_(deadline), volume_{config.paths.volume} {}

    Result<void> run() {
        if (fs::exists(data() / mark())) return stamp();
        if (!fs::exists(restored() / "member" / mark()))
            if (auto made = prepare(); !made) return made;
        return swap();
    }

  private:
    // The mark lies in the folder that is moved as a whole, so that it comes and goes with the
    // data.
    std::string mark() const { return "quorate-epoch-" + std::to_string(command_.epoch.value); }
    fs::path data() const { return volume_.root / "etcd" / "member"; }
    fs::path work() const {
        return disk::workplace(volume_) / ("rebuild-" + std::to_string(command_.epoch.value));
    }
    fs::path restored() const { return work() / "restored"; }

    Result<void> prepare() {
        std::error_code error;
        fs::remove_all(work(), error);
        fs::create_directories(work() / "copy", error);
        if (!error)
            fs::copy(data(), work() / "copy" / "member", fs::copy_options::recursive, error);
        if (error) return failed("copy the volume", error.value(), work());
        if (auto kept = disk::commit_whole_log(work() / "copy" / "member" / "wal"); !kept)
            return kept;
        if (auto saved = snapshot_of_forced(); !saved) return saved;
        if (auto done = restore(); !done) return done;
        return replace_file(restored() / "member" / mark(), "");
    }

    Result<void> snapshot_of_forced() {
        auto forced = PrivateEtcd::start(
            {config_.etcd,
             work() / "copy",
             config_.paths.rebuild_log,
             command_.name,
             config_.tls || config_.adopted ? std::optional(config_.paths.pki) : std::nullopt,
             // It is the only voter, but would wait for a leader as long as one of many.
             {"--force-new-cluster", "--heartbeat-interval=10", "--election-timeout=100"}},
            deadline_);
        if (!forced) return std::unexpected(forced.error());
        former_timeline_ = (*forced)->client().status(deadline_).cluster_id;
        const fs::path snapshot = work() / "snapshot.db";
        const auto saved = (*forced)->client().snapshot(snapshot, deadline_);
        const auto* refused = std::get_if<Refused>(&saved);
        if (refused != nullptr && etcd::is_about_users(*refused)) {
            // Its file has the same once it has ended.
            forced->reset();
            std::error_code error;
            fs::copy_file(work() / "copy" / "member" / "snap" / "db", snapshot,
                          fs::copy_options::overwrite_existing, error);
            if (error) return failed("copy the database", error.value(), snapshot);
        } else if (!std::holds_alternative<Bytes>(saved)) {
            return unknown("the snapshot could not be saved", snapshot);
        }
        return {};
    }

    // The new timeline begins where the survivor's data ends.
    Result<std::string> ancestry() const {
        const auto known = disk::read_identity(volume_);
        if (!known) return std::unexpected(known.error());
        if (!*known) return refused("the volume has no identity file", volume_.root);
        const auto content = revisions::read_content(work() / "snapshot.db");
        if (!content) return std::unexpected(content.error());
        const BackupOwner parent{(*known)->lineage, (*known)->epoch, former_timeline_};
        return backup::ancestry_record(
            parent.lineage, command_.epoch,
            with_parent({parent, content->revision, content->revision},
                        backup::ancestry_in(content->ancestry, parent.lineage, parent.epoch)));
    }

    // The snapshot with its history, so that a watch continues from any revision that etcd had.
    Result<fs::path> with_all_revisions() const {
        const fs::path copy = work() / "all-revisions.db";
        revisions::SnapshotWriter writer(copy);
        QUORATE_TRY(disk::walk_db(work() / "snapshot.db", [&](const disk::DbRecord& record) {
            if (record.bucket == "key")
                writer.add(record.key, record.value);
            else
                writer.keep(record);
        }));
        QUORATE_TRY(writer.finish_database());
        return copy;
    }

    Result<void> restore() {
        const auto record = ancestry();
        if (!record) return std::unexpected(record.error());
        auto tool = restore_tool(config_.etcd, config_.etcd_version);
        if (!tool) return std::unexpected(tool.error());
        const RestoredMember member{work() / "without-keys.db",
                                    restored(),
                                    config_.paths.rebuild_log,
                                    command_.name,
                                    command_.peer_url,
                                    command_.token,
                                    AuthStep::keep,
                                    index_reached_on(volume_)};
        if (command_.bump == LogIndex{})
            return restore_by_moving(*tool, member, QUORATE_TRY(with_all_revisions()), *record,
                                     deadline_);
        // A watch that continues from a former revision fails visibly (S8).
        return restore_compacted(*tool, member,
                                 {work() / "snapshot.db",
                                  Revision{},
                                  static_cast<std::int64_t>(command_.bump.value),
                                  {},
                                  *record},
                                 deadline_);
    }

    Result<void> swap() {
        if (auto aside = disk::set_aside(volume_, {"replaced-by-rebuild", clock::wall()}); !aside)
            return std::unexpected(aside.error());
        if (auto moved = disk::move_in(volume_, restored()); !moved) return moved;
        std::error_code ignored;
        fs::remove_all(work(), ignored);
        return stamp();
    }

    // The volume keeps its nonce and moves to the new epoch, where its log begins anew.
    Result<void> stamp() {
        const auto known = disk::read_identity(volume_);
        if (!known) return std::unexpected(known.error());
        if (!*known) return refused("the volume has no identity file", volume_.root);
        VolumeIdentity identity = **known;
        identity.epoch = command_.epoch;
        identity.data_seen = true;
        identity.high_water = LogPosition{};
        return disk::stamp(volume_, identity);
    }

    const AgentConfig& config_;
    const RebuildEtcd& command_;
    Span deadline_;
    disk::Volume volume_;
    ClusterId former_timeline_;
};

}  // namespace

Result<void> rebuild_etcd(const AgentConfig& config, const RebuildEtcd& command, Span deadline) {
    return Rebuilding(config, command, deadline).run();
}

}  // namespace quorate::agent
