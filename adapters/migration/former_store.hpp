// The files of a stopped store that a new cluster replaces (core/rules/former_store.hpp). Closed:
//
//     state.db                a small file that is no database, so kine cannot start empty
//     etcd/member             a link that leads nowhere, if the store is the etcd of k3s
//     state.db.migrated       the data, or
//     etcd/migrated/member    the data; etcd/ may be a disk of its own
//     state.db.replaced       the mark
//
// k3s takes its own etcd, whatever its flags say, unless etcd/member/wal "does not exist", and
// below a file that is another error [k3s pkg/etcd/etcd.go IsInitialized]. With the link it follows
// its flags, and with the old ones its etcd cannot create the directory.
//
// One atomic exchange of two names closes or opens the store, and each call may be repeated.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"
#include "core/rules/former_store.hpp"

namespace quorate::migration {

class FormerStore {
  public:
    // `place`: sqlite://PATH, or the data directory of k3s or RKE2.
    explicit FormerStore(const std::string& place);
    // Its links are not followed, and it need not exist.
    static std::filesystem::path database_of(const std::string& place);

    std::filesystem::path folder() const { return database_.parent_path(); }
    bool is_etcd() const;
    FormerStoreState state() const;
    // The database, or the directory with `member`, where it is now.
    std::filesystem::path data() const;

    // Refused: it is in use, is not the only store here, or a migration has closed it before.
    Result<void> close() const;
    // Of the closed store, with every revision. `etcd`: the program that replays a log.
    Result<void> copy(const std::filesystem::path& to, const std::filesystem::path& etcd) const;
    Result<void> mark_as_replaced() const;
    Result<void> reopen() const;

  private:
    Result<void> close_database() const;
    Result<void> close_etcd() const;
    Result<void> retire_earlier_attempt() const;

    std::filesystem::path database_;
    std::filesystem::path etcd_ = folder() / "etcd";
    std::filesystem::path kept_database_ = database_.string() + ".migrated";
    std::filesystem::path kept_etcd_ = etcd_ / "migrated";
    std::filesystem::path mark_ = database_.string() + ".replaced";
};

}  // namespace quorate::migration
