// The built program runs simulated lives: it prints the verdict first, prints the same for each
// life with the same seed, and exits with the code of the verdict.
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <regex>

#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::test {
namespace {

Ran quorate(std::vector<std::string> words) {
    words.insert(words.begin(), quorate_binary());
    return run(words);
}

std::string first_line(const std::string& text) { return text.substr(0, text.find('\n')); }

// Other parts of the output differ between machines and commits.
std::string digest_in(const std::string& text) {
    std::smatch found;
    return std::regex_search(text, found, std::regex(" digest=([0-9a-f]{16}) ")) ? found.str(1)
                                                                                 : "";
}

constexpr const char* common =
    " commit=(unknown|[0-9a-f]{7,40}(-dirty)?) virtual=[0-9.]+[sy] "
    "events=[1-9][0-9]* events/s=[0-9]+ digest=[0-9a-f]{16} "
    "new_cells=[1-9][0-9]*";

TEST(SimVerbs, TheFirstLineOfALifeIsItsVerdict) {
    const Ran ran = quorate({"sim", "run", "--seed", "7", "--until", "60s"});
    EXPECT_EQ(ran.status, 0) << ran.err;
    EXPECT_TRUE(std::regex_match(first_line(ran.out),
                                 std::regex(std::string("PASS converged seed=7") + common)))
        << ran.out;
    const Ran again = quorate({"sim", "run", "--seed", "7", "--until", "60s", "--trace"});
    EXPECT_EQ(digest_in(first_line(ran.out)), digest_in(first_line(again.out)));
}

TEST(SimVerbs, TheFirstLineOfASwarmIsItsVerdict) {
    const Ran ran = quorate({"sim", "swarm", "--seeds", "1..4", "--until", "60s", "--jobs", "2"});
    EXPECT_EQ(ran.status, 0) << ran.err;
    EXPECT_TRUE(
        std::regex_match(first_line(ran.out),
                         std::regex(std::string("PASS seeds=4 failed=0 parked=[0-4]") + common)))
        << ran.out;
}

class SimProcess : public testing::Test {
  protected:
    Process start(std::vector<std::string> words) {
        words.insert(words.begin(), quorate_binary());
        return {words, log()};
    }
    std::filesystem::path log() const { return folder_ / "log"; }
    bool said(const std::string& what) const {
        return std::regex_search(text_of(log()), std::regex(what));
    }

  private:
    TempDir folder_;
};

constexpr const char* crash = "FAIL crash CRASH seed=[1-9][0-9]* .*commit=(unknown|[0-9a-f]{7,40})";

bool catches(const Process& process, int signal) {
    const std::string status = text_of("/proc/" + std::to_string(process.pid()) + "/status");
    const std::size_t at = status.find("SigCgt:");
    return at != std::string::npos &&
           (std::stoull(status.substr(at + 7), nullptr, 16) >> (signal - 1) & 1) != 0;
}

// A failed assertion ends the program in the middle of a life.
TEST_F(SimProcess, ALifeThatEndsTheProgramSaysWhichItWas) {
    Process life = start({"sim", "run", "--seed", "7", "--until", "10000000s"});
    ASSERT_TRUE(eventually([&] { return catches(life, SIGABRT); }));
    EXPECT_EQ(life.stop(SIGABRT), 12);
    EXPECT_TRUE(said(crash)) << text_of(log());
}

TEST_F(SimProcess, ASwarmOutlivesALifeThatEndsItsProcess) {
    const std::string seeds = "7..1000007";
    Process swarm = start({"sim", "swarm", "--seeds", seeds, "--jobs", "1"});
    ASSERT_TRUE(eventually([&] { return said("seeds, .* 0 failed"); }));
    for (const pid_t one : processes_about(seeds))
        if (one != swarm.pid()) ::kill(one, SIGABRT);
    EXPECT_TRUE(eventually([&] { return said("seeds, .* 1 failed"); })) << "it lives on";
    EXPECT_EQ(swarm.stop(SIGINT), 12);
    EXPECT_TRUE(said(crash)) << text_of(log());
}

// The container image has quorate without its simulator.
TEST(SimVerbs, WhereTheSimulatorIsNotInstalledTheNextStepIsPrinted) {
    const TempDir folder;
    const std::filesystem::path alone = folder / "quorate";
    std::filesystem::copy_file(quorate_binary(), alone);
    const Ran ran = run({alone, "sim", "run", "--seed", "7"});
    EXPECT_EQ(ran.status, 2);
    EXPECT_EQ(ran.out, "");
    EXPECT_NE(ran.err.find("install the package quorate-sim"), std::string::npos) << ran.err;
}

// Options after `sim` belong to the simulator, even those that quorate also has.
TEST(SimVerbs, HelpIsTheSimulators) {
    const Ran of_all = quorate({"sim", "--help"});
    EXPECT_EQ(of_all.status, 0);
    EXPECT_NE(of_all.out.find("Usage: quorate sim COMMAND"), std::string::npos) << of_all.out;
    const Ran of_one = quorate({"sim", "run", "--help"});
    EXPECT_NE(of_one.out.find("Usage: quorate sim run [OPTIONS]"), std::string::npos) << of_one.out;
}

TEST(SimVerbs, WhatIsNoLifeIsRefused) {
    for (const std::vector<std::string>& words :
         {std::vector<std::string>{"sim", "run", "--tape", "/nowhere"},
          {"sim", "run", "--seed", "1", "--faults", "plague"},
          {"sim", "run", "--seed", "1", "--etcd", "2.0"},
          {"sim", "swarm", "--seeds", "4..1"},
          {"sim", "swarm"}}) {
        const Ran ran = quorate(words);
        EXPECT_EQ(ran.status, 2) << words.back();
        EXPECT_TRUE(ran.err.starts_with("quorate: ")) << ran.err;
        EXPECT_EQ(ran.out, "");
    }
}

}  // namespace
}  // namespace quorate::test
