// A program in another container: both ends are processes of this machine that share a directory,
// and the program is a shell.
#include "adapters/process/relay.hpp"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <fstream>
#include <iterator>

#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::process {
namespace {

namespace fs = std::filesystem;
using test::eventually;
using test::Process;

struct Relay : testing::Test {
    Relay() {
        fs::create_directories(dir / "shared");
        fs::create_directories(dir / "own");
        write("first");
    }

    void write(const std::string& text) const { std::ofstream(dir / "own" / "client.crt") << text; }

    template <class Work>
    static Process fork_to(Work work) {
        const pid_t pid = ::fork();
        if (pid == 0) ::_exit(work());
        return Process(pid);
    }
    // Exits with the program's status, or with 99 if there was no program.
    Process request(Span patience = hours(1)) const {
        const RequestSpec spec{
            dir / "shared", {dir / "own" / "client.crt"}, patience, milliseconds(20)};
        return fork_to([&] {
            const auto ended = process::request(spec);
            if (!ended) return 99;
            return ended->signal != 0 ? 128 + ended->signal : ended->status;
        });
    }
    Process serve(const std::string& script) const {
        const ServeSpec spec{
            dir / "shared", "/bin/sh", {"-c", script}, {"PATH=/usr/bin:/bin", "OUT=" + out()}};
        return fork_to([&] {
            process::serve(spec);
            return 0;
        });
    }

    std::string out() const { return dir / "out"; }
    std::vector<std::string> words() const {
        std::ifstream file(out());
        return {std::istream_iterator<std::string>(file), {}};
    }
    bool await_words(std::size_t count) const {
        return eventually([&] { return words().size() >= count; });
    }

    test::TempDir dir;
};

constexpr const char* stays = "echo $$ >> $OUT; exec sleep 1000";
// Prints each request to end, and ends half a second after the first one.
constexpr const char* counts_terms =
    "trap 'echo term >> $OUT; asked=1' TERM; echo $$ >> $OUT; "
    "until [ $asked ]; do sleep 0.02; done; sleep 0.5; exit 4";

TEST_F(Relay, StartsTheProgramOnceForEachRequestAndEndsAsItDid) {
    const Process serving = serve("echo $$ >> $OUT; exit 3");
    EXPECT_EQ(request().await_exit(), 3);
    EXPECT_EQ(request().await_exit(), 3);
    EXPECT_EQ(words().size(), 2U);
}

TEST_F(Relay, ReportsTheSignalThatEndedTheProgram) {
    const Process serving = serve("kill -KILL $$");
    EXPECT_EQ(request().await_exit(), 128 + SIGKILL);
}

TEST_F(Relay, ASecondSigtermDoesNotReachTheProgram) {
    Process serving = serve(counts_terms);
    Process requesting = request();
    ASSERT_TRUE(await_words(1));
    requesting.signal(SIGTERM);
    ASSERT_TRUE(await_words(2));
    serving.signal(SIGTERM);  // as the kubelet does when the pod ends
    EXPECT_EQ(requesting.await_exit(), 4);
    EXPECT_EQ(serving.await_exit(), 0);
    EXPECT_EQ(words().size(), 2U) << test::text_of(out());
}

TEST_F(Relay, OnlyTheRequestStopsTheProgram) {
    Process serving = serve(
        "trap 'echo term >> $OUT; exit 4' TERM; trap 'echo usr1 >> $OUT' USR1; echo $$ >> $OUT; "
        "while :; do sleep 0.02; done");
    Process requesting = request();
    ASSERT_TRUE(await_words(1));
    serving.signal(SIGTERM);
    requesting.signal(SIGUSR1);
    ASSERT_TRUE(await_words(2));
    EXPECT_EQ(words().back(), "usr1");
    EXPECT_EQ(requesting.stop(SIGTERM), 4);
    EXPECT_EQ(serving.await_exit(), 0);
}

TEST_F(Relay, AProgramDoesNotOutliveItsRequest) {
    const Process serving = serve(stays);
    Process requesting = request();
    ASSERT_TRUE(await_words(1));
    requesting.kill();
    EXPECT_TRUE(eventually([&] { return !test::alive(std::stoi(words().front())); }));
    const Process next = request();
    EXPECT_TRUE(await_words(2));
}

TEST_F(Relay, ARequestDoesNotOutliveTheOtherContainer) {
    Process serving = serve(stays);
    Process requesting = request();
    ASSERT_TRUE(await_words(1));
    serving.kill();
    EXPECT_EQ(requesting.await_exit(), 99);
}

TEST_F(Relay, ARequestThatIsNotAnsweredEnds) {
    EXPECT_EQ(request(milliseconds(10)).await_exit(), 99);
    Process requesting = request();
    ASSERT_TRUE(eventually([&] { return fs::exists(dir / "shared" / "socket"); }));
    EXPECT_EQ(requesting.stop(SIGTERM), 0);
}

TEST_F(Relay, FilesAreThereBeforeTheProgramAndAreRenewedForItsGroupAlone) {
    const fs::path copy = dir / "shared" / "client.crt";
    const Process serving = serve("cat " + copy.string() + " >> $OUT; exec sleep 1000");
    const Process requesting = request();
    ASSERT_TRUE(await_words(1));
    EXPECT_EQ(words().front(), "first");
    EXPECT_EQ(fs::status(copy).permissions(),
              fs::perms::owner_read | fs::perms::owner_write | fs::perms::group_read);
    write("second");
    EXPECT_TRUE(eventually([&] { return test::text_of(copy) == "second"; }));
}

}  // namespace
}  // namespace quorate::process
