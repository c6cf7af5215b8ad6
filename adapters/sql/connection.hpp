// A connection to a database with kine's table: SQLite, PostgreSQL, or MySQL and MariaDB.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/sql/dialect.hpp"

namespace quorate::sql {

// One row of an answer, valid until the next one.
class Row {
  public:
    virtual ~Row() = default;
    virtual std::int64_t number(int column) const = 0;     // NULL: 0
    virtual std::string_view bytes(int column) const = 0;  // NULL: empty
};
using See = std::function<void(const Row&)>;

// For one thread at a time.
class Connection {
  public:
    virtual ~Connection() = default;
    // Rows are read one after the other: memory does not grow with their number. Refused: the
    // message is the database's own. Unavailable: the connection is lost.
    virtual Result<void> run(const std::string& statement, const See& see) = 0;
    virtual const Dialect& dialect() const = 0;
    // The other processes or sessions that have the database open and that this user may see.
    virtual Result<std::vector<std::string>> clients() = 0;
    // Comes before the dialect's `close` and `reopen`, which release the lock. It may cancel reads
    // of kine. Does nothing in a database where these statements need not wait for readers.
    virtual Result<void> lock_for_triggers() { return {}; }

    Result<void> run(const std::string& statement) {
        return run(statement, [](const Row&) {});
    }
    // The first column of the first row; 0: there is none.
    Result<std::int64_t> number(const std::string& statement);
    // The first column of every row.
    Result<std::vector<std::string>> texts(const std::string& statement);
};

enum class Access { read, write };

// A file of SQLite, with its -wal beside it; another program may use it meanwhile.
Result<std::unique_ptr<Connection>> open_sqlite(const std::filesystem::path& file, Access access);

// Each may be empty. With any of them, the server must prove its name, unless the address says how
// TLS is used.
struct TlsFiles {
    std::filesystem::path ca;
    std::filesystem::path certificate;
    std::filesystem::path key;

    bool any() const { return !ca.empty() || !certificate.empty(); }
};

// Servers, by the address that kine is started with: postgres://USER@HOST:PORT/DATABASE?sslmode=...
// and mysql://USER@HOST:PORT/DATABASE, also mysql://USER@tcp(HOST:PORT)/DATABASE and
// mysql://USER@unix(SOCKET)/DATABASE. Refused: it holds a password, which other users of the
// machine could see. `password`: empty: PGPASSWORD or MYSQL_PWD in the environment.
Result<std::unique_ptr<Connection>> open_postgres(const std::string& address,
                                                  const std::string& password,
                                                  const TlsFiles& tls = {});
Result<std::unique_ptr<Connection>> open_mariadb(const std::string& address,
                                                 const std::string& password,
                                                 const TlsFiles& tls = {});

}  // namespace quorate::sql
