// A backup that holds the CA and the settings, and the cluster that begins with it.
#include <gmock/gmock.h>

#include <fstream>

#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

// The object $2, without the signature at its end, with the key $1.
const std::string decrypt = R"(head -c -72 "$2" | age -d -i "$1")";

struct BackupWithIdentity : testing::Test {
    BackupWithIdentity() {
        fs::create_directory(store);
        run({"age-keygen", "-o", key});
    }
    std::string public_key() const {
        const std::string line = run({"age-keygen", "-y", key}).out;
        return line.substr(0, line.find('\n'));
    }
    void must_run(const Cluster::Words& words) {
        const Ran ran = cluster.command(words);
        if (ran.status != 0) throw std::runtime_error(ran.err + cluster.picture());
    }
    // Without changes between snapshots, a program that starts again goes on with the last one.
    void enable() {
        must_run({"backup", "enable", store, "--encrypt-to", public_key(), "--snapshots-only"});
        await_identity_with("PRIVATE KEY");
    }
    // Of the newest snapshot that is complete.
    fs::path newest_identity() const {
        fs::path newest;
        for (const auto& entry : fs::directory_iterator(store))
            if (entry.path().extension() == ".json") newest = std::max(newest, entry.path());
        return newest.replace_extension("identity.zst.age");
    }
    void await_identity_with(const std::string& text) {
        cluster.await("an identity with " + text, [&] {
            return run({"sh", "-c", decrypt + " | zstd -d", "sh", key, newest_identity()})
                       .out.find(text) != std::string::npos;
        });
    }
    void keep_files_of_client() const {
        for (const char* file : {"ca.crt", "client.crt", "client.key"})
            std::ofstream(dir / file) << text_of(cluster.layout().pki() / file);
    }
    std::string as_old_client(const std::string& name) const {
        return run({"etcdctl", "--endpoints", cluster.client_url(0), "--cacert", dir / "ca.crt",
                    "--cert", dir / "client.crt", "--key", dir / "client.key", "get", name})
            .out;
    }
    void lose_machine() {
        cluster.stop_all();
        for (const auto& entry : fs::directory_iterator(cluster.layout().home()))
            fs::remove_all(entry.path());
    }
    void begin_from_store(Cluster::Words more = {}) {
        more.insert(more.end(), {"--from", store, "--identity", key});
        cluster.start(more);
        cluster.await_steady(1);
    }

    const TempDir dir;
    const std::string store = dir / "store";
    const std::string key = dir / "key.txt";
    Cluster cluster{{.replicas = 1, .set = {}}};
};

TEST_F(BackupWithIdentity, IsRefusedWithoutEncryption) {
    const Ran ran = cluster.command({"backup", "enable", store, "--with-identity"});
    EXPECT_EQ(ran.status, 2);
    EXPECT_THAT(ran.err, HasSubstr("--encrypt-to"));
    EXPECT_TRUE(fs::is_empty(store));
    enable();
    const Ran plain = cluster.command({"backup", "enable", "--encrypt-to", "none"});
    EXPECT_THAT(plain.out, HasSubstr("not encrypted; snapshots")) << plain.err;
}

TEST_F(BackupWithIdentity, FoundsAClusterWithTheSameSettingsThatOldClientsAccept) {
    must_run({"set", "quota=300MiB"});
    cluster.put("greeting", "hello");
    enable();
    keep_files_of_client();
    lose_machine();
    begin_from_store();
    EXPECT_EQ(as_old_client("greeting"), "greeting\nhello\n");
    EXPECT_THAT(text_of("/proc/" + std::to_string(cluster.etcd_pid(0)) + "/cmdline"),
                HasSubstr("--quota-backend-bytes=314572800"));
}

TEST_F(BackupWithIdentity, GivesOlderDataTheCaOfTheLastRotation) {
    cluster.put("greeting", "hello");
    enable();
    const std::string first = newest_identity().stem().stem().stem();
    must_run({"certificates", "rotate", "--ca"});
    must_run({"certificates", "rotate", "--ca", "--finish"});
    await_identity_with(R"("ca_revision": 3)");
    keep_files_of_client();
    lose_machine();
    begin_from_store({"--snapshot", first});
    EXPECT_EQ(as_old_client("greeting"), "greeting\nhello\n");
}

// Anybody can encrypt to a public key.
TEST_F(BackupWithIdentity, ThatWasReplacedInTheStoreFoundsNothing) {
    enable();
    cluster.stop_all();
    ASSERT_EQ(run({"sh", "-c", decrypt + R"( | age -r "$3" >"$1.new" && mv "$1.new" "$2")", "sh",
                   key, newest_identity(), public_key()})
                  .status,
              0);
    const Ran ran = run({quorate_binary(), "up", "--dir", dir / "new", "--etcd", cluster.etcd(),
                         "--from", store, "--identity", key});
    EXPECT_EQ(ran.status, 2);
    EXPECT_THAT(ran.err, HasSubstr("is damaged or forged"));
    EXPECT_FALSE(fs::exists(dir / "new"));
}

}  // namespace
}  // namespace quorate::e2e
