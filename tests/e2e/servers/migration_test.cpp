// A store that is in use moves into servers that run. The source is on the machine of the test.
#include <csignal>
#include <cstring>
#include <fstream>
#include <iostream>

#include "tests/e2e/servers/machines.hpp"
#include "tests/e2e/support/api_load.hpp"
#include "tests/e2e/support/migration.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct MigratingServers : Servers {
    static constexpr const char* own_address = "10.77.0.254";

    void TearDown() override {
        if (HasFailure()) std::cout << "--- apply\n" << text_of(dir() / "apply.log");
        Servers::TearDown();
    }

    void start_old_etcd() {
        const std::string url = "http://" + std::string(own_address) + ":2379";
        old_etcd.start({etcd_release()->etcd, "--data-dir", dir() / "old", "--listen-client-urls",
                        url, "--advertise-client-urls", url},
                       dir() / "old.log");
        source = {url};
        Writer::Clients clients;
        clients.push_back(etcd::Client::create({url, ""}, std::nullopt).value());
        // Three voters on a busy machine may replay fewer than the usual twenty writes a second.
        // The migration would then rightly never close its source.
        old_writer.emplace(std::move(clients), std::chrono::milliseconds(250));
        ASSERT_TRUE(old_writer->goes_on());
    }
    Keys keys_in_old_etcd() const { return keys_of({"etcdctl", "--endpoints", source.front()}); }

    // False: this machine lacks kine, or that database.
    bool start_kine(DatabaseKind kind) {
        if (Kine::program().empty()) return false;
        fs::permissions(dir(), fs::perms::others_exec, fs::perm_options::add);
        std::ofstream(dir() / "hba.conf") << "host all all all scram-sha-256\n";
        database = make_database(
            kind, kind == DatabaseKind::postgres
                      ? Words{"-h", "0.0.0.0", "-c", "hba_file=" + (dir() / "hba.conf").string()}
                      : Words{"--bind-address=0.0.0.0"});
        if (!database) return false;
        kine.emplace(dir(), database->endpoint());
        kine->start();
        std::string address = database->address();
        if (const std::size_t host = address.find("127.0.0.1"); host != address.npos)
            address.replace(host, std::strlen("127.0.0.1"), own_address);
        source = {address, "--password-file", database->password_file()};
        return true;
    }

    Words with_source(Words words) const {
        words.insert(words.end(), source.begin(), source.end());
        return words;
    }
    void plan(const Machine& server) {
        token = nlohmann::json::parse(
            server.must(with_source({"migrate", "plan", "--output", "json"})))["plan_id"];
    }
    void start_apply(const Machine& server, const Words& more = {}) {
        plan(server);
        Words command{quorate_binary(), "migrate",   "apply", "--approve", token,
                      "--dir",          server.dir()};
        command.insert(command.end(), more.begin(), more.end());
        apply.start(server.here(command), dir() / "apply.log");
    }
    // Returns while --then runs. It ends after end_switch().
    void apply_until_the_switch(const Machine& server) {
        start_apply(server, {"--then", "cd " + dir().string() +
                                           "; touch begun; until [ -e switched ] || [ ! -e begun ];"
                                           " do sleep 0.1; done"});
        await("--then", [&] { return fs::exists(dir() / "begun"); });
    }
    int end_switch() {
        std::ofstream(dir() / "switched").flush();
        return apply.await_exit();
    }
    // Without its command, a migration with --then parks before it closes the source.
    void apply_and_park(const Machine& server) {
        start_apply(server, {"--then", "true"});
        await_migration_on(server, "phase", "copying");
        apply.kill();
        await_migration_on(server, "runs", false);
    }

    static nlohmann::json migration_on(const Machine& server) {
        return status(server)["migration"];
    }
    void await_migration_on(const Machine& server, const char* field, const nlohmann::json& value) {
        await("a migration with the " + std::string(field) + " " + value.dump(),
              [&] { return migration_on(server)[field] == value; });
    }
    void await_step(const Machine& server, const std::string& text) {
        await(text, [&] { return migration_on(server)["step"].dump().find(text) != text.npos; });
    }

    // `at`: a revision; 0: the newest.
    static Keys keys_on(const Machine& server, std::int64_t at = 0) {
        const fs::path pki = server.layout().pki();
        return keys_of({"etcdctl", "--endpoints", server.url(2379), "--cacert", pki / "ca.crt",
                        "--cert", pki / "client.crt", "--key", pki / "client.key",
                        "--rev=" + std::to_string(at)});
    }
    void expect_keys_of_kine_on(const Machine& server, KineLoad& load) {
        EXPECT_FALSE(kine->write("/registry/late", "put /registry/late x"));
        load.stop();
        EXPECT_EQ(differences(kine->keys(), keys_on(server)), "");
        EXPECT_EQ(load.lost_or_revived(keys_on(server)), "");
    }

    Words source;  // as arguments
    Process old_etcd;
    std::optional<Writer> old_writer;
    std::unique_ptr<Database> database;
    std::optional<Kine> kine;
    std::string token;
    Process apply;
};
using LongMigratingServers = MigratingServers;

