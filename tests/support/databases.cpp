#include "tests/support/databases.hpp"

#include <pwd.h>
#include <signal.h>
#include <unistd.h>

#include <fstream>
#include <stdexcept>

#include "adapters/sql/connection.hpp"
#include "tests/support/kine.hpp"

namespace quorate::test {
namespace {

namespace fs = std::filesystem;
using Words = std::vector<std::string>;

class Sqlite final : public Database {
  public:
    Sqlite() : Database(DatabaseKind::sqlite) {}
    std::string endpoint() const override { return kine_in(dir_ / "state.db"); }
    std::string address() const override { return "sqlite:" + (dir_ / "state.db").string(); }
};

fs::path postgres_programs() {
    const std::string lines = run({"pg_config", "--bindir"}).out;
    return lines.substr(0, lines.find('\n'));
}

class Server : public Database {
  public:
    Server(DatabaseKind kind, Words arguments)
        : Database(kind), arguments_(std::move(arguments)), port_(std::to_string(free_port())) {
        const passwd* other = ::getpwnam("nobody");
        if (::geteuid() != 0 || other == nullptr) return;
        if (::chown(dir_.path().c_str(), other->pw_uid, other->pw_gid) != 0 ||
            ::chown(password_file().c_str(), other->pw_uid, other->pw_gid) != 0)
            throw std::runtime_error("chown failed");
        user_ = {"setpriv", "--reuid=nobody", "--regid=" + std::to_string(other->pw_gid),
                 "--clear-groups", "--pdeathsig=QUIT"};
    }

  protected:
    Words command(const Words& words) const {
        Words all{"env", "--chdir=" + dir_.path().string()};
        all.insert(all.end(), user_.begin(), user_.end());
        all.insert(all.end(), words.begin(), words.end());
        return all;
    }
    void create(const Words& words) const {
        const Ran done = run(command(words));
        if (done.status != 0) throw std::runtime_error(words.front() + ": " + done.err + done.out);
    }
    void run_server(Words words) {
        words.insert(words.end(), arguments_.begin(), arguments_.end());
        process_.start(command(words), dir_ / "server.log");
    }
    void await(const std::function<bool()>& answers) {
        if (!eventually(answers, std::chrono::milliseconds(50)))
            throw std::runtime_error("the database does not answer");
    }

    const Words arguments_;
    const std::string port_;
    Words user_;  // the start of a command that runs as another user
    Process process_;
};

class Postgres final : public Server {
  public:
    explicit Postgres(Words arguments) : Server(DatabaseKind::postgres, std::move(arguments)) {
        create({programs_ / "initdb", "--pgdata=data", "--no-sync", "--username=kine",
                "--pwfile=password", "--auth=scram-sha-256", "--encoding=UTF8", "--locale=C"});
        start();
        if (auto made = open("postgres"); !(*made)->run("CREATE DATABASE kubernetes"))
            throw std::runtime_error("cannot create a database");
    }
    ~Postgres() override { stop(); }

    std::string endpoint() const override {
        return "postgres://kine:s3cret%40%2F%3A@127.0.0.1:" + port_ + "/kubernetes?sslmode=disable";
    }
    std::string address() const override { return at("kubernetes"); }
    void start() override {
        run_server(
            {programs_ / "postgres", "-D", "data", "-h", "127.0.0.1", "-p", port_, "-k", "", "-F"});
        await([&] { return open("postgres").has_value(); });
    }
    void stop() override { process_.stop(SIGQUIT); }  // after SIGKILL shared memory would stay

  private:
    std::string at(const std::string& database) const {
        return "postgres://kine@127.0.0.1:" + port_ + "/" + database + "?sslmode=disable";
    }
    Result<std::unique_ptr<sql::Connection>> open(const std::string& database) const {
        return sql::open_postgres(at(database), password());
    }

    const fs::path programs_ = postgres_programs();
};

class MariaDb final : public Server {
  public:
    explicit MariaDb(Words arguments) : Server(DatabaseKind::mariadb, std::move(arguments)) {
        std::ofstream(dir_ / "init.sql") << "CREATE DATABASE IF NOT EXISTS kubernetes;\n"
                                            "CREATE USER IF NOT EXISTS kine@'%' IDENTIFIED BY '"
                                         << password()
                                         << "';\n"
                                            "GRANT ALL ON kubernetes.* TO kine@'%';\n";
        create({"mariadb-install-db", "--no-defaults", data_, small,
                "--auth-root-authentication-method=normal", "--skip-test-db"});
        start();
    }

    std::string endpoint() const override {
        return "mysql://kine:" + password() + "@tcp(127.0.0.1:" + port_ + ")/kubernetes";
    }
    std::string address() const override {
        return "mysql://kine@tcp(127.0.0.1:" + port_ + ")/kubernetes";
    }
    void start() override {
        run_server({"mariadbd", "--no-defaults", data_, small, "--bind-address=127.0.0.1",
                    "--port=" + port_, "--socket=" + (dir_ / "socket").string(),
                    "--init-file=" + (dir_ / "init.sql").string(), "--skip-name-resolve",
                    "--innodb-flush-log-at-trx-commit=0"});
        await([&] {
            const auto opened = sql::open_mariadb(address(), password());
            return opened || opened.error().kind == FailureKind::refused;
        });
    }
    void stop() override { process_.stop(SIGTERM); }

  private:
    static constexpr const char* small = "--innodb-log-file-size=8M";
    const std::string data_ = "--datadir=" + (dir_ / "data").string();  // not a relative one
};

}  // namespace

std::string name_of(DatabaseKind kind) {
    return kind == DatabaseKind::sqlite     ? "SQLite"
           : kind == DatabaseKind::postgres ? "PostgreSQL"
                                            : "MariaDB";
}

Database::Database(DatabaseKind kind) : kind_(kind) { std::ofstream(password_file()) << password_; }

std::unique_ptr<Database> make_database(DatabaseKind kind, const Words& arguments) {
    if (kind == DatabaseKind::sqlite) return std::make_unique<Sqlite>();
    if (kind == DatabaseKind::postgres) {
        if (!fs::exists(postgres_programs() / "initdb")) return nullptr;
        return std::make_unique<Postgres>(arguments);
    }
    if (run({"mariadbd", "--version"}).status != 0) return nullptr;
    return std::make_unique<MariaDb>(arguments);
}

}  // namespace quorate::test
