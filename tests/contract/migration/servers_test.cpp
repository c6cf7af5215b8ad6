// kine's table in a real database server, while other connections write to it.
#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <future>
#include <map>
#include <thread>

#include "adapters/migration/kine_source.hpp"
#include "adapters/migration/open_source.hpp"
#include "adapters/migration/source_files.hpp"
#include "adapters/migration/survey.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/revisions/content.hpp"
#include "tests/contract/migration/kine_table.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::migration {
namespace {

using test::DatabaseKind;

constexpr const char* not_installed = "no such database here: run tools/setup --test";

// One for all tests, because it takes seconds to create.
test::Database* shared_server(DatabaseKind kind) {
    static std::map<DatabaseKind, std::unique_ptr<test::Database>> servers;
    if (!servers.contains(kind)) servers[kind] = test::make_database(kind);
    return servers[kind].get();
}

struct Servers : testing::TestWithParam<DatabaseKind> {
    void SetUp() override {
        if (server == nullptr) GTEST_SKIP() << not_installed;
        must(connect()->run("DROP TABLE IF EXISTS kine"));
    }

    Result<std::unique_ptr<sql::Connection>> open(const std::string& password) const {
        return GetParam() == DatabaseKind::postgres
                   ? sql::open_postgres(server->address(), password)
                   : sql::open_mariadb(server->address(), password);
    }
    std::unique_ptr<sql::Connection> connect() const { return must(open(server->password())); }
    void make_table() const { must(connect()->run(create_table(GetParam()))); }
    std::unique_ptr<Source> source() const {
        return must(kine_source([this] { return open(server->password()); }, "kine"));
    }
    // The keys of the next changes by their revision, until one of them is `last`.
    static std::map<std::int64_t, std::string> follow(Source& source, Revision last) {
        std::map<std::int64_t, std::string> keys;
        while (keys.empty() || keys.rbegin()->first < last.value) {
            for (const etcd::Change& change : must(source.news(seconds(1))).changes)
                EXPECT_TRUE(keys.emplace(change.revision.value, change.key).second);
        }
        return keys;
    }

