// Also for MySQL, which understands the same statements.
#include <mysql.h>

#include <charconv>
#include <cstdlib>
#include <regex>

#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::sql {
namespace {

const Dialect& mariadb_dialect() {
    static const Dialect dialect = [] {
        Dialect one;
        one.newest_id =
            "SELECT greatest(coalesce((SELECT auto_increment - 1 FROM information_schema.tables "
            "WHERE table_schema = database() AND table_name = 'kine'), 0), "
            "(SELECT coalesce(max(id), 0) FROM kine))";
        // Waits for the transactions that have written to it.
        one.await_writers = {"LOCK TABLES kine READ", "UNLOCK TABLES"};
        one.begin = "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY";
        for (const std::string change : {"insert", "update", "delete"}) {
            const std::string trigger = "quorate_closed_to_" + change;
            // Each of these statements commits. Inserts are refused first, because only they make
            // revisions.
            one.reopen.push_back("DROP TRIGGER IF EXISTS " + trigger);
            one.close.push_back(one.reopen.back());
            one.close.push_back("CREATE TRIGGER " + trigger + " BEFORE " + change +
                                " ON kine FOR EACH ROW SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = "
                                "'" +
                                closed_message + "'");
        }
        one.close.emplace_back("UNLOCK TABLES");
        one.reopen.emplace_back("UNLOCK TABLES");
        one.is_closed =
            "SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = database() "
            "AND trigger_name LIKE 'quorate_closed_to_%'";
        one.is_standby = "SELECT concat(@@global.read_only) NOT IN ('0', 'OFF')";
        return one;
    }();
    return dialect;
}

class MariaDbRow final : public Row {
  public:
    MariaDbRow(MYSQL_ROW row, const unsigned long* sizes) : row_(row), sizes_(sizes) {}
    std::int64_t number(int column) const override {
        const std::string_view text = bytes(column);
        std::int64_t value = 0;
        std::from_chars(text.data(), text.data() + text.size(), value);
        return value;
    }
    std::string_view bytes(int column) const override { return {row_[column], sizes_[column]}; }

  private:
    MYSQL_ROW row_;
    const unsigned long* sizes_;
};

struct MariaDbAddress {
    std::string user;
    std::string host;
    std::string socket;
    unsigned port = 0;
    std::string database = "kubernetes";  // as kine
    std::string tls;
};

Result<MariaDbAddress> parse(const std::string& text) {
    static const std::regex form(
        R"(mysql://(?:([^:@/]*)(:.*)?@)?(?:unix\(([^)]+)\)|(?:tcp\()?(\[[^\]]+\]|[^:/()?]+)(?::(\d{1,5}))?\)?)(?:/([^/?]*))?(?:\?tls=(true|skip-verify|false))?)");
    std::smatch part;
    if (!std::regex_match(text, part, form))
        return refused(
            "is malformed; use mysql://USER@HOST:3306/DATABASE, and append ?tls=true or "
            "?tls=skip-verify if the server requires TLS",
            "the MySQL address");
    if (part[2].matched)
        return refused(
            "contains a password, which other users of this machine can see; use --password-file, "
            "or set MYSQL_PWD",
            "the MySQL address");
    MariaDbAddress address;
    address.user = part[1];
    address.socket = part[3];
    address.host = part[4];
    if (address.host.starts_with('['))
        address.host = address.host.substr(1, address.host.size() - 2);
    if (part[5].matched) address.port = static_cast<unsigned>(std::stoul(part[5]));
    if (part[6].length() > 0) address.database = part[6];
    address.tls = part[7];
    return address;
}

class MariaDb final : public Connection {
  public:
    explicit MariaDb(std::string address) : address_(std::move(address)) {}

