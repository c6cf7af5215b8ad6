#include "adapters/migration/former_store.hpp"

#include <unistd.h>

#include <cerrno>

#include "adapters/base/files.hpp"
#include "adapters/migration/open_source.hpp"
#include "adapters/migration/stopped_etcd.hpp"
#include "adapters/revisions/import/kine.hpp"

namespace quorate::migration {
namespace {

namespace fs = std::filesystem;
using revisions::kine_database_is_present;

// Nothing can be created in /proc.
constexpr const char* link_to_nowhere = "/proc/quorate-has-replaced-this-etcd";

bool has_member(const fs::path& etcd) { return present(etcd / "member" / "."); }

bool leads_nowhere(const fs::path& link) {
    std::error_code no_link;
    return fs::read_symlink(link, no_link) == link_to_nowhere;
}

Result<void> unblock_kine(const fs::path& file) {
    return kine_database_is_present(file) ? Result<void>() : remove_tree(file);
}

}  // namespace

fs::path FormerStore::database_of(const std::string& place) {
    MigrationSource source;
    source.place = place;
    std::error_code error;  // the first use names the cause
    return fs::absolute(place.starts_with("sqlite:") ? files_of(source).store
                                                     : fs::path(place) / "server/db/state.db",
                        error);
}

FormerStore::FormerStore(const std::string& place) : database_(without_links(database_of(place))) {}

// Only k3s has `name` there. The way back to SQLite leaves the link.
bool FormerStore::is_etcd() const {
    if (has_member(etcd_)) return present(etcd_ / "name");
    return leads_nowhere(etcd_ / "member") && has_member(kept_etcd_) &&
           !kine_database_is_present(database_);
}

FormerStoreState FormerStore::state() const {
    if (is_etcd() ? has_member(etcd_) : kine_database_is_present(database_))
        return FormerStoreState::open;
    if (!is_etcd() && !(present(database_) && kine_database_is_present(kept_database_)))
        return FormerStoreState::absent;
    return present(mark_) ? FormerStoreState::replaced : FormerStoreState::closed;
}

fs::path FormerStore::data() const {
    if (state() <= FormerStoreState::open) return is_etcd() ? etcd_ : database_;
    return is_etcd() ? kept_etcd_ : kept_database_;
}

Result<void> FormerStore::close() const {
    if (state() != FormerStoreState::open) return {};
    return is_etcd() ? close_etcd() : close_database();
}

// What an earlier migration has kept gets a number, also one of k3s itself. A log goes first, so
// that it is never beside another database.
Result<void> FormerStore::retire_earlier_attempt() const {
    QUORATE_TRY(unblock_kine(kept_database_));
    if (leads_nowhere(kept_etcd_ / "member")) QUORATE_TRY(remove_tree(kept_etcd_ / "member"));
    ::rmdir(kept_etcd_.c_str());
    for (const std::string kept : {kept_database_, kept_etcd_}) {
        std::string free = kept + ".1";
        for (int number = 2; present(free); ++number)
            free = kept + "." + std::to_string(number);
        for (const char* part : {"-wal", "-shm", ""})
            if (present(kept + part)) QUORATE_TRY(move_durably(kept + part, free + part));
    }
    return remove_tree(mark_);
}

Result<void> FormerStore::close_database() const {
    const auto database = QUORATE_TRY(sql::open_sqlite(database_, sql::Access::write));
    QUORATE_TRY(database->number(database->dialect().newest_id));
    if (QUORATE_TRY(database->number(database->dialect().is_closed)) != 0)
        return refused(
            "was migrated before, so it lacks later writes; to use it all the same, run quorate "
            "migrate abort sqlite:" +
                database_.string(),
            database_);
    // This moves the log into the file, so that one exchange moves all rows, and fails if another
    // connection is open. kine turns its log on again at each start.
    QUORATE_TRY(database->run("PRAGMA journal_mode = DELETE"));
    QUORATE_TRY(database->run("BEGIN EXCLUSIVE"));
    if (present(database_.string() + "-wal"))
        return refused("was just opened by another program; stop that first", database_);
    QUORATE_TRY(retire_earlier_attempt());
    QUORATE_TRY(revisions::block_kine(kept_database_));
    return exchange_durably(database_, kept_database_);
}

Result<void> FormerStore::close_etcd() const {
    // Without its etcd and without flags, k3s would take SQLite.
    if (kine_database_is_present(database_))
        return refused(
            "is unused beside the etcd of k3s, and would be used without it; move it away, and "
            "repeat the command",
            database_);
    QUORATE_TRY(retire_earlier_attempt());
    QUORATE_TRY(revisions::block_kine(database_));
    QUORATE_TRY(make_directory(kept_etcd_));
    if (::symlink(link_to_nowhere, (kept_etcd_ / "member").c_str()) != 0)
        return failed("create a symlink", errno, kept_etcd_ / "member");
    return exchange_durably(etcd_ / "member", kept_etcd_ / "member");
}

Result<void> FormerStore::copy(const fs::path& to, const fs::path& etcd) const {
    if (!is_etcd()) return revisions::read_kine(kept_database_, to);
    const auto source = QUORATE_TRY(stopped_etcd(kept_etcd_, etcd, to.parent_path()));
    QUORATE_TRY(source->copy(to));
    return {};
}

Result<void> FormerStore::mark_as_replaced() const {
    return replace_file(
        mark_, "A cluster of Quorate has replaced this store, and may have later writes.\n");
}

Result<void> FormerStore::reopen() const {
    if (state() <= FormerStoreState::open) return {};
    QUORATE_TRY(is_etcd() ? exchange_durably(etcd_ / "member", kept_etcd_ / "member")
                          : exchange_durably(database_, kept_database_));
    QUORATE_TRY(unblock_kine(database_));
    return retire_earlier_attempt();
}

}  // namespace quorate::migration
