// Backups as other tools write them, made from a snapshot of real etcd by the tools that people
// have: what comes out is that snapshot.
#include "adapters/revisions/import/archive.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <random>
#include <vector>

#include "adapters/revisions/content.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::revisions {
namespace {

using etcd::test::must;
using etcd::test::patience;
namespace fs = std::filesystem;

// Writes one file for each format to the folder of its first argument, which holds snapshot.db.
constexpr const char* all_formats = R"(
import gzip, io, os, sys, tarfile, zipfile, zlib
os.chdir(sys.argv[1])
db = open("snapshot.db", "rb").read()

def write(name, content):
    with open(name, "wb") as file:
        file.write(content)

def tar(name, form, files):
    with tarfile.open(name, "w:gz", format=form) as archive:
        for path, content in files:
            entry = tarfile.TarInfo(path)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))

class Pipe(io.RawIOBase):  # Go writes to one, so the sizes come after the content
    content = b""
    def writable(self): return True
    def write(self, some):
        self.content += bytes(some)
        return len(some)

write("Full-00000000-00000042-1766000000.gz", gzip.compress(db))
write("two-parts.gz", gzip.compress(db[:5000]) + gzip.compress(db[5000:]))
write("Full-00000000-00000042-1766000000.zlib", zlib.compress(db))
pipe = Pipe()
with zipfile.ZipFile(pipe, "w", zipfile.ZIP_DEFLATED) as archive:
    archive.writestr("on-demand-server-1766000000", db)
write("on-demand-server-1766000000.zip", pipe.content)
with zipfile.ZipFile("by-hand.zip", "w", zipfile.ZIP_DEFLATED) as archive:
    archive.write("snapshot.db")
others = [("k0s.yaml", b"kind: ClusterConfig\n"), ("pki/ca.crt", b"x" * 700), ("empty", b"")]
tar("k0s_backup.tar.gz", tarfile.USTAR_FORMAT, others + [("etcd-snapshot.db", db)])
long = "a/" * 120 + "snapshot.db"
tar("gnu.tar.gz", tarfile.GNU_FORMAT, [(long, db)] + others)
tar("pax.tar.gz", tarfile.PAX_FORMAT, [(long, db)] + others)
tar("vcluster.tar.gz", tarfile.PAX_FORMAT, [("/vcluster/snapshot/release", b"{}"), ("/vcluster/snapshot/db", db)])
# The name in this header puts bbolt's magic where a database has it, as zstd does by chance.
packed = gzip.compress(db)
write("magic.gz", packed[:3] + b"\x08" + packed[4:10] + b"backup" + db[16:20] + b"\0" + packed[10:])
write("raw", db[:-32])
)";

struct Archives : testing::Test {
    Archives() {
        for (int i = 0; i < 60; ++i)
            must(cluster.at(0).client().put("/registry/pods/default/" + std::to_string(i),
                                            std::string(static_cast<std::size_t>(i) * 50, 'v'),
                                            patience));
        must(cluster.at(0).client().snapshot(dir / "snapshot.db", patience));
        const auto made = test::run({"python3", "-c", all_formats, dir.path()});
        if (made.status != 0) throw std::runtime_error(made.err);
        for (const std::vector<std::string>& command :
             {std::vector<std::string>{"zstd", "-q", db, "-o", dir / "by-zstd"},
              {"age-keygen", "-o", key},
              {"sh", "-c",
               "gzip < " + db + " | age -r $(age-keygen -y " + key + ") > " + db + ".gz.age"}})
            if (const auto ran = test::run(command); ran.status != 0)
                throw std::runtime_error(ran.err);
    }

    std::vector<fs::path> backups() const {
        std::vector<fs::path> all;
        for (const auto& entry : fs::directory_iterator(dir.path()))
            if (entry.path() != fs::path(key)) all.push_back(entry.path());
        return all;
    }

    etcd::test::Cluster cluster{{}};
    test::TempDir dir;
    test::TempDir out;
    const std::string db = dir / "snapshot.db";
    const std::string key = dir / "key.txt";
};

TEST_F(Archives, HoldTheSnapshotThatWentIn) {
    const auto all = backups();
    ASSERT_EQ(all.size(), 14U);
    for (const fs::path& backup : all) {
        const auto unpacked = unpack_snapshot(backup, out / "x.db", key);
        ASSERT_TRUE(unpacked) << backup << " " << unpacked.error().what;
        EXPECT_TRUE(test::text_of(db) == test::text_of(out / "x.db")) << backup;
    }
}

