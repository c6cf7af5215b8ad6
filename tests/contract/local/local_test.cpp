// The files in the directory of a server: its copies of the desired replicas and the record, its
// locks and its sockets.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "adapters/base/files.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/machine/sockets.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::machine {
namespace {

namespace fs = std::filesystem;
using test::TempDir;

void put(const fs::path& path, const std::string& content) { std::ofstream(path) << content; }

TEST(Desired, IsAbsentUntilItIsWritten) {
    const TempDir dir;
    const auto read = read_desired(dir / "desired.json");
    ASSERT_TRUE(read.has_value());
    EXPECT_FALSE(read->has_value());
}
TEST(Desired, RefusesMoreReplicasThanThereMayBe) {
    const TempDir dir;
    put(dir / "desired.json", R"({"replicas": 10, "policy": "parallel"})");
    const auto read = read_desired(dir / "desired.json");
    ASSERT_FALSE(read.has_value());
    EXPECT_NE(read.error().what.find("replicas"), std::string::npos);
}
TEST(Desired, NamesTheFieldThatIsWrong) {
    const TempDir dir;
    put(dir / "desired.json", R"({"replicas": 3, "policy": "sideways"})");
    const auto read = read_desired(dir / "desired.json");
    ASSERT_FALSE(read.has_value());
    EXPECT_NE(read.error().what.find("policy"), std::string::npos);
}
TEST(Files, ReplacementIsWholeAndForItsUserOnly) {
    const TempDir dir;
    ASSERT_TRUE(replace_file(dir / "file", "one").has_value());
    ASSERT_TRUE(replace_file(dir / "file", "two").has_value());
    EXPECT_EQ(**read_file(dir / "file"), "two");
    struct stat info {};
    ASSERT_EQ(::stat((dir / "file").c_str(), &info), 0);
    EXPECT_EQ(info.st_mode & 0777, 0600U);
    EXPECT_EQ(std::distance(fs::directory_iterator((dir / "file").parent_path()),
                            fs::directory_iterator()),
              1);
}
TEST(Files, LockIsHeldByOneAtATime) {
    const TempDir dir;
    auto held = FileLock::attempt(dir / "lock");
    ASSERT_TRUE(held.has_value());
    EXPECT_FALSE(FileLock::attempt(dir / "lock").has_value());
    { const FileLock released = std::move(*held); }
    EXPECT_TRUE(FileLock::attempt(dir / "lock").has_value());
}

// Holds the lock in a process of its own, which then calls `then` and exits with 7.
test::Process holder_of(const fs::path& path, void (*then)()) {
    int ready[2];
    if (::pipe(ready) != 0) return {};
    test::Process holder(::fork());
    if (holder.pid() == 0) {
        const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT, 0600);
        const bool held = ::flock(descriptor, LOCK_EX) == 0;
        if (::write(ready[1], held ? "y" : "n", 1) == 1) then();
        ::_exit(7);
    }
    char answer = 'n';
    const bool answered = ::read(ready[0], &answer, 1) == 1;
    ::close(ready[0]);
    ::close(ready[1]);
    if (!answered || answer != 'y') holder.kill();
    return holder;
}

TEST(Files, AHolderThatWasStoppedIsKilledSoThatTheOthersGoOn) {
    const TempDir dir;
    test::Process holder = holder_of(dir / "lock", [] { ::raise(SIGSTOP); });
    ASSERT_GT(holder.pid(), 0);
    EXPECT_TRUE(FileLock::wait(dir / "lock").has_value());
    EXPECT_EQ(holder.await_exit(), 128 + SIGKILL);
}

TEST(Files, AHolderThatIsOnlySlowIsWaitedFor) {
    const TempDir dir;
    test::Process holder = holder_of(dir / "lock", [] { ::sleep(3); });  // past the limit
    ASSERT_GT(holder.pid(), 0);
    EXPECT_TRUE(FileLock::wait(dir / "lock").has_value());
    EXPECT_EQ(holder.await_exit(), 7);
}

ClusterRecord some_record() {
    ClusterRecord record;
    record.revision = RecordRevision{1};
    record.lineage = Lineage{"0b2e7a7e-0000-4000-8000-000000000001"};
    record.replicas[Ordinal{2}].reason = "rolled-back";
    return record;
}

