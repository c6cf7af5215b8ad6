#include "tools/quorate/migrate_in_pod.hpp"

#include <system_error>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/survey.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/migration_source.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/restore/begin_in_pod.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

// Of vCluster with its own distribution, and with that of k3s.
constexpr const char* kine_files[] = {"state.db", "server/db/state.db"};
constexpr const char* copying = "copying";
constexpr const char* completed_note = "migrated";

fs::path with_suffix(const fs::path& file, const std::string& suffix) {
    return file.string() + suffix;
}

// A database and its log keep names that belong together, so that it can still be opened.
Result<void> rename_kine(const fs::path& file) {
    for (const char* part : {"", "-wal", "-shm"}) {
        const fs::path from = with_suffix(file, part);
        if (!present(from)) continue;
        if (auto moved = move_durably(from, with_suffix(file, std::string(".migrated") + part));
            !moved)
            return moved;
    }
    return {};
}

class PodMigration {
  public:
    PodMigration(const RestorePlace& place, Notices& notices)
        : place_(place), notices_(notices), note_(place.volume.root / "migration") {}

    Result<void> run(const std::optional<DeployedEtcd>& deployed) {
        const auto step = read_file(note_);
        if (!step) return tl::unexpected(step.error());
        if (*step && **step != copying) return finish(**step);
        const std::vector<fs::path> files = kine_databases();
        if (files.empty() && !deployed) {
            if (!*step) return {};
            return refused(
                "was left by an interrupted migration, and the old store is now missing; bring the "
                "old store back, or delete this file to continue without its data",
                note_);
        }
        if (!*step) {
            const auto is_new = is_new_cluster();
            if (!is_new) return tl::unexpected(is_new.error());
            if (!*is_new) return keep(files, deployed);
        }
        if (files.empty()) return take_etcd(*deployed);
        if (files.size() > 1 || deployed)
            return refused(
                "exists alongside " + (deployed ? "a deployed etcd" : files.back().string()) +
                    ", and only one of them can be migrated; rename the outdated file to "
                    "state.db.abandoned",
                files.front());
        return take_kine(files.front());
    }

    // For a cluster that has data in etcd.
    static Result<void> keep(const std::vector<fs::path>& files,
                             const std::optional<DeployedEtcd>& deployed) {
        for (const fs::path& file : files)
            warn(file.string() +
                 ": was not migrated, because this cluster already has data in etcd. If the file "
                 "is no longer needed, rename it to state.db.abandoned");
        if (!deployed) return {};
        // A restart must not need it.
        const auto source = open(*deployed, {});
        if (!source) return {};
        const auto closed = (*source)->is_closed();
        if (!closed || *closed) return {};
        return refused(
            "was migrated but is accepting writes again, so this cluster may be out of date. To "
            "keep "
            "this cluster, remove migrateFromDeployedEtcd; to migrate again, first delete this "
            "cluster's data: docs/kubernetes/operate.md#remove",
            (*source)->name());
    }

  private:
    std::vector<fs::path> kine_databases() const {
        std::vector<fs::path> found;
        for (const char* name : kine_files)
            if (present(place_.volume.root / name)) found.push_back(place_.volume.root / name);
        return found;
    }

    Result<bool> is_new_cluster() const {
        const auto report = disk::examine(place_.volume);
        if (!report) return tl::unexpected(report.error());
        if (report->shape != DiskShape::empty || report->identity) return false;
        const auto record = await_record(*place_.store);
        return !record || !is_founded(*record);
    }

    Result<void> take_kine(const fs::path& file) {
        if (present(with_suffix(file, ".migrated")))
            return refused(
                "exists alongside state.db.migrated, which was left by an earlier migration; move "
                "state.db.migrated elsewhere",
                file);
        warn("migrating " + file.string() + " to etcd");
        const auto taken = take([&](const fs::path& to) { return revisions::read_kine(file, to); });
        if (taken) return report(*taken, file.string() + ", which is now state.db.migrated");
        if (taken.error().where != file) return tl::unexpected(taken.error());
        return refused(taken.error().what +
                           "; replace the file with a backup, or rename it to state.db.abandoned "
                           "to start without its data",
                       file);
    }

    Result<void> take_etcd(const DeployedEtcd& deployed) {
        const Scratch scratch(disk::workplace(place_.volume) / "migration");
        const auto source = open(deployed, scratch.path());
        if (!source) return tl::unexpected(source.error());
        const std::string name = (*source)->name();
        warn("migrating " + name);
        auto taken =
            take([&](const fs::path& to) { return copy_all(**source, to, deployed.give_up); },
                 deployed.give_up);
        if (taken) return report(*taken, name + ", which refuses writes from now on");
        if (auto reopened = (*source)->reopen(); !reopened)
            taken.error().what +=
                "; and " + name + " still refuses writes: " + reopened.error().what;
        return tl::unexpected(with_chart_value(taken.error(), "quorate.deployedEtcd.giveUp"));
    }