TEST_F(Archives, ThatAreCutOffAreRefusedAndLeaveNoFile) {
    std::mt19937 random{11};
    for (const fs::path& backup : backups()) {
        const std::string whole = test::text_of(backup);
        // What follows the data of a zip or a tar is not needed.
        std::ofstream(out / "cut", std::ios::binary)
            << whole.substr(0, 600 + random() % (whole.size() / 2));
        const auto unpacked = unpack_snapshot(out / "cut", out / "x.db", key);
        ASSERT_FALSE(unpacked) << backup;
        EXPECT_FALSE(unpacked.error().what.empty());
        EXPECT_FALSE(fs::exists(out / "x.db")) << backup;
    }
}

TEST_F(Archives, ThatHoldNoSnapshotOfEtcdSayWhatTheyAre) {
    const std::map<std::string, std::string> wrong{
        {"", "contains no etcd snapshot"},
        {"a text", "contains no etcd snapshot"},
        {"SQLite format 3" + std::string(1000, '\0'), "kine database"},
    };
    for (const auto& [text, reason] : wrong) {
        std::ofstream(out / "x", std::ios::binary) << text;
        const auto unpacked = unpack_snapshot(out / "x", out / "x.db", key);
        ASSERT_FALSE(unpacked);
        EXPECT_NE(unpacked.error().what.find(reason), std::string::npos) << unpacked.error().what;
        EXPECT_EQ(unpacked.error().where, out / "x");
    }
    const auto zipped = test::run({"python3", "-c",
                                   "import sys, zipfile\n"
                                   "with zipfile.ZipFile(sys.argv[2], 'w', 8) as archive:\n"
                                   "    [archive.write(sys.argv[1], name) for name in 'ab']",
                                   db, out / "two.zip"});
    ASSERT_EQ(zipped.status, 0) << zipped.err;
    EXPECT_FALSE(unpack_snapshot(out / "two.zip", out / "x.db"));
    EXPECT_FALSE(fs::exists(out / "x.db"));
    const auto locked = unpack_snapshot(db + ".gz.age", out / "x.db");
    ASSERT_FALSE(locked);
    EXPECT_NE(locked.error().what.find("--identity"), std::string::npos);
    EXPECT_EQ(locked.error().cause, FailureCause::needs_key);
}

// vCluster names what a restored cluster must not have.
TEST_F(Archives, LeaveOutTheKeysThatTheyName) {
    const std::string unfit = "/registry/pods/default/7";
    const auto made = test::run({"python3", "-c", R"(
import io, json, sys, tarfile
with tarfile.open(sys.argv[2], "w:gz") as archive:
    for path, content in [("db", open(sys.argv[1], "rb").read()), ("skipkeys", json.dumps({sys.argv[3]: {}}).encode())]:
        entry = tarfile.TarInfo("/vcluster/snapshot/" + path)
        entry.size = len(content)
        archive.addfile(entry, io.BytesIO(content)))",
                                 db, out / "x.tar.gz", unfit});
    ASSERT_EQ(made.status, 0) << made.err;
    const auto unpacked = unpack_snapshot(out / "x.tar.gz", out / "x.db");
    ASSERT_TRUE(unpacked) << unpacked.error().what;
    EXPECT_EQ(read_content(out / "x.db")->keys, 59U);
    const auto changes = compare_content(db, out / "x.db");
    ASSERT_EQ(changes->by_kind.size(), 1U);
    EXPECT_EQ(changes->by_kind.at("pods").back, 1U);
}

