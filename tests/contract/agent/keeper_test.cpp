// The child of a Keeper, which is a shell here.
#include "adapters/process/keeper.hpp"

#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <iterator>

#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

struct KeptChild : testing::Test {
    process::KeptProgram shell(const std::string& script) const {
        process::KeptProgram spec;
        spec.name = "control plane";
        spec.program = "/bin/sh";
        spec.arguments = {"-c", script};
        spec.environment = {"PATH=/usr/bin:/bin", "OUT=" + out().string()};
        spec.backoff = {milliseconds(10), milliseconds(40)};
        spec.grace = hours(1);
        return spec;
    }
    void make(process::KeptProgram spec) {
        keeper.emplace(
            loop, std::move(spec),
            process::Keeper::Hooks{[this](const std::string& line) { lines += line + "\n"; }});
    }
    void start(process::KeptProgram spec) {
        make(std::move(spec));
        keeper->allow_start(true);
    }

    template <class Condition>
    bool await(Condition condition) {
        const auto deadline = std::chrono::steady_clock::now() + test::patience;
        while (!condition()) {
            if (std::chrono::steady_clock::now() > deadline) return false;
            loop.run_for(milliseconds(20));
        }
        return true;
    }
    bool await_words(std::size_t count) {
        return await([&] { return words().size() >= count; });
    }

    fs::path out() const { return dir / "out"; }
    std::vector<std::string> words() const {
        std::ifstream file(out());
        return {std::istream_iterator<std::string>(file), {}};
    }
    static bool exists(const std::string& pid) { return test::alive(std::stoi(pid)); }

    test::TempDir dir;
    Loop loop;
    std::string lines;
    std::optional<process::Keeper> keeper;
};

// Prints its pid, and runs on.
constexpr const char* stays = "echo $$ >> $OUT; exec sleep 1000";
// Ends in order when it is asked to, and prints that.
constexpr const char* ends_in_order =
    "trap 'echo bye >> $OUT; exit 0' TERM; echo $$ >> $OUT; while :; do sleep 0.02; done";

TEST_F(KeptChild, IsNotStartedUntilThatIsAllowed) {
    make(shell(stays));
    keeper->allow_start(false);
    EXPECT_FALSE(keeper->running());
    keeper->allow_start(true);
    EXPECT_TRUE(keeper->running());
    EXPECT_TRUE(await_words(1));
}

TEST_F(KeptChild, IsLeftAloneWhileNoStartIsAllowed) {
    start(shell(stays));
    ASSERT_TRUE(await_words(1));
    keeper->allow_start(false);
    keeper->allow_start(true);
    EXPECT_TRUE(keeper->running());
    EXPECT_TRUE(exists(words().front()));
    EXPECT_EQ(keeper->pid(), std::stoi(words().front()));
}

TEST_F(KeptChild, ThatEndedByItselfIsStartedAgainReportedAndCounted) {
    start(shell("echo $$ >> $OUT; exit 3"));
    ASSERT_TRUE(await_words(3));
    EXPECT_GE(keeper->exits(), 2U);
    EXPECT_NE(lines.find("control plane: exited unexpectedly, exit status 3; restarting in"),
              std::string::npos)
        << lines;
    EXPECT_EQ(keeper->last_exit(), "exited unexpectedly, exit status 3");
}

TEST_F(KeptChild, ThatEndedWaitsUntilAStartIsAllowed) {
    start(shell(stays));
    ASSERT_TRUE(await_words(1));
    keeper->allow_start(false);
    ::kill(std::stoi(words().front()), SIGKILL);
    ASSERT_TRUE(await([&] { return keeper->exits() == 1; }));
    // This is longer than the longest pause before a new start.
    Timer later(loop);
    bool passed = false;
    later.set(milliseconds(200), [&] { passed = true; });
    ASSERT_TRUE(await([&] { return passed; }));
    EXPECT_FALSE(keeper->running());
    keeper->allow_start(true);
    EXPECT_TRUE(await_words(2));
}

TEST_F(KeptChild, ThatMayExitIsStartedAgainWithoutAFailure) {
    process::KeptProgram spec = shell("echo $$ >> $OUT");
    spec.may_exit = true;
    start(spec);
    ASSERT_TRUE(await_words(2));
    EXPECT_EQ(keeper->exits(), 0U) << lines;
}

