#include <libpq-fe.h>

#include "adapters/sql/connection.hpp"

namespace quorate::sql {
namespace {

// An insert locks the table before it gets an id, and keeps the lock until its transaction ends. So
// it is enough to wait for those that have the lock now. A lock of our own would hold off all
// writers for as long as a VACUUM runs.
constexpr const char* await_inserts = R"(DO $$ DECLARE writer text; BEGIN
    FOR writer IN
        SELECT virtualtransaction FROM pg_locks
        WHERE relation = 'kine'::regclass AND mode = 'RowExclusiveLock' AND granted
            AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
    LOOP
        WHILE EXISTS (SELECT FROM pg_locks
                      WHERE virtualtransaction = writer AND relation = 'kine'::regclass) LOOP
            IF clock_timestamp() > now() + interval '1 minute' THEN
                RAISE EXCEPTION 'a transaction has written to table kine and is still open; look for it in pg_stat_activity';
            END IF;
            PERFORM pg_sleep(0.002);
        END LOOP;
    END LOOP;
END $$)";

// The privilege TRIGGER is enough to create a trigger, but only the table's owner can drop it.
constexpr const char* check_owner = R"(DO $$ DECLARE table_owner name; BEGIN
    SELECT pg_get_userbyid(relowner) INTO table_owner FROM pg_class WHERE oid = 'kine'::regclass;
    IF NOT pg_has_role(table_owner, 'USAGE') THEN
        RAISE EXCEPTION 'user % does not own table kine, so it could not undo a migration; connect as %', current_user, table_owner;
    ELSIF NOT has_schema_privilege(current_schema(), 'CREATE') THEN
        RAISE EXCEPTION 'user % cannot create the function that makes table kine read-only; as an administrator run: GRANT CREATE ON SCHEMA % TO %',
            current_user, quote_ident(current_schema()), quote_ident(current_user);
    END IF;
END $$)";

