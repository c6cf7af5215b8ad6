#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapters/base/lock_holders.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::sql {
namespace {

namespace fs = std::filesystem;

constexpr int busy_ms = 30'000;  // as kine waits

// One trigger for each kind of change. The database keeps them, so they also hold for a kine that
// runs or is started again.
const Dialect& sqlite_dialect() {
    static const Dialect dialect = [] {
        Dialect one;
        one.begin = "BEGIN";
        one.newest_id =
            "SELECT max((SELECT coalesce(max(seq), 0) FROM sqlite_sequence WHERE name = 'kine'), "
            "(SELECT coalesce(max(id), 0) FROM kine))";
        one.close.emplace_back("BEGIN IMMEDIATE");
        for (const std::string change : {"insert", "update", "delete"}) {
            const std::string trigger = "quorate_closed_to_" + change;
            one.close.push_back("CREATE TRIGGER IF NOT EXISTS " + trigger + " BEFORE " + change +
                                " ON kine BEGIN SELECT RAISE(ABORT, '" + closed_message +
                                "'); END");
            one.reopen.push_back("DROP TRIGGER IF EXISTS " + trigger);
        }
        one.close.emplace_back("COMMIT");
        one.is_closed =
            "SELECT count(*) FROM sqlite_master WHERE type = 'trigger' AND name LIKE "
            "'quorate_closed_to_%'";
        return one;
    }();
    return dialect;
}

// For a URI.
std::string escaped(const fs::path& path) {
    std::string text;
    for (const char c : path.string())
        text += c == '%' ? "%25" : c == '?' ? "%3f" : c == '#' ? "%23" : std::string(1, c);
    return text;
}

class SqliteRow final : public Row {
  public:
    explicit SqliteRow(sqlite3_stmt* row) : row_(row) {}
    std::int64_t number(int column) const override { return sqlite3_column_int64(row_, column); }
    std::string_view bytes(int column) const override {
        const auto* data = static_cast<const char*>(sqlite3_column_blob(row_, column));
        return {data, static_cast<std::size_t>(sqlite3_column_bytes(row_, column))};
    }

  private:
    sqlite3_stmt* row_;
};

class Sqlite final : public Connection {
  public:
    explicit Sqlite(fs::path file) : file_(std::move(file)) {}

    // SQLite wants to write a file beside the database, unless nothing can change it.
    Result<void> open(Access access) {
        const bool is_fixed =
            access == Access::read && ::access(file_.parent_path().c_str(), W_OK) != 0;
        std::error_code error;
        const fs::path log = file_.string() + "-wal";
        if (is_fixed && fs::exists(log, error) && fs::file_size(log, error) > 0)
            return refused("its newest rows are in " + log.filename().string() +
                               ", which cannot be read in a read-only directory; copy both files "
                               "to a writable directory",
                           file_);
        sqlite3* opened = nullptr;
        const int mode = access == Access::read ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE;
        const std::string fixed = "file:" + escaped(file_) + "?immutable=1";
        const int code =
            is_fixed ? sqlite3_open_v2(fixed.c_str(), &opened,
                                       SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr)
                     : sqlite3_open_v2(file_.c_str(), &opened, mode | SQLITE_OPEN_NOMUTEX, nullptr);
        database_.reset(opened);
        if (code != SQLITE_OK) return failure();
        sqlite3_busy_timeout(opened, busy_ms);
        // The file may be anyone's, and a view or a virtual table could give rows without end.
        sqlite3_db_config(opened, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
        sqlite3_db_config(opened, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, nullptr);
        sqlite3_db_config(opened, SQLITE_DBCONFIG_ENABLE_VIEW, 0, nullptr);
        sqlite3_drop_modules(opened, nullptr);
        opened_ = inode();
        return {};
    }

    using Connection::run;
    Result<void> run(const std::string& statement, const See& see) override {
        // It would still be read, while others use the new one.
        if (inode() != opened_)
            return refused("was replaced by another file while it was open", file_);
        sqlite3_stmt* prepared = nullptr;
        if (sqlite3_prepare_v2(database_.get(), statement.c_str(), -1, &prepared, nullptr) !=
            SQLITE_OK)
            return failure();
        const std::unique_ptr<sqlite3_stmt, Close> owner(prepared);
        int code = sqlite3_step(prepared);
        for (; code == SQLITE_ROW; code = sqlite3_step(prepared))
            see(SqliteRow(prepared));
        return code == SQLITE_DONE ? Result<void>() : failure();
    }
    const Dialect& dialect() const override { return sqlite_dialect(); }
    // In WAL mode, which kine uses, every connection holds a shared lock on the file.
    Result<std::vector<std::string>> clients() override { return lock_holders_of_file(file_); }

  private:
    struct Close {
        void operator()(sqlite3* database) const { sqlite3_close(database); }
        void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
    };

    // 0: there is no such file.
    ino_t inode() const {
        struct stat now {};
        return ::stat(file_.c_str(), &now) == 0 ? now.st_ino : 0;
    }

    std::unexpected<Failure> failure() const {
        return refused(sqlite3_errmsg(database_.get()), file_);
    }

    fs::path file_;
    std::unique_ptr<sqlite3, Close> database_;
    ino_t opened_ = 0;
};

}  // namespace

Result<std::unique_ptr<Connection>> open_sqlite(const fs::path& file, Access access) {
    auto database = std::make_unique<Sqlite>(file);
    QUORATE_TRY(database->open(access));
    return database;
}

}  // namespace quorate::sql