    static Result<std::unique_ptr<migration::Source>> open(const DeployedEtcd& deployed,
                                                           const fs::path& scratch) {
        std::string asked;
        for (const std::string& url : deployed.members) {
            auto client = etcd::Client::create({url, ""}, deployed.tls);
            if (!client) return tl::unexpected(client.error());
            if ((*client)->status(seconds(10)).serves)
                return migration::etcd_source(std::move(*client), "etcd at " + url,
                                              migration::EtcdInUse{{url, deployed.tls}, scratch});
            asked += (asked.empty() ? "" : ", ") + url;
        }
        return unavailable("cannot migrate the deployed etcd: none of its members is serving",
                           asked);
    }

    // Nothing that its clients wrote may be missing, so it refuses writes before the copy counts.
    static Result<void> copy_all(migration::Source& source, const fs::path& to,
                                 const Consent& consent) {
        if (auto agreed = agreed_losses(source, consent); !agreed)
            return tl::unexpected(agreed.error());
        const auto copied = source.copy(to);
        if (!copied) return tl::unexpected(copied.error());
        const auto last = source.close();
        if (!last) return tl::unexpected(last.error());
        if (auto agreed = agreed_losses(source, consent); !agreed)
            return tl::unexpected(agreed.error());
        if (*last == *copied && source.closed_at() == *copied) return {};
        const auto again = source.copy(to);
        return again ? Result<void>() : tl::unexpected(again.error());
    }

    // Until this returns, the old store is the only complete one.
    Result<migration::Survey> take(const RestoredVolume::Write& copy, const Consent& consent = {}) {
        RestoredVolume volume(place_);
        Result<migration::Survey> source = refused("was not copied", place_.volume.root);
        Result<revisions::LogHash> hash;
        const auto write = [&](const fs::path& to) -> Result<void> {
            if (auto copied = copy(to); !copied) return copied;
            source = migration::survey(to);
            if (!source) return tl::unexpected(source.error());
            hash = revisions::read_log_hash(to);
            return hash ? Result<void>() : tl::unexpected(hash.error());
        };
        const auto prepared = volume.prepare_unchanged(write, consent);
        if (!prepared) return tl::unexpected(prepared.error());
        if (auto noted = replace_file(note_, copying); !noted) return tl::unexpected(noted.error());
        if (auto put = volume.put_in_place("interrupted-migration"); !put)
            return tl::unexpected(put.error());
        if (auto equal = compare(*source, *hash); !equal) return tl::unexpected(equal.error());
        return source;
    }

    Result<void> compare(const migration::Survey& source, const revisions::LogHash& hash) const {
        const fs::path db = place_.volume.root / "etcd" / "member" / "snap" / "db";
        const auto content = revisions::read_content(db);
        if (!content) return tl::unexpected(content.error());
        const auto own = revisions::read_log_hash(db);
        if (!own) return tl::unexpected(own.error());
        const Revision at = source.content.revision;
        if (content->revision == at && content->keys == source.content.keys &&
            own->hash(at, Revision{}) == hash.hash(at, Revision{}))
            return {};
        return refused("differs from the old store after the migration", db);
    }

    Result<void> report(const migration::Survey& taken, const std::string& from) {
        for (const std::string& key : taken.too_large)
            warn(key + ": exceeds etcd's request size limit; it can be read, but not changed");
        const std::string line =
            "the migration to etcd is complete: " + render_keys(taken.content.keys) +
            " at revision " + std::to_string(taken.content.revision.value) + " from " + from;
        if (auto noted = replace_file(note_, line); !noted) return noted;
        return finish(line);
    }

    Result<void> finish(const std::string& line) {
        for (const char* name : kine_files)
            if (auto renamed = rename_kine(place_.volume.root / name); !renamed) return renamed;
        warn(line);
        notices_.report({Notice::Kind::normal, Notice::About::replica, "Migrated", line});
        return move_durably(note_, place_.volume.root / completed_note);
    }

    const RestorePlace& place_;
    Notices& notices_;
    const fs::path note_;
};

class WithMigrated final : public Conditions {
  public:
    WithMigrated(std::shared_ptr<Conditions> next, fs::path note)
        : next_(std::move(next)), note_(std::move(note)) {}

    void are(std::vector<Condition> now) override {
        // The migration runs after this object is made, and before the agent's first call.
        if (!std::exchange(is_read_, true)) line_ = read_file(note_).value_or(std::nullopt);
        if (line_) now.push_back({"Migrated", Condition::Status::yes, "Complete", *line_});
        next_->are(std::move(now));
    }

  private:
    const std::shared_ptr<Conditions> next_;
    const fs::path note_;
    bool is_read_ = false;
    std::optional<std::string> line_;
};

}  // namespace

std::shared_ptr<Conditions> with_migrated(std::shared_ptr<Conditions> conditions,
                                          const disk::Volume& volume) {
    return std::make_shared<WithMigrated>(std::move(conditions), volume.root / completed_note);
}

Result<void> migrate_in_pod(const RestorePlace& place, const std::optional<DeployedEtcd>& deployed,
                            Notices& notices) {
    return PodMigration(place, notices).run(deployed);
}

Result<void> check_migrated(const disk::Volume& volume,
                            const std::optional<DeployedEtcd>& deployed) {
    if (!deployed) return {};
    const auto report = disk::examine(volume);
    if (!report) return tl::unexpected(report.error());
    return report->shape == DiskShape::empty ? Result<void>() : PodMigration::keep({}, deployed);
}

}  // namespace quorate::cli
