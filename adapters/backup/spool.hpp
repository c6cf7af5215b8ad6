// A continuous backup's changes on their way to the store: the pieces that it gets (tail.hpp), as
// files on a disk of this machine. There they wait while the store is away, also over a restart.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapters/backup/tail_writer.hpp"
#include "adapters/base/result.hpp"
#include "adapters/object_store/object_store.hpp"

namespace quorate::backup {

struct SpoolLimits {
    std::uint64_t size = 1 << 30;  // of the files, in bytes
    std::uint64_t left = 1 << 30;  // on the disk, which etcd may use as well
};

// One thread may send while another one writes. Only one process may use a directory.
class Spool {
  public:
    explicit Spool(const std::filesystem::path& directory, const SpoolLimits& limits = {})
        : pieces_(directory / "pieces"),
          set_aside_(directory / "other-history"),
          position_(directory / "position.json"),
          limits_(limits) {}

    // Deletes what a program that was killed has left half-written. Not while one writes.
    void tidy() const;

    // To write pieces to. Unavailable: a limit is reached.
    Result<std::unique_ptr<store::ObjectStore>> open() const;
    std::uint64_t size() const;    // on the disk, in bytes
    std::uint64_t unsent() const;  // the bytes of the files that send() would look at
    std::filesystem::path directory() const { return position_.parent_path(); }

    struct Sent {
        std::uint64_t size = 0;       // in bytes
        bool lacks_snapshot = false;  // the one that was named is not in the store
        bool has_hole = false;        // a file with changes after that snapshot could not be read
        bool contradicts = false;     // changes after that snapshot were set aside
        Revision differs_at = {};  // the first revision at which they were seen to differ, or zero
        // What stays here, and why. Files that cannot be read are renamed to NAME.damaged.
        std::vector<Failure> left;
    };
    // Copies to the store all pieces whose snapshot it has, the oldest first, and deletes them
    // here. The others wait for two weeks. `snapshot`: is looked for in any case; empty: none.
    //
    // If the cluster has gone back, the store has other changes for the same revisions, and a
    // restore would mix two histories. Such a piece, and all later ones of its snapshot, move to
    // the directory `other-history`. Where a piece is encrypted or cannot be read, a shared
    // revision is enough for that. The comparison costs a listing; for `snapshot` it needs
    // `compares`.
    Result<Sent> send(store::ObjectStore& to, const std::string& snapshot,
                      bool compares = false) const;
    // The same while another replica runs the backup. Changes that may_send_left_queue() holds back
    // stay here, and are named in `left`.
    Result<Sent> send_beside_writer(store::ObjectStore& to) const;

    // `store` as it would read after send(). Changes neither side, so it also works for a store
    // that is read-only, or only a copy of the one that these pieces wait for.
    std::unique_ptr<store::ObjectStore> laid_over(std::unique_ptr<store::ObjectStore> store) const;

    // Where the next program goes on; nullopt: unknown.
    void note(const Position& position) const;
    std::optional<Position> noted() const;
    // The same, unless it is of another store, and so says nothing of what this one has.
    std::optional<Position> noted_for(const std::string& store) const;

  private:
    // `held`: the snapshots whose changes are left alone.
    Result<Sent> send_all_but(const std::set<std::string>& held, store::ObjectStore& to,
                              const std::string& snapshot, bool compares) const;

    std::filesystem::path pieces_;
    std::filesystem::path set_aside_;
    std::filesystem::path position_;
    SpoolLimits limits_;
};

}  // namespace quorate::backup