TEST(Record, ThatIsDamagedIsRefused) {
    const TempDir dir;
    put(dir / "record.json", "{ half a docu");
    EXPECT_FALSE(read_record(dir / "record.json").has_value());
}

// Agents that read it as a whole took all memory of the machine.
TEST(Record, ThatIsHugeIsRefusedUnread) {
    const TempDir dir;
    std::ofstream(dir / "record.json") << "{";
    std::filesystem::resize_file(dir / "record.json", std::uintmax_t{1} << 40);
    const auto read = read_record(dir / "record.json");
    ASSERT_FALSE(read.has_value());
    EXPECT_EQ(read.error().what, "larger than the size limit");
}

TEST(Layout, SocketsLieInTheDirectoryWhereTheyFit) {
    const Layout near("/tmp/d");
    EXPECT_EQ(near.socket(Ordinal{1}), "/tmp/d/cluster/agent-1.sock");
}

// A cluster directory with a path that is too long for a socket.
struct Sockets : testing::Test {
    Sockets() { fs::create_directories(far.cluster()); }
    ~Sockets() override {
        std::error_code none;
        fs::remove_all(outside(), none);
        ::unsetenv("XDG_RUNTIME_DIR");
    }
    fs::path outside() const {
        std::error_code none;
        return fs::read_symlink(far.sockets(), none);
    }
    std::string refusal() const {
        const auto fine = ensure_socket_directory(far);
        return fine ? "" : fine.error().what;
    }
    static unsigned mode_of(const fs::path& path) {
        struct stat info {};
        return ::stat(path.c_str(), &info) == 0 ? info.st_mode & 0777 : 0;
    }

    const TempDir dir;
    const Layout far{dir / std::string(120, 'x')};
};

TEST_F(Sockets, LieInADirectoryOfTheirOwnThatEveryProcessFinds) {
    ::unsetenv("XDG_RUNTIME_DIR");
    ASSERT_EQ(refusal(), "");
    EXPECT_EQ(mode_of(outside()), 0700U);
    const fs::path socket = far.socket(Ordinal{1});
    EXPECT_EQ(socket, outside() / "agent-1.sock");
    EXPECT_LE(socket.string().size(), socket_path_max);
    ::setenv("XDG_RUNTIME_DIR", dir.path().c_str(), 1);
    ASSERT_EQ(refusal(), "");
    EXPECT_EQ(far.socket(Ordinal{1}), socket) << "whatever the environment";
}

TEST_F(Sockets, AreFoundThroughAShortSymlinkToTheDirectory) {
    ASSERT_EQ(refusal(), "");
    fs::create_directory_symlink(far.root(), dir / "s");
    EXPECT_EQ(Layout(dir / "s").socket(Ordinal{1}), far.socket(Ordinal{1}));
}

TEST_F(Sockets, LieInTheRuntimeDirectoryWhenThatIsForThisUserAlone) {
    const fs::path runtime = dir / "run";
    fs::create_directory(runtime);
    ::setenv("XDG_RUNTIME_DIR", runtime.c_str(), 1);
    fs::permissions(runtime, fs::perms::owner_all);
    ASSERT_EQ(refusal(), "");
    EXPECT_EQ(outside().parent_path(), runtime);
    fs::remove_all(outside());  // as after a reboot
    fs::permissions(runtime, fs::perms::all);
    ASSERT_EQ(refusal(), "");
    EXPECT_EQ(outside().parent_path(), "/tmp");
}

TEST_F(Sockets, ADirectoryThatAnotherUserCouldFillIsRefused) {
    ASSERT_EQ(refusal(), "");
    fs::permissions(outside(), fs::perms::owner_all | fs::perms::group_read);
    EXPECT_NE(refusal().find("has mode 0740, not 0700"), std::string::npos) << refusal();
    EXPECT_FALSE(check_socket_directory(far));
    fs::remove(outside());
    fs::create_directory_symlink(dir.path(), outside());
    EXPECT_NE(refusal().find("is a symlink"), std::string::npos) << refusal();
    if (::geteuid() != 0) return;
    fs::remove(outside());
    fs::create_directory(outside());
    fs::permissions(outside(), fs::perms::owner_all);
    ASSERT_EQ(::chown(outside().c_str(), 65534, 65534), 0);
    EXPECT_NE(refusal().find("belongs to user 65534"), std::string::npos) << refusal();
}