TEST_F(MigratingServers, TakeOverAnEtcdUnderWritesWhileTheOthersNameTheOneThatKeepsIt) {
    start_old_etcd();
    form_empty(3);
    apply_until_the_switch(at('b'));
    for (const auto& member : status(at('a'))["members"].get<std::vector<nlohmann::json>>())
        EXPECT_EQ(member["role"], "voter");
    EXPECT_NE(at('a').must({"status"}).find("to cancel, on server b: "), std::string::npos);
    for (const Words& words : {with_source({"migrate", "plan"}),
                               {"migrate", "apply", "--approve", token},
                               {"migrate", "abort"},
                               with_source({"migrate", "abort"})})
        expect_one_line(at('c').quorate(words), 5, {"on server b"});
    ASSERT_EQ(end_switch(), 0);

    old_writer->stop();
    EXPECT_NE(run({"etcdctl", "--endpoints", source.front(), "put", "/late", "x"}).status, 0);
    for (const char name : std::string("abc")) {
        EXPECT_EQ(differences(keys_in_old_etcd(), keys_on(at(name))), "");
        EXPECT_NE(text_of(dir() / "apply.log").find(at(name).url(2379)), std::string::npos);
        await_migration_on(at(name), "phase", nullptr);
    }
}

TEST_F(LongMigratingServers,
       MoveAnApiServerFromPostgresWhileOneIsKilledBeforeAndOneAfterTheSwitch) {
    if (ControlPlane::programs().empty() || !start_kine(DatabaseKind::postgres))
        GTEST_SKIP() << "no Kubernetes, kine or PostgreSQL: run tools/kube-versions ci";
    form_empty(3);
    ControlPlane kube(dir());
    kube.start_api_server({"--etcd-servers=" + kine->address()});
    ApiLoad load(kube);
    ASSERT_TRUE(load.goes_on());

    start_apply(at('b'));
    await("the restore of the copy", [&] { return status(at('b'))["operation"].is_object(); });
    at('a').power_off();
    ASSERT_EQ(migration_on(at('b'))["phase"], "copying");
    await_step(at('b'), "server a: the server does not answer");
    ASSERT_TRUE(load.goes_on());
    at('a').start();
    ASSERT_EQ(apply.await_exit(), 0);
    const std::int64_t switched_at =
        nlohmann::json::parse(at('b').must({"migrate", "status", "--output", "json"}))["revision"];

    at('b').power_off();
    const fs::path pki = at('c').layout().pki();
    kube.start_api_server(
        {"--etcd-servers=" + at('a').url(2379) + "," + at('b').url(2379) + "," + at('c').url(2379),
         "--etcd-cafile=" + (pki / "ca.crt").string(),
         "--etcd-certfile=" + (pki / "client.crt").string(),
         "--etcd-keyfile=" + (pki / "client.key").string()});
    ASSERT_TRUE(load.goes_on());
    load.stop();
    load.expect_every_object_as_acknowledged();
    const Keys before = kine->keys();
    for (const char name : std::string("ac"))
        EXPECT_EQ(differences(before, keys_on(at(name), switched_at)), "");
    std::cout << before.size() << " keys at revision " << switched_at << "\n"
              << text_of(dir() / "apply.log");
}

TEST_F(LongMigratingServers, BeginAgainOnAnotherOneAfterAnAbort) {
    if (!start_kine(DatabaseKind::mariadb)) GTEST_SKIP() << "no kine, or no MariaDB";
    form_empty(2);
    KineLoad load(*kine, "/registry/pods/");
    apply_and_park(at('a'));
    await_step(at('b'), "accepts writes");
    at('a').must({"migrate", "abort"});
    EXPECT_TRUE(keys_on(at('b')).empty());
    EXPECT_TRUE(load.goes_on());
    await_migration_on(at('b'), "phase", nullptr);

    start_apply(at('b'));
    ASSERT_EQ(apply.await_exit(), 0);
    expect_keys_of_kine_on(at('a'), load);
}

TEST_F(LongMigratingServers, BeginAgainAfterARollbackOnceTheirKeysAreDeleted) {
    start_old_etcd();
    form_empty(1);
    const Machine& server = at('a');
    start_apply(server);
    ASSERT_EQ(apply.await_exit(), 0);
    server.must({"migrate", "abort", "--approve", token});
    EXPECT_TRUE(old_writer->goes_on());
    run({"sh", "-ec",
         text_of(server.layout().client_env()) +
             "etcdctl alarm disarm; etcdctl del '' --from-key"});
    start_apply(server);
    ASSERT_EQ(apply.await_exit(), 0);
    old_writer->stop();
    EXPECT_EQ(differences(keys_in_old_etcd(), keys_on(server)), "");
}

