#include "adapters/base/scratch.hpp"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <fstream>

#include "adapters/base/file_writer.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate {
namespace {

namespace fs = std::filesystem;

const std::string no_process = "4194305";  // beyond the largest pid of Linux

TEST(Scratch, DeletesWhatAKilledCommandLeftAndNothingThatAPersonNamed) {
    const test::TempDir dir;
    const fs::path left = dir / ("quorate-snapshot-" + no_process + ".scratch.a1B2c3");
    const fs::path cluster = dir / ("quorate-prod-" + no_process);
    fs::create_directory(left);
    fs::create_directory(cluster);
    const Scratch scratch(scratch_path(dir.path(), "snapshot"));
    EXPECT_FALSE(fs::exists(left));
    EXPECT_TRUE(fs::exists(cluster));
}

TEST(EmptyGradually, ChangesNoFileThatCanStillBeRead) {
    const test::TempDir dir;
    constexpr std::size_t size = 9 << 20;
    fs::create_directory(dir / "doomed");
    for (const char* name : {"doomed/alone", "doomed/open", "linked", "named"})
        std::ofstream(dir / name) << std::string(size, 'x');
    fs::create_hard_link(dir / "linked", dir / "doomed/hard");
    fs::create_symlink(dir / "named", dir / "doomed/soft");
    const std::ifstream reader(dir / "doomed/open");
    empty_gradually(dir / "doomed");
    EXPECT_EQ(fs::file_size(dir / "doomed/alone"), 0U);
    for (const char* name : {"doomed/open", "linked", "named"})
        EXPECT_EQ(fs::file_size(dir / name), size) << name;
}

TEST(Scratch, LeavesWhatACommandInAnotherContainerUses) {
    const test::TempDir dir;
    const fs::path used = dir / ("quorate-snapshot-" + no_process + ".scratch.a1B2c3");
    fs::create_directory(used);
    const Scratch in_container(used / "content");
    delete_abandoned_scratch(dir.path());
    EXPECT_TRUE(fs::exists(used));
}

TEST(Scratch, LeavesWhatBelongsToAnotherUser) {
    const test::TempDir dir;
    const fs::path foreign = dir / ("quorate-snapshot-" + no_process + ".scratch.a1B2c3");
    fs::create_directory(foreign);
    if (::chown(foreign.c_str(), ::geteuid() + 1, ::getegid()) != 0) GTEST_SKIP() << "needs root";
    delete_abandoned_scratch(dir.path());
    EXPECT_TRUE(fs::exists(foreign));
}

TEST(Scratch, IsInANewPrivateDirectoryEachTime) {
    const test::TempDir dir;
    const Scratch first(scratch_path(dir.path(), "verify"));
    const Scratch second(scratch_path(dir.path(), "verify"));
    EXPECT_NE(first.path().parent_path(), second.path().parent_path());
    EXPECT_EQ(fs::status(first.path().parent_path()).permissions(), fs::perms::owner_all);
    EXPECT_TRUE(fs::is_empty(first.path().parent_path()));
}

TEST(Scratch, LeavesNothingBehindNotEvenFilesBesideIt) {
    const test::TempDir dir;
    {
        const Scratch db(scratch_path(dir.path(), "verify"));
        std::ofstream(db.path()) << "secret";
        std::ofstream(db.path().string() + ".part") << "secret";
        { const Scratch beside(db.path().string() + ".base"); }
        EXPECT_TRUE(fs::exists(db.path()));
    }
    EXPECT_TRUE(fs::is_empty(dir.path()));
}

void die_amid_temporary_files(const fs::path& folder, int number) {
    ::signal(number, SIG_DFL);  // a shell ignores SIGINT in background jobs
    delete_temporary_files_on_signals();
    const Scratch scratch(scratch_path(folder, "verify"));
    fs::create_directories(scratch / "member/snap");
    std::ofstream(scratch / "member/snap/db") << "secret";
    const auto unfinished = FileWriter::create(folder / "wanted.db", folder / "wanted.db.part");
    ::raise(number);
}

TEST(Scratch, IsDeletedWhenASignalEndsTheProcess) {
    const test::TempDir dir;
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) {
        EXPECT_EXIT(die_amid_temporary_files(dir.path(), number), testing::KilledBySignal(number),
                    "");
        EXPECT_TRUE(fs::is_empty(dir.path())) << number;
    }
}

TEST(TemporaryFile, IsNotWrittenThroughALinkThatWasThereBefore) {
    const test::TempDir dir;
    ASSERT_TRUE(replace_file(dir / "victim", "untouched"));
    fs::create_symlink(dir / "victim", dir / "soft.tmp");
    fs::create_hard_link(dir / "victim", dir / "hard.tmp");
    for (const char* name : {"soft", "hard"})
        EXPECT_TRUE(replace_file(dir / name, "secret")) << name;
    EXPECT_EQ(**read_file(dir / "victim"), "untouched");
}

}  // namespace
}  // namespace quorate