TEST(Files, WhatOthersCouldReadBecomesTheOwnersAlone) {
    const TempDir dir;
    fs::create_directories(dir / "journal" / "deep");
    put(dir / "journal" / "deep" / "file", "x");
    put(dir / "other", "x");
    fs::create_symlink(dir / "other", dir / "journal" / "link");
    for (const char* name : {"journal", "journal/deep", "journal/deep/file", "other"})
        fs::permissions(dir / name, fs::perms::all);
    keep_private(dir / "journal");
    EXPECT_EQ(Sockets::mode_of(dir / "journal"), 0700U);
    EXPECT_EQ(Sockets::mode_of(dir / "journal/deep"), 0700U);
    EXPECT_EQ(Sockets::mode_of(dir / "journal/deep/file"), 0700U);
    EXPECT_EQ(Sockets::mode_of(dir / "other"), 0777U) << "links are not followed";
    keep_private(dir / "nowhere");
}

TEST(DirectoryOfUp, MeansTheFirstServerThatRunsOrElseExists) {
    const TempDir dir;
    const Layout first(dir.path(), Ordinal{0});
    ASSERT_TRUE(write_replica_count(first, 3));
    for (const Ordinal replica : {Ordinal{1}, Ordinal{2}}) {
        fs::create_directories(first.of_replica(replica).cluster());
        put(first.of_replica(replica).server(), "");
    }
    EXPECT_EQ(layout_at(dir.path()).root(), dir / "server-1");
    const auto running = FileLock::attempt(first.of_replica(Ordinal{2}).run_lock());
    EXPECT_EQ(layout_at(dir.path()).root(), dir / "server-2");
    EXPECT_EQ(layout_at(dir / "server-1").root(), dir / "server-1");
    EXPECT_EQ(layout_at(dir / "server-1").home(), dir.path());
}

class SignedRecord : public ::testing::Test {
  protected:
    SignedRecord() {
        fs::create_directory(dir_ / "pki");
        put(dir_ / "pki/ca.key", "the key of this cluster");
    }
    std::optional<ClusterRecord> read(const std::string& text) const {
        const auto opened = seal_.open(text, "record");
        EXPECT_TRUE(opened) << opened.error().what;
        return opened ? *opened : std::nullopt;
    }

    const TempDir dir_;
    const Seal seal_{dir_ / "pki", [](const std::string&) {}};
    const ClusterRecord record_ = some_record();
};

TEST_F(SignedRecord, IsWhatWasWritten) {
    const std::string text = *seal_.close(record_);
    EXPECT_EQ(record_, read(text));
    EXPECT_EQ(record_, *Seal().open(text, "record")) << "people read it without the key";
}

// Each is the record of a real cluster of three after a rollout, signed anew under a key that is
// none.
TEST_F(SignedRecord, OfEachReleaseIsStillAccepted) {
    int releases = 0;
    for (const fs::path& folder : fs::directory_iterator(std::getenv("QUORATE_GOLDEN_RECORDS"))) {
        const Seal seal(folder, [](const std::string&) {});
        const auto read = seal.open(**read_file(folder / "record.json"), "record");
        ASSERT_TRUE(read && *read) << folder;
        EXPECT_EQ((*read)->stage, RecordStage::formed);
        EXPECT_EQ((*read)->replicas.size(), 3U);
        EXPECT_EQ((*read)->operation.value().stage, OperationStage::done);
        ++releases;
    }
    EXPECT_GT(releases, 0);
}

// A newer build has added a field to each part.
const char* const newer_record = R"({"stage": "formed", "site": {"name": "east"},
  "replicas": [{"ordinal": 0, "claim": "holding", "high_water": {"term": "3", "bytes": "9"}},
               {"ordinal": 1, "claim": "holding", "weight": 2}],
  "rebuild": {"survivor": 1, "by": "a"},
  "operation": {"stage": "open", "rollout": {"pace": "slow"}}})";

TEST_F(SignedRecord, KeepsTheFieldsOfANewerBuild) {
    ClusterRecord record = Seal().open(newer_record, "record").value().value();
    record.replicas[Ordinal{0}].high_water.term = Term{4};
    const std::string text = *seal_.close(record);
    for (const char* field : {R"("name": "east")", R"("bytes": "9")", R"("weight": 2)",
                              R"("by": "a")", R"("pace": "slow")", R"("term": "4")"})
        EXPECT_NE(text.find(field), std::string::npos) << field << " in " << text;
    EXPECT_EQ(record, read(text));
}