    Result<void> open(const std::string& password, const TlsFiles& tls) {
        auto address = QUORATE_TRY(parse(address_));
        if (address.tls.empty() && tls.any()) address.tls = "true";
        const unsigned connect_s = 10;
        const unsigned answer_s = 60;
        MYSQL* connection = mysql_init(nullptr);
        connection_.reset(connection);
        mysql_options(connection, MYSQL_OPT_CONNECT_TIMEOUT, &connect_s);
        mysql_options(connection, MYSQL_OPT_READ_TIMEOUT, &answer_s);
        mysql_options(connection, MYSQL_OPT_WRITE_TIMEOUT, &answer_s);
        mysql_options(connection, MYSQL_SET_CHARSET_NAME, "binary");
        // The archive and the RPM package bring what the users of MySQL 8 log in with.
        if (const auto own = own_directory(); present(own / "caching_sha2_password.so"))
            mysql_options(connection, MYSQL_PLUGIN_DIR, own.c_str());
        // Else "localhost" is a socket.
        const unsigned tcp = MYSQL_PROTOCOL_TCP;
        if (address.socket.empty()) mysql_options(connection, MYSQL_OPT_PROTOCOL, &tcp);
        const my_bool yes = 1;
        if (address.tls == "true" || address.tls == "skip-verify")
            mysql_options(connection, MYSQL_OPT_SSL_ENFORCE, &yes);
        if (address.tls == "true")
            mysql_options(connection, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &yes);
        if (address.tls == "true" && !tls.ca.empty())
            mysql_options(connection, MYSQL_OPT_SSL_CA, tls.ca.c_str());
        if (address.tls != "false" && !tls.certificate.empty()) {
            mysql_options(connection, MYSQL_OPT_SSL_CERT, tls.certificate.c_str());
            mysql_options(connection, MYSQL_OPT_SSL_KEY, tls.key.c_str());
        }
        const char* from_environment = std::getenv("MYSQL_PWD");
        const auto or_null = [](const std::string& text) {
            return text.empty() ? nullptr : text.c_str();
        };
        if (mysql_real_connect(connection, or_null(address.host), or_null(address.user),
                               password.empty() ? from_environment : password.c_str(),
                               address.database.c_str(), address.port, or_null(address.socket),
                               0) == nullptr) {
            const bool denied = mysql_errno(connection) == 1045;  // ER_ACCESS_DENIED_ERROR
            return unavailable(mysql_error(connection) +
                                   std::string(denied ? "; the password comes from --password-file "
                                                        "or MYSQL_PWD"
                                                      : ""),
                               address_);
        }
        QUORATE_TRY(run("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
        // MySQL 8 would give an id that is up to a day old. MariaDB skips that comment.
        QUORATE_TRY(
            run("SET /*!80000 SESSION information_schema_stats_expiry = 0, */ SESSION "
                "lock_wait_timeout = 10, SESSION net_write_timeout = 600"));
        // There is no such table, so this always fails. But both servers check the binary log
        // first, which shows before the copy whether `close` is forbidden.
        const auto probed =
            run("CREATE TRIGGER quorate_probe BEFORE INSERT ON quorate_no_such_table FOR EACH ROW "
                "BEGIN END");
        return mysql_errno(connection) == no_trigger ? probed : Result<void>();
    }

    using Connection::run;
    Result<void> run(const std::string& statement, const See& see) override {
        MYSQL* connection = connection_.get();
        if (mysql_real_query(connection, statement.data(), statement.size()) != 0) return failure();
        const std::unique_ptr<MYSQL_RES, Close> rows(mysql_use_result(connection));
        if (rows)
            while (MYSQL_ROW row = mysql_fetch_row(rows.get()))
                see(MariaDbRow(row, mysql_fetch_lengths(rows.get())));
        return mysql_errno(connection) == 0 ? Result<void>() : failure();
    }
    const Dialect& dialect() const override { return mariadb_dialect(); }
    Result<std::vector<std::string>> clients() override {
        return texts(R"(
            SELECT concat(account, ' (sessions: ', count(*), ')')
            FROM (SELECT concat(user, '@', trim(TRAILING concat(':', substring_index(host, ':', -1))
                                                FROM host)) AS account
                  FROM information_schema.processlist
                  WHERE db = database() AND id <> connection_id()) AS sessions
            GROUP BY account ORDER BY account)");
    }

    // The lock waits for every running read, and all clients queue behind it. A list of 300,000
    // keys reads for ten seconds; an API server repeats one that was cancelled.
    Result<void> lock_for_triggers() override {
        constexpr int tries_max = 30;
        QUORATE_TRY(run("SET SESSION lock_wait_timeout = 1"));
        for (int tries = 1;; ++tries) {
            QUORATE_TRY(cancel_reads_of_kine());
            auto locked = run("LOCK TABLES kine WRITE");
            if (locked) return run("SET SESSION lock_wait_timeout = 10");
            if (mysql_errno(connection_.get()) != lock_timeout || tries == tries_max) return locked;
        }
    }

  private:
    static constexpr unsigned lock_timeout = 1205;  // ER_LOCK_WAIT_TIMEOUT
    static constexpr unsigned no_trigger = 1419;    // ER_BINLOG_CREATE_ROUTINE_NEED_SUPER

    // Its lists and counts ask for the newest row of each name. Other readers, such as a dump, are
    // left alone.
    Result<void> cancel_reads_of_kine() {
        const auto sessions = QUORATE_TRY(texts(R"(
            SELECT id FROM information_schema.processlist
            WHERE db = database() AND id <> connection_id()
                AND info LIKE '%MAX(%FROM kine%GROUP BY%name%')"));
        // It fails for a session that has ended, or is another user's. Then the lock waits.
        for (const std::string& session : sessions)
            static_cast<void>(run("KILL QUERY " + session));
        return {};
    }

    struct Close {
        void operator()(MYSQL* connection) const { mysql_close(connection); }
        void operator()(MYSQL_RES* rows) const { mysql_free_result(rows); }
    };

    std::unexpected<Failure> failure() const {
        const unsigned code = mysql_errno(connection_.get());
        const std::string what = mysql_error(connection_.get());
        if (code == no_trigger)
            return refused(
                "binary logging prevents creating the triggers that block writes at the end of the "
                "migration; as an administrator run: SET GLOBAL log_bin_trust_function_creators = "
                "1",
                address_);
        if (code == lock_timeout)
            return refused("a transaction keeps table kine locked; find it with SHOW PROCESSLIST",
                           address_);
        // Codes from 2000 on are of this side. The others: it shuts down, or ended the connection.
        const bool lost = code >= 2000 && code < 3000;
        return lost || code == 1053 || code == 1927 ? unavailable(what, address_)
                                                    : refused(what, address_);
    }

    std::string address_;
    std::unique_ptr<MYSQL, Close> connection_;
};

}  // namespace

Result<std::unique_ptr<Connection>> open_mariadb(const std::string& address,
                                                 const std::string& password, const TlsFiles& tls) {
    auto database = std::make_unique<MariaDb>(address);
    QUORATE_TRY(database->open(password, tls));
    return database;
}

}  // namespace quorate::sql