const Dialect& postgres_dialect() {
    static const Dialect dialect = [] {
        Dialect one;
        one.newest_id =
            "SELECT greatest(pg_sequence_last_value(pg_get_serial_sequence('kine', 'id')), "
            "(SELECT max(id) FROM kine), 0)";
        one.await_writers = {await_inserts};
        one.begin = "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY";
        // For a statement and not for each row: a refused insert then takes no id. The first lock
        // waits for a VACUUM without holding off writers, as the lock of CREATE TRIGGER would.
        one.close = {std::string(R"(DO $$ BEGIN
            PERFORM set_config('lock_timeout', '10s', true);
            LOCK TABLE kine IN SHARE UPDATE EXCLUSIVE MODE;
            CREATE OR REPLACE FUNCTION quorate_closed() RETURNS trigger LANGUAGE plpgsql AS
                $f$ BEGIN RAISE EXCEPTION ')") +
                     closed_message + R"('; END $f$;
            DROP TRIGGER IF EXISTS quorate_closed ON kine;
            CREATE TRIGGER quorate_closed BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON kine
                FOR EACH STATEMENT EXECUTE FUNCTION quorate_closed();
            END $$)"};
        one.reopen = {"DROP TRIGGER IF EXISTS quorate_closed ON kine",
                      "DROP FUNCTION IF EXISTS quorate_closed"};
        one.is_closed =
            "SELECT count(*) FROM pg_trigger WHERE tgrelid = 'kine'::regclass AND tgname = "
            "'quorate_closed'";
        one.is_standby = "SELECT pg_is_in_recovery()::int";
        one.check_rights = {check_owner};
        return one;
    }();
    return dialect;
}

constexpr const char* address_name = "the PostgreSQL address";

// The messages of libpq have several lines.
std::string in_one_line(std::string_view text) {
    std::string line;
    for (const char c : text)
        if (c != '\n' && c != '\t')
            line += c;
        else if (!line.empty() && line.back() != ' ')
            line += ' ';
    while (line.ends_with(' '))
        line.pop_back();
    return line;
}

// In the binary format numbers are big-endian, with 2, 4 or 8 bytes.
class PostgresRow final : public Row {
  public:
    explicit PostgresRow(const PGresult* row) : row_(row) {}
    std::int64_t number(int column) const override {
        std::int64_t value = 0;
        bool is_first = true;
        for (const char byte : bytes(column)) {
            value = is_first ? static_cast<signed char>(byte)
                             : value * 256 + static_cast<unsigned char>(byte);
            is_first = false;
        }
        return value;
    }
    std::string_view bytes(int column) const override {
        return {PQgetvalue(row_, 0, column),
                static_cast<std::size_t>(PQgetlength(row_, 0, column))};
    }

  private:
    const PGresult* row_;
};

struct ClosePostgres {
    void operator()(PGconn* connection) const { PQfinish(connection); }
    void operator()(PGresult* result) const { PQclear(result); }
    void operator()(PQconninfoOption* options) const { PQconninfoFree(options); }
};

class Postgres final : public Connection {
  public:
    explicit Postgres(std::string address) : address_(std::move(address)) {}

    Result<void> open(const std::string& password, const TlsFiles& tls) {
        char* error = nullptr;
        const std::unique_ptr<PQconninfoOption, ClosePostgres> options(
            PQconninfoParse(address_.c_str(), &error));
        std::string why = error == nullptr ? "" : ": " + in_one_line(error);
        PQfreemem(error);
        if (why.find("://") != std::string::npos) why.clear();  // repeats it, with the password
        if (!options) return refused("is malformed" + why, address_name);
        std::vector<const char*> names{"connect_timeout", "tcp_user_timeout"};
        std::vector<const char*> values{"10", "60000"};
        const auto set = [&](const char* name, const char* value) {
            names.push_back(name);
            values.push_back(value);
        };
        // As kine. Of a name that is given twice, libpq takes the later value.
        if (tls.any()) set("sslmode", "verify-full");
        if (!tls.ca.empty()) set("sslrootcert", tls.ca.c_str());
        if (!tls.certificate.empty()) set("sslcert", tls.certificate.c_str());
        if (!tls.key.empty()) set("sslkey", tls.key.c_str());
        for (const auto* option = options.get(); option->keyword != nullptr; ++option) {
            const std::string_view name = option->keyword;
            if (option->val != nullptr) set(option->keyword, option->val);
            if (option->val == nullptr && name == "dbname") set("dbname", "kubernetes");  // as kine
            if (option->val != nullptr && name.ends_with("password"))
                return refused(
                    "contains a password, which other users of this machine can see; use "
                    "--password-file, or set PGPASSWORD",
                    address_name);
        }
        if (!password.empty()) set("password", password.c_str());
        names.push_back(nullptr);
        values.push_back(nullptr);
        connection_.reset(PQconnectdbParams(names.data(), values.data(), 0));
        const auto ignore = [](void*, const char*) {};  // notices would go to stderr
        PQsetNoticeProcessor(connection_.get(), ignore, nullptr);
        if (PQstatus(connection_.get()) == CONNECTION_OK) return {};
        const bool lacks_password = PQconnectionNeedsPassword(connection_.get()) != 0;
        return unavailable(in_one_line(PQerrorMessage(connection_.get())) +
                               (lacks_password ? "; add --password-file, or set PGPASSWORD" : ""),
                           address_);
    }

    using Connection::run;
    Result<void> run(const std::string& statement, const See& see) override {
        constexpr int binary = 1;
        PGconn* connection = connection_.get();
        std::string failure;
        if (PQsendQueryParams(connection, statement.c_str(), 0, nullptr, nullptr, nullptr, nullptr,
                              binary) == 0)
            failure = PQerrorMessage(connection);
        PQsetSingleRowMode(connection);
        while (const std::unique_ptr<PGresult, ClosePostgres> part{PQgetResult(connection)}) {
            const ExecStatusType status = PQresultStatus(part.get());
            if (status == PGRES_SINGLE_TUPLE) see(PostgresRow(part.get()));
            if (status != PGRES_FATAL_ERROR || !failure.empty()) continue;
            const char* message = PQresultErrorField(part.get(), PG_DIAG_MESSAGE_PRIMARY);
            failure = message != nullptr ? message : PQresultErrorMessage(part.get());
        }
        if (PQstatus(connection) != CONNECTION_OK)
            return unavailable(in_one_line(failure), address_);
        return failure.empty() ? Result<void>() : refused(in_one_line(failure), address_);
    }
    const Dialect& dialect() const override { return postgres_dialect(); }
    Result<std::vector<std::string>> clients() override {
        return texts(R"(
            SELECT concat(usename, '@' || host(client_addr), ' (sessions: ', count(*), ')')
            FROM pg_stat_activity
            WHERE datname = current_database() AND pid <> pg_backend_pid() AND usename IS NOT NULL
            GROUP BY usename, client_addr ORDER BY 1)");
    }

  private:
    std::string address_;
    std::unique_ptr<PGconn, ClosePostgres> connection_;
};

}  // namespace

Result<std::unique_ptr<Connection>> open_postgres(const std::string& address,
                                                  const std::string& password,
                                                  const TlsFiles& tls) {
    auto database = std::make_unique<Postgres>(address);
    QUORATE_TRY(database->open(password, tls));
    return database;
}

}  // namespace quorate::sql