TEST_F(SignedRecord, LosesANewerFieldWithThePartThatHadIt) {
    ClusterRecord record = Seal().open(newer_record, "record").value().value();
    record.replicas[Ordinal{1}] = {};
    EXPECT_EQ(seal_.close(record)->find("weight"), std::string::npos);
}

TEST_F(SignedRecord, MayLoseItsLastLineEnd) {
    std::string text = *seal_.close(record_);
    text.pop_back();
    EXPECT_EQ(record_, read(text));
}

TEST_F(SignedRecord, IsNoneWithAFieldAfterTheSignature) {
    std::string text = *seal_.close(record_);
    text.insert(text.rfind("\n}"), R"(, "epoch": "7")");
    EXPECT_EQ(std::nullopt, read(text));
}

TEST_F(SignedRecord, OfEndlessNestingIsNoneForAgentsAndRefusedByCommands) {
    const std::string text =
        R"({"mac":"x","a":)" + std::string(200'000, '[') + std::string(200'000, ']') + "}";
    EXPECT_EQ(std::nullopt, read(text));
    EXPECT_FALSE(Seal().open(text, "record"));
}

TEST_F(SignedRecord, IsNoneOnceAnyFieldWasChanged) {
    const std::string text = *seal_.close(record_);
    for (const char* field : {"\"revision\": \"1\"", "\"epoch\": \"0\"", "rolled-back"}) {
        std::string changed = text;
        const std::size_t at = changed.find(field);
        ASSERT_NE(at, std::string::npos) << field;
        char& last = changed[at + std::string(field).find_last_of("01k")];
        last = last == 'k' ? 'x' : '7';
        EXPECT_EQ(std::nullopt, read(changed)) << field;
    }
}

TEST_F(SignedRecord, IsNoneWhenItWasEmptiedOrCut) {
    const std::string text = *seal_.close(record_);
    for (const std::string& left :
         {std::string(), text.substr(0, text.size() / 2), std::string("[]\n")})
        EXPECT_EQ(std::nullopt, read(left)) << left;
}

TEST_F(SignedRecord, OfAnotherAuthorityIsNone) {
    const std::string text = *seal_.close(record_);
    put(dir_ / "pki/ca.key", "another key");
    EXPECT_EQ(std::nullopt, read(text));
}

// While an authority is replaced, agents that have not yet taken the next step sign with the former
// key.
TEST_F(SignedRecord, OfAnAuthorityThatIsBeingReplacedIsGenuine) {
    const std::string text = *seal_.close(record_);
    const fs::path set = dir_ / "pki/pairs/ca";
    fs::create_directories(set);
    put(set / "key", "the next key");
    put(set / "former.key", "the key of this cluster\n");
    EXPECT_EQ(record_, read(text));
    EXPECT_EQ(record_, read(*seal_.close(record_)));
    put(set / "former.key", "");
    EXPECT_EQ(std::nullopt, read(text));
}

// An agent with a new volume would otherwise sign a forgery when it registers that volume.
TEST_F(SignedRecord, IsNoneWithoutTheSignatureEvenOnANewVolume) {
    EXPECT_EQ(std::nullopt, read(*Seal().close(record_)));
}

TEST_F(SignedRecord, IsNotReadWithoutTheKey) {
    const std::string text = *seal_.close(record_);
    fs::remove(dir_ / "pki/ca.key");
    const auto opened = seal_.open(text, "record");
    ASSERT_FALSE(opened);
    EXPECT_EQ(FailureKind::unavailable, opened.error().kind);
}

TEST(Record, ARevisionThatLeavesNoRoomForTheNextIsRefused) {
    const TempDir dir;
    ClusterRecord record = some_record();
    record.revision = RecordRevision{~0ULL};
    put(dir / "record.json", *Seal().close(record));
    const auto read = read_record(dir / "record.json");
    ASSERT_FALSE(read);
    EXPECT_NE(read.error().what.find("revision"), std::string::npos);
}

}  // namespace
}  // namespace quorate::machine