TEST_F(Archives, StopAtTheSizeLimit) {
    for (const fs::path& backup : backups()) {
        const auto unpacked =
            unpack_backup(backup, out / "x.db", {out / "rest", key, Bytes{20'000}});
        ASSERT_FALSE(unpacked) << backup;
        EXPECT_NE(unpacked.error().what.find("unpacks to more than"), std::string::npos)
            << backup << " " << unpacked.error().what;
        EXPECT_FALSE(fs::exists(out / "x.db")) << backup;
    }
}

TEST_F(Archives, StopLongAfterTheEndOfTheirDatabase) {
    const auto made = test::run(
        {"sh", "-c",
         "head -c 400M /dev/zero | cat " + db + " - | zstd -1 -o " + (out / "bomb").string()});
    ASSERT_EQ(made.status, 0) << made.err;
    const auto unpacked = unpack_snapshot(out / "bomb", out / "x.db");
    ASSERT_FALSE(unpacked);
    EXPECT_NE(unpacked.error().what.find("far longer"), std::string::npos) << unpacked.error().what;
}

// Leaves 5 rows in state.db, and 10 more in state.db-wal alone.
constexpr const char* kine_with_log = R"py(
import os, sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute("PRAGMA journal_mode = WAL")
db.execute("CREATE TABLE kine (id INTEGER PRIMARY KEY AUTOINCREMENT, name, created, deleted, create_revision, prev_revision, lease, value, old_value)")
for row in range(15):
    db.execute("INSERT INTO kine VALUES (NULL, ?, 1, 0, 0, 0, 0, 'value', NULL)", ["/%d" % row])
    if row == 4: db.execute("PRAGMA wal_checkpoint(TRUNCATE)")
os._exit(0)
)py";

// zip.py METHOD FILE...: with a comment, and to a pipe if standard output is one.
constexpr const char* zip_files = R"py(
import sys, zipfile
with zipfile.ZipFile(sys.stdout.buffer, "w", int(sys.argv[1])) as archive:
    archive.comment = b"nightly"
    for name in sys.argv[2:]: archive.write(name)
)py";

struct KineArchives : testing::Test {
    // The number of keys, or why there are none. `script` makes `backup` of the two files.
    static std::string unpack(const std::string& script, const char* backup = "backup") {
        const test::TempDir dir;
        std::ofstream(dir / "zip.py") << zip_files;
        EXPECT_EQ(test::run({"python3", "-c", kine_with_log, dir / "state.db"}).status, 0);
        const auto made = test::run({"sh", "-ec", "cd " + dir.path().string() + "; " + script});
        if (made.status != 0) return made.err;
        const auto unpacked = unpack_snapshot(dir / backup, dir / "x.db");
        return unpacked ? std::to_string(read_content(dir / "x.db")->keys) : unpacked.error().what;
    }
};

// k3s-io/k3s#3115
TEST_F(KineArchives, GiveTheRowsOfTheirLogToo) {
    for (const char* script : {
             "tar czf backup state.db*",
             "mkdir db; mv state.db* db; tar cf - ./db/state.db-wal db/state.db | zstd -o backup",
             "gzip state.db state.db-wal; tar cf backup state.db*",
             "python3 zip.py 8 state.db* > backup",
             "python3 zip.py 0 state.db-wal state.db > backup",
             "python3 zip.py 8 state.db* | cat > backup",
         })
        EXPECT_EQ(unpack(script), "15") << script;
    EXPECT_EQ(unpack("gzip state.db state.db-wal", "state.db.gz"), "15");
    EXPECT_EQ(unpack("gzip state.db", "state.db.gz"), "15");
    EXPECT_EQ(unpack("gzip state.db-wal", "state.db"), "15");
    EXPECT_EQ(unpack("tar czf backup state.db"), "5");
}

TEST_F(KineArchives, WhoseLogCannotBeUsedAreRefused) {
    const std::map<std::string, std::string> wrong{
        {"printf XXXX | dd of=state.db-wal conv=notrunc; tar cf backup state.db*", "is damaged"},
        {"mkdir old; mv state.db-wal old; tar cf backup state.db old", "is not the log of"},
        {"tar cPf backup $PWD/state.db*", "absolute name"},
        {"truncate -s +1M state.db-wal; tar cSf backup state.db*", "sparse file"},
        {"python3 zip.py 0 state.db-wal state.db | cat > backup", "unusual kind"},
    };
    for (const auto& [script, reason] : wrong) {
        const std::string said = unpack(script);
        EXPECT_NE(said.find(reason), std::string::npos) << script << ": " << said;
    }
}

TEST_F(KineArchives, WithRowsWithoutEndAreRefused) {
    const std::string columns = "id, name, created, deleted, create_revision, prev_revision, lease";
    const std::string endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";
    for (const std::string& schema : {
             "CREATE VIEW kine(" + columns + ", value) AS " + endless +
                 "SELECT i, i, 1, 0, 0, 0, 0, i FROM n",
             "CREATE TABLE kine(" + columns + ", value); CREATE VIEW a AS " + endless +
                 "SELECT 'kine' AS name, i AS seq FROM n; PRAGMA writable_schema = ON; UPDATE "
                 "sqlite_master SET "
                 "name = 'sqlite_sequence', tbl_name = 'sqlite_sequence', sql = replace(sql, 'VIEW "
                 "a', 'VIEW sqlite_sequence') WHERE name = 'a'",
             "CREATE TABLE kine(" + columns + ", value AS (zeroblob(900000000)))",
         }) {
        const test::TempDir dir;
        const auto made = test::run(
            {"python3", "-c",
             "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])",
             dir / "state.db", schema});
        ASSERT_EQ(made.status, 0) << made.err;
        EXPECT_FALSE(unpack_snapshot(dir / "state.db", dir / "x.db")) << schema;
    }
}

}  // namespace
}  // namespace quorate::revisions