TEST_F(KeptChild, ThatCannotBeStartedIsTriedAgain) {
    process::KeptProgram spec = shell("");
    spec.program = dir / "missing";
    start(spec);
    EXPECT_TRUE(await([&] { return keeper->exits() >= 2; }));
    EXPECT_NE(lines.find("missing: cannot run: No such file or directory; restarting"),
              std::string::npos)
        << lines;
}

TEST_F(KeptChild, IsAwayWhenItsStopIsReported) {
    start(shell(ends_in_order));
    ASSERT_TRUE(await_words(1));
    std::vector<std::string> words_then;
    bool existed_then = true;
    bool notified = false;
    keeper->stop([&] {
        words_then = words();
        existed_then = exists(words_then.front());
        notified = true;
    });
    EXPECT_FALSE(keeper->running()) << "it is on its way out";
    ASSERT_TRUE(await([&] { return notified; }));
    EXPECT_EQ(words_then.back(), "bye");
    EXPECT_FALSE(existed_then);
    EXPECT_EQ(keeper->exits(), 0U);
}

TEST_F(KeptChild, ThatDoesNotRunIsStoppedAtOnce) {
    make(shell(stays));
    bool notified = false;
    keeper->stop([&] { notified = true; });
    EXPECT_TRUE(notified);
}

TEST_F(KeptChild, AskedTwiceToStopItAnswersBoth) {
    start(shell(ends_in_order));
    ASSERT_TRUE(await_words(1));
    int notified = 0;
    keeper->stop([&] { ++notified; });
    keeper->stop([&] { ++notified; });
    EXPECT_TRUE(await([&] { return notified == 2; }));
}

TEST_F(KeptChild, ThatDoesNotStopIsKilledAfterItsGraceWithAllItStarted) {
    process::KeptProgram spec =
        shell("trap '' TERM; sleep 1000 & echo $! >> $OUT; while :; do sleep 0.02; done");
    spec.grace = milliseconds(50);
    start(spec);
    ASSERT_TRUE(await_words(1));
    bool notified = false;
    keeper->stop([&] { notified = true; });
    ASSERT_TRUE(await([&] { return notified; }));
    EXPECT_TRUE(await([&] { return !exists(words().front()); }));
    EXPECT_NE(lines.find("killed"), std::string::npos) << lines;
}

TEST_F(KeptChild, ThatWasStoppedIsStartedWhenThatIsAllowedAgain) {
    start(shell(ends_in_order));
    ASSERT_TRUE(await_words(1));
    bool notified = false;
    keeper->stop([&] { notified = true; });
    ASSERT_TRUE(await([&] { return notified; }));
    EXPECT_FALSE(keeper->running());
    keeper->allow_start(true);
    EXPECT_TRUE(keeper->running());
}

TEST_F(KeptChild, ThatLeftIsNeverStartedAgain) {
    start(shell(ends_in_order));
    ASSERT_TRUE(await_words(1));
    bool notified = false;
    keeper->leave([&] { notified = true; });
    keeper->allow_start(true);
    ASSERT_TRUE(await([&] { return notified; }));
    keeper->allow_start(true);
    EXPECT_FALSE(keeper->running());
}

TEST_F(KeptChild, GetsTheSignalsThatArePassedOn) {
    start(
        shell("for s in HUP USR1 USR2; do trap \"echo $s >> $OUT\" $s; done; echo ready >> $OUT; "
              "while :; do sleep 0.02; done"));
    ASSERT_TRUE(await_words(1));
    std::size_t seen = 1;
    for (const auto& [number, name] :
         {std::pair(SIGHUP, "HUP"), std::pair(SIGUSR1, "USR1"), std::pair(SIGUSR2, "USR2")}) {
        keeper->signal(number);
        ASSERT_TRUE(await_words(++seen)) << name;
        EXPECT_EQ(words().back(), name);
    }
    EXPECT_EQ(keeper->exits(), 0U);
}

TEST_F(KeptChild, HasExactlyTheEnvironmentItWasGiven) {
    ::setenv("QUORATE_SECRET", "not for it", 1);
    start(shell("env > $OUT.new; mv $OUT.new $OUT; exec sleep 1000"));
    ASSERT_TRUE(await_words(1));
    ::unsetenv("QUORATE_SECRET");
    std::vector<std::string> names;
    for (const std::string& word : words())
        names.push_back(word.substr(0, word.find('=')));
    std::sort(names.begin(), names.end());
    EXPECT_EQ(names, (std::vector<std::string>{"OUT", "PATH", "PWD"})) << "the shell adds PWD";
}

}  // namespace
}  // namespace quorate::agent