    const test::TempDir dir;
    test::Database* const server = shared_server(GetParam());
};

INSTANTIATE_TEST_SUITE_P(Of, Servers,
                         testing::Values(DatabaseKind::postgres, DatabaseKind::mariadb),
                         [](const auto& kind) { return test::name_of(kind.param); });

// As in a pod: the address and the files come from the chart's values, and the password from afar.
TEST_P(Servers, AreReachedWithTheCaOfTheValuesAndWithNoOther) {
    namespace fs = std::filesystem;
    for (const char* name : {"own", "other"})
        must(pki::ensure_pki(dir / name, {"127.0.0.1"}));
    const test::TempDir keys;
    for (const char* file : {"ca.crt", "peer.crt", "peer.key"})
        std::ofstream(keys / file) << test::text_of(dir / "own" / file);
    fs::permissions(keys / "peer.key", fs::perms::owner_read);
    if (::geteuid() == 0) test::run({"chown", "-R", "65534", keys.path()});
    const std::string ca = keys / "ca.crt", cert = keys / "peer.crt", key = keys / "peer.key";
    const bool is_postgres = GetParam() == DatabaseKind::postgres;
    const auto database = test::make_database(
        GetParam(),
        is_postgres
            ? std::vector<std::string>{"--ssl=on", "--ssl-ca-file=" + ca, "--ssl-cert-file=" + cert,
                                       "--ssl-key-file=" + key}
            : std::vector<std::string>{"--ssl-ca=" + ca, "--ssl-cert=" + cert, "--ssl-key=" + key});
    const std::string address = database->address();
    must(must((is_postgres ? sql::open_postgres : sql::open_mariadb)(address, database->password(),
                                                                     {}))
             ->run(create_table(GetParam())));
    const auto opens_with = [&](const char* ca_of, const char* client_of) {
        std::ofstream(dir / "values.json")
            << R"([{"address": ")" << address.substr(0, address.find('?')) << R"(", "caFile": )"
            << dir / ca_of / "ca.crt"
            << R"(, "certFile": )" << dir / client_of / "client.crt"
            << R"(, "keyFile": )" << dir / client_of / "client.key"
            << "}]";
        MigrationSource source;
        SourceSecrets secrets =
            must(parse_secrets(secrets_text({database->password(), "", "", ""})));
        must(take_store_of_values(dir / "values.json", source, secrets));
        must(keep_secrets(secrets, dir / "kept", source));
        const auto opened = open_source(source, dir / "scratch");
        return opened && (*opened)->is_closed().has_value();
    };
    EXPECT_TRUE(opens_with("own", "own"));
    EXPECT_FALSE(opens_with("other", "own"));
    EXPECT_FALSE(opens_with("own", "other")) << "so the server gets the client's certificate";
}

TEST(SourceForAPod, HasNoPasswordInItsAddress) {
    for (const char* address : {"postgres://kine:hidden@db/k", "postgres://db/k?password=hidden",
                                "mysql://kine:hidden@tcp(db:3306)/k"}) {
        const auto secrets = secrets_of({address, "", ""});
        ASSERT_FALSE(secrets) << address;
        EXPECT_EQ((secrets.error().where + secrets.error().what).find("hidden"), std::string::npos);
    }
}

TEST_P(Servers, EveryRowComesWhileManyWrite) {
    make_table();
    std::atomic<bool> stopping = false;
    std::vector<std::thread> writers;
    for (int number = 0; number < 6; ++number)
        writers.emplace_back([&, number] {
            const auto own = connect();
            for (int i = 0; !stopping; ++i) {
                must(own->run("BEGIN"));
                for (int row = 0; row <= i % 3; ++row)
                    must(own->run(insert(std::to_string(number) + "-" + std::to_string(i) + "-" +
                                         std::to_string(row))));
                must(own->run(i % 4 == 3 ? "ROLLBACK" : "COMMIT"));  // its ids are not used again
            }
        });
    const auto followed = source();
    const auto copied = followed->copy(dir / "copy");
    ASSERT_TRUE(copied) << copied.error().what;
    auto keys = follow(*followed, Revision{copied->value + 500});
    stopping = true;
    for (std::thread& writer : writers)
        writer.join();
    const auto newest = followed->close();
    ASSERT_TRUE(newest) << newest.error().what;
    if (keys.rbegin()->first < newest->value) keys.merge(follow(*followed, *newest));

    std::map<std::int64_t, std::string> expected;
    for (std::int64_t id = copied->value + 1; id <= newest->value; ++id)
        expected[id] = unused_revision_key;
    std::uint64_t before = 0;
    must(connect()->run("SELECT id, name FROM kine", [&](const sql::Row& row) {
        if (row.number(0) <= copied->value)
            ++before;
        else
            expected[row.number(0)] = row.bytes(1);
    }));
    EXPECT_EQ(keys, expected);
    EXPECT_EQ(revisions::read_content(dir / "copy")->keys, before);
}

TEST_P(Servers, ARowThatIsCommittedLateIsNotMissed) {
    make_table();
    const auto followed = source();
    ASSERT_TRUE(followed->copy(dir / "copy"));
    const auto slow = connect();
    const auto fast = connect();
    must(slow->run("BEGIN"));
    must(slow->run(insert("slow")));
    must(fast->run(insert("fast")));
    auto news = std::async(std::launch::async, [&] { return follow(*followed, Revision{2}); });
    const bool is_postgres = GetParam() == DatabaseKind::postgres;
    const std::string waiting =
        is_postgres
            ? "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE "
              "'DO %'"
            : "SELECT count(*) FROM information_schema.processlist WHERE info LIKE 'LOCK %'";
    ASSERT_TRUE(test::eventually([&] {
        return fast->number(waiting).value_or(0) != 0 ||
               news.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    }));
    must(slow->run("COMMIT"));
    EXPECT_EQ(news.get(), (std::map<std::int64_t, std::string>{{1, "slow"}, {2, "fast"}}));
}

TEST_P(Servers, ARestartInterruptsNothing) {
    make_table();
    const auto followed = source();
    must(connect()->run(insert("a")));
    ASSERT_TRUE(followed->copy(dir / "copy"));
    must(connect()->run(insert("b")));
    server->stop();
    auto news = std::async(std::launch::async, [&] { return follow(*followed, Revision{2}); });
    server->start();
    auto keys = news.get();
    // After a crash PostgreSQL leaves some ids out.
    std::erase_if(keys, [](const auto& key) { return key.second == unused_revision_key; });
    EXPECT_EQ(keys, (std::map<std::int64_t, std::string>{{2, "b"}}));
}

TEST_P(Servers, LostRowsAreNoticedAfterARestart) {
    make_table();
    const auto followed = source();
    const auto client = connect();
    must(client->run(insert("a")));
    must(client->run(insert("b")));
    must(followed->copy(dir / "copy"));
    must(followed->news(Span{}));
    must(client->run("DELETE FROM kine WHERE name = 'b'"));
    must(client->run(GetParam() == DatabaseKind::postgres
                         ? "ALTER SEQUENCE kine_id_seq RESTART WITH 2"
                         : "ALTER TABLE kine AUTO_INCREMENT = 2"));
    must(client->run(insert("c")));
    must(client->run(insert("d")));
    server->stop();
    server->start();
    const auto news = followed->news(Span{});
    ASSERT_FALSE(news);
    EXPECT_EQ(news.error().where, followed->name()) << "so it is copied again";
}

TEST_P(Servers, ClosedTheTableTakesNoChanges) {
    make_table();
    auto client = connect();
    must(client->run(insert("a")));
    const auto closed = source();
    EXPECT_FALSE(*closed->is_closed());
    EXPECT_EQ(*closed->close(), Revision{1});
    EXPECT_EQ(*closed->close(), Revision{1}) << "again, as after an interruption";
    server->stop();
    server->start();
    client = connect();
    for (const std::string& change :
         {insert("b"), std::string("UPDATE kine SET lease = 1"), std::string("DELETE FROM kine")}) {
        const auto refused = client->run(change);
        ASSERT_FALSE(refused) << change;
        EXPECT_EQ(refused.error().what, sql::closed_message);
    }
    EXPECT_EQ(*client->number("SELECT count(*) FROM kine"), 1);
    EXPECT_TRUE(*closed->is_closed());
    must(closed->reopen());
    must(closed->reopen());
    EXPECT_FALSE(*closed->is_closed());
    must(client->run(insert("b")));
}

TEST_P(Servers, ClosingDoesNotWaitForALongListOfKine) {
    make_table();
    const auto client = connect();
    must(client->run(insert("a")));
    const bool is_postgres = GetParam() == DatabaseKind::postgres;
    const std::string list = std::string("SELECT ") + (is_postgres ? "pg_sleep" : "sleep") +
                             "(600), MAX(id) FROM kine GROUP BY name";
    const auto listing = std::async(std::launch::async, [&] { return connect()->run(list); });
    EXPECT_TRUE(test::eventually([&] {
        return must(client->number(
                   is_postgres
                       ? "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
                       : "SELECT count(*) FROM information_schema.processlist WHERE state = 'User "
                         "sleep'")) == 1;
    }));
    const auto closed = source()->close();
    EXPECT_TRUE(closed) << closed.error().what;
    server->stop();  // ends the list
    server->start();
}

// As after a crash of PostgreSQL.
TEST_P(Servers, IdsThatAreSkippedWhileClosedAreNoWrites) {
    make_table();
    must(connect()->run(insert("a")));
    const auto closed = source();
    must(closed->copy(dir / "copy"));
    must(closed->close());
    must(connect()->run(GetParam() == DatabaseKind::postgres
                            ? "SELECT setval(pg_get_serial_sequence('kine', 'id'), 33)"
                            : "ALTER TABLE kine AUTO_INCREMENT = 34"));
    EXPECT_TRUE(must(closed->news(Span{})).changes.empty());
    EXPECT_EQ(must(closed->closed_at()), Revision{1});
}

TEST_P(Servers, NamesAreComparedByTheirBytes) {
    make_table();
    const auto client = connect();
    for (const char* name : {"/role/a", "/role/A"})
        must(client->run(insert(name)));
    must(
        client->run("INSERT INTO kine (name, created, deleted, create_revision, prev_revision, "
                    "lease, value) VALUES ('COMPACT_REV_KEY', 0, 0, 1, 2, 0, 'x')"));
    const auto followed = source();
    ASSERT_TRUE(followed->copy(dir / "copy"));
    EXPECT_EQ(revisions::read_content(dir / "copy")->keys, 3U);
    const std::vector<std::string> alike{"/role/A", "/role/a"};
    EXPECT_EQ(must(survey_names(dir / "copy")).alike, std::vector(1, alike));
    EXPECT_TRUE(followed->news(Span{})) << "it is not compacted";
}

TEST_P(Servers, TheReasonIsNamedWhenItCannotBeRead) {
    const auto denied = open("wrong");
    ASSERT_FALSE(denied);
    EXPECT_NE(denied.error().what.find("kine"), std::string::npos) << denied.error().what;
    const auto no_table = kine_source([this] { return open(server->password()); }, "it");
    ASSERT_FALSE(no_table);
    EXPECT_EQ(no_table.error().what.find("has no kine table"), 0U) << no_table.error().what;
}

TEST_P(Servers, OtherSessionsAreListed) {
    make_table();
    const auto one = connect();
    const auto another = connect();
    const auto followed = source();
    // The server ends closed sessions in the background.
    EXPECT_TRUE(test::eventually([&] {
        return must(followed->clients()) ==
               std::vector<std::string>{"kine@127.0.0.1 (sessions: 2)"};
    }));
}

TEST(Postgres, AUserIsRefusedUntilItCanCloseAndReopenTheTable) {
    const auto server = test::make_database(DatabaseKind::postgres);
    if (!server) GTEST_SKIP() << not_installed;
    const auto admin = must(sql::open_postgres(server->address(), server->password()));
    must(admin->run(create_table(DatabaseKind::postgres)));
    for (const char* statement :
         {"CREATE ROLE keeper", "ALTER TABLE kine OWNER TO keeper",
          "CREATE USER guest PASSWORD 'guest'", "GRANT ALL ON kine, kine_id_seq TO guest",
          "REVOKE CREATE ON SCHEMA public FROM PUBLIC"})
        must(admin->run(statement));
    const auto as_guest = [&] {
        return kine_source(
            [&] { return sql::open_postgres(server->address() + "&user=guest", "guest"); }, "kine");
    };
    auto source = as_guest();
    ASSERT_FALSE(source);
    EXPECT_TRUE(source.error().what.ends_with("connect as keeper")) << source.error().what;

    must(admin->run("GRANT keeper TO guest"));
    source = as_guest();
    ASSERT_FALSE(source);
    must(admin->run(source.error().what.substr(source.error().what.find("GRANT"))));

    const auto allowed = must(as_guest());
    must(allowed->close());
    must(allowed->reopen());
    must(admin->run(insert("a")));
}

TEST(Postgres, AStandbyIsRefused) {
    const auto server = test::make_database(DatabaseKind::postgres);
    if (!server) GTEST_SKIP() << not_installed;
    const auto connect = [&] { return sql::open_postgres(server->address(), server->password()); };
    must(must(connect())->run(create_table(DatabaseKind::postgres)));
    must(must(connect())->run("COPY (SELECT) TO PROGRAM 'cat > standby.signal'"));
    server->stop();
    server->start();
    const auto source = kine_source(connect, "kine");
    ASSERT_FALSE(source);
    EXPECT_NE(source.error().what.find("the primary"), std::string::npos) << source.error().what;
}

TEST(MariaDb, AReadOnlyReplicaIsRefused) {
    const auto server = test::make_database(DatabaseKind::mariadb, {"--read-only"});
    if (!server) GTEST_SKIP() << not_installed;
    const auto source = kine_source(
        [&] { return sql::open_mariadb(server->address(), server->password()); }, "kine");
    ASSERT_FALSE(source);
    EXPECT_NE(source.error().what.find("the primary"), std::string::npos) << source.error().what;
}

TEST(MariaDb, ABinaryLogThatForbidsTriggersIsNamedBeforeTheCopy) {
    const auto server = test::make_database(DatabaseKind::mariadb, {"--log-bin"});
    if (!server) GTEST_SKIP() << not_installed;
    const auto opened = sql::open_mariadb(server->address(), server->password());
    ASSERT_FALSE(opened);
    EXPECT_NE(opened.error().what.find("SET GLOBAL log_bin_trust_function_creators = 1"),
              std::string::npos)
        << opened.error().what;
}

TEST(MariaDb, TlsIsUsedAsTheAddressSays) {
    const test::TempDir keys;
    const std::string certificate = keys / "server.crt";
    const std::string key = keys / "server.key";
    ASSERT_EQ(test::run({"openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
                         "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1", "-out",
                         certificate, "-keyout", key})
                  .status,
              0);
    for (const std::filesystem::path& path : {keys.path(), keys / "server.key"})
        std::filesystem::permissions(path, std::filesystem::perms(0755));  // another user's server
    const auto server = test::make_database(DatabaseKind::mariadb,
                                            {"--ssl-cert=" + certificate, "--ssl-key=" + key});
    if (!server) GTEST_SKIP() << not_installed;
    const auto open = [&](const std::string& tls) {
        return sql::open_mariadb(server->address() + "?tls=" + tls, server->password());
    };
    std::string cipher;
    must(must(open("skip-verify"))->run("SHOW STATUS LIKE 'Ssl_cipher'", [&](const sql::Row& row) {
        cipher = row.bytes(1);
    }));
    EXPECT_NE(cipher, "");
    EXPECT_FALSE(open("true")) << "no authority that is trusted has signed it";
    ::setenv("SSL_CERT_FILE", certificate.c_str(), 1);
    EXPECT_TRUE(open("true"));
    ::unsetenv("SSL_CERT_FILE");
    EXPECT_FALSE(open("tru"));
}

TEST(DatabaseAddresses, APasswordInsideIsRefusedAndNotRepeated) {
    for (const std::string address :
         {"postgres://kine:hidden@db/kubernetes", "postgres://kine@db/x?password=hidden",
          "mysql://kine:hidden@tcp(db:3306)/x", "mysql://kine:hid/d@en@db/x"}) {
        const auto opened = address.starts_with("postgres") ? sql::open_postgres(address, "")
                                                            : sql::open_mariadb(address, "");
        ASSERT_FALSE(opened) << address;
        EXPECT_NE(opened.error().what.find("--password-file"), std::string::npos) << address;
        EXPECT_EQ((opened.error().what + opened.error().where).find("hid"), std::string::npos);
    }
}

}  // namespace
}  // namespace quorate::migration
