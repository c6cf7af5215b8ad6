// One replica's copy of the local backup (core/rules/backup/local_backup.hpp): a directory store
// that drops its oldest chains before a write would take more than its room.
//
//     <volume>/local-backup                  the store, which any command can read as a directory
//     <volume>/local-backup/cluster-LINEAGE  an empty folder that says whose backup this is
//     <volume>/local-backup/former           the backup of an earlier cluster on this volume
//     <volume>/local-backup.work             copies of the database, while a snapshot is taken
//
// The agent and the backup program each have a LocalStore of the same directory. Any thread may use
// one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/object_store/object_store.hpp"
#include "core/rules/backup/local_backup.hpp"

namespace quorate::backup {

inline constexpr const char* local_backup_folder = "local-backup";
inline constexpr const char* local_backup_in_pods = "container:///data/local-backup";

// Whether a store is the local backup of a replica. Only agents can write there, so it is trusted
// as etcd's own files are, and has no signatures.
bool is_local_backup(const std::string& place);

class LocalStore final : public store::ObjectStore {
  public:
    LocalStore(const std::filesystem::path& volume, Bytes quota);

    const std::filesystem::path& directory() const { return directory_; }
    std::filesystem::path workplace() const { return directory_.string() + ".work"; }

    // Creates the directory, and sets aside what another cluster has left in it. Unavailable: the
    // volume has no data of etcd, so it may have been deleted or unmounted.
    Result<void> open_for(const Lineage& lineage);
    bool is_of(const Lineage& lineage) const;

    // The chain that is dropped last.
    void prefer(const std::string& snapshot);
    // Drops what no longer fits.
    Result<LocalDisk> trim();
    Result<LocalDisk> disk();

    std::vector<LocalChain> chains();
    std::optional<LocalChain> chain(const std::string& snapshot);
    bool has(const std::string& name);
    // In an order in which they can be written. With `after`, only the pieces that follow that one;
    // nullopt: the chain has no such piece.
    std::optional<std::vector<store::Object>> objects_of(const std::string& snapshot,
                                                         const std::string& after = {});
    Result<std::string> read_part(const std::string& name, std::uint64_t offset, std::size_t size);

    Result<std::vector<store::Object>> objects() override;
    Result<void> read(const std::string& name, const store::Sink& to) override;
    // The upload fails with FailureCause::full_disk if the object does not fit.
    Result<std::unique_ptr<store::Upload>> create(const std::string& name) override;
    Result<void> remove(const std::string& name) override;

  private:
    class BoundedUpload;
    struct Chain {
        LocalChain summary;
        std::map<std::string, std::uint64_t> of_snapshot;
        std::map<std::pair<Revision, std::string>, std::uint64_t> pieces;  // by their last revision
    };

    // `written`: how much of these `bytes` is on the disk already.
    Result<void> make_room(const std::string& snapshot, std::uint64_t bytes, std::uint64_t written);

    // These need the mutex.
    void refresh();
    void scan();
    void note(const std::string& name);
    std::vector<LocalChain> summaries() const;
    Result<LocalDisk> measure() const;
    Result<void> drop_beyond(Bytes room, const std::string& current);

    const std::filesystem::path volume_;
    const std::filesystem::path directory_;
    const Bytes quota_;

    std::mutex mutex_;
    // Listing the directory at each change would take a busy cluster a few percent of a core.
    FileDescriptor changes_;  // of inotify
    std::optional<Instant> scanned_at_;
    std::map<std::string, Chain> chains_;
    Bytes former_;
    std::string preferred_;
};

}  // namespace quorate::backup