TEST_F(LongMigratingServers, GoOnAfterAShutdownAndAPowerCutOfTheOneThatKeepsIt) {
    if (!start_kine(DatabaseKind::sqlite)) GTEST_SKIP() << "no kine: run tools/kube-versions kine";
    form_empty(2);
    KineLoad load(*kine, "/registry/pods/");
    start_apply(at('b'));
    await_migration_on(at('b'), "phase", "copying");
    EXPECT_EQ(at('b').server().stop(SIGTERM), 0);
    EXPECT_EQ(apply.await_exit(), 3);
    const auto epoch = status(at('a'))["epoch"];
    at('b').start();
    await("the restore of a copy", [&] {
        const auto now = status(at('b'))["epoch"];
        return now.is_number() && now != epoch;
    });
    at('b').power_off();
    EXPECT_TRUE(load.goes_on());
    at('b').start();
    await("the end of the migration", [&] {
        return at('a').must({"migrate", "status"}).find(": done") != std::string::npos;
    });
    expect_keys_of_kine_on(at('a'), load);
}

TEST_F(LongMigratingServers, OfAnotherUserNeedRightsOnTheDatabaseAndRunThenAsRoot) {
    if (run({"setfacl", "--version"}).status != 0 || !start_kine(DatabaseKind::sqlite))
        GTEST_SKIP() << "no kine, or no setfacl";
    // The other releases are in a cache that the service's user may be unable to reach.
    form_empty(1, {"--etcd", etcd_release("3.4")->etcd});
    Machine& server = at('a');
    ASSERT_EQ(server.server().stop(SIGTERM), 0);
    ASSERT_EQ(run({"chown", "-R", "65534:65534", server.dir().parent_path()}).status, 0);
    server.start({}, {"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"});
    server.await_line(" serves: ");

    source.resize(1);
    const Ran refused = server.quorate(with_source({"migrate", "plan"}));
    expect_one_line(refused, 2, {"cannot write this database", "run as root: setfacl"});
    ASSERT_EQ(run({"sh", "-ec", refused.err.substr(refused.err.find("setfacl"))}).status, 0);
    KineLoad load(*kine, "/registry/pods/");
    start_apply(server, {"--then", "test $(id -u) = 0"});
    ASSERT_EQ(apply.await_exit(), 0);
    expect_keys_of_kine_on(server, load);
}

struct LongServersWithoutTheKeeper : MigratingServers {
    void SetUp() override {
        MigratingServers::SetUp();
        if (IsSkipped()) return;
        start_old_etcd();
        form_empty(3);
    }
    void abort_on_b_and_migrate_again() {
        await_step(at('b'), "which was removed");
        at('b').must({"migrate", "abort"});
        EXPECT_TRUE(keys_on(at('c')).empty());
        EXPECT_TRUE(old_writer->goes_on());
        start_apply(at('c'));
        ASSERT_EQ(apply.await_exit(), 0);
        old_writer->stop();
        EXPECT_EQ(differences(keys_in_old_etcd(), keys_on(at('b'))), "");
    }
};

TEST_F(LongServersWithoutTheKeeper, AbortItsMigrationOnlyOnceItIsRemoved) {
    apply_and_park(at('a'));
    at('a').power_off();
    await_step(at('b'), "does not answer");
    expect_one_line(at('b').quorate({"migrate", "abort"}), 5, {"server remove a"});
    at('b').must({"server", "remove", "a"});
    abort_on_b_and_migrate_again();
}

// Just after the restore of the copy, the seed is the only voter, and alone counts for a majority.
TEST_F(LongServersWithoutTheKeeper, GoOnThoughItWasTheOnlyVoter) {
    const auto epoch = [&] {
        return machine::read_record(at('b').layout().record()).value().value().epoch;
    };
    const Epoch empty = epoch();
    start_apply(at('a'));
    ASSERT_TRUE(eventually([&] { return epoch() != empty; }, std::chrono::milliseconds(10)));
    at('a').power_off();
    await("the advice to give it up",
          [&] { return at('b').must({"status"}).find("server give-up a") != std::string::npos; });
    at('b').must({"server", "give-up", "a"});
    at('b').quorate({"server", "remove", "a", "--timeout", "1s"});
    abort_on_b_and_migrate_again();
}

TEST_F(LongServersWithoutTheKeeper, KeepTheDataThatClientsMayHaveSwitchedTo) {
    apply_until_the_switch(at('a'));
    at('a').power_off();
    at('b').must({"server", "remove", "a"});
    old_writer->stop();
    expect_one_line(at('b').quorate({"migrate", "abort"}), 5, {"--approve " + token});
    at('b').must({"migrate", "apply", "--approve", token});
    EXPECT_TRUE(migration_on(at('b')).is_null());
    EXPECT_EQ(differences(keys_in_old_etcd(), keys_on(at('c'))), "");
}

}  // namespace
}  // namespace quorate::e2e
