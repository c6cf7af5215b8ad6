// Memory limits as each kind of cgroup shows them, and when crashes count as a loop.
#include "adapters/status/causes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "adapters/agent/health/crash_loop.hpp"
#include "adapters/places/pod/identity.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::agent {
namespace {

struct OutOfMemory : testing::Test {
    void write(const std::string& file, const std::string& text) {
        std::filesystem::create_directories((root.path() / file).parent_path());
        std::ofstream(root.path() / file) << text << "\n";
    }
    Finding problem_in_a_pod(PodManagement policy) {
        AgentConfig config;
        config.home = "space/db";
        config.network = pod::network_of({{"db", "space"}, "db-headless", Ordinal{0}});
        return causes::out_of_memory(config, group().limit(), policy);
    }
    std::string in_a_pod() {
        const Finding found = problem_in_a_pod(PodManagement::parallel);
        return found.what + "; " + found.next_step.advice;
    }
    process::MemoryGroup group() { return process::MemoryGroup(root.path()); }

    test::TempDir root;
};

TEST_F(OutOfMemory, WithCgroupV2TheLowestLimitAboveCounts) {
    write("proc/self/cgroup", "0::/a/b/c");
    write("sys/fs/cgroup/a/b/c/memory.events", "max 9\noom 4\noom_kill 3\noom_group_kill 0");
    write("sys/fs/cgroup/a/b/c/memory.max", "max");
    write("sys/fs/cgroup/a/b/memory.max", "209715200");
    write("sys/fs/cgroup/a/memory.max", "1073741824");
    EXPECT_EQ(group().oom_kills(), 3U);
    EXPECT_THAT(in_a_pod(), testing::HasSubstr("is limited to 200 MiB"));
    write("sys/fs/cgroup/a/b/memory.peak", "209715200");
    EXPECT_THAT(in_a_pod(), testing::ContainsRegex("used 200 of 200 MiB.*limits.memory=400Mi"));
}

TEST_F(OutOfMemory, ThePodIsDeletedOnlyIfTheRolloutWouldWaitForIt) {
    write("proc/self/cgroup", "0::/a");
    write("sys/fs/cgroup/a/memory.events", "oom_kill 1");
    write("sys/fs/cgroup/a/memory.max", "209715200");
    const auto deletes = testing::Contains("delete");
    EXPECT_THAT(problem_in_a_pod(PodManagement::parallel).next_step.action->arguments,
                testing::Not(deletes));
    EXPECT_THAT(problem_in_a_pod(PodManagement::ordered).next_step.action->arguments, deletes);
}

TEST_F(OutOfMemory, FarBelowTheLimitOfAV1ContainerTheMachineIsTheCause) {
    write("proc/self/cgroup", "4:memory:/kubepods/pod/container\n0::/");
    write("sys/fs/cgroup/memory/memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2");
    write("sys/fs/cgroup/memory/memory.limit_in_bytes", "1073741824");
    write("sys/fs/cgroup/memory/memory.max_usage_in_bytes", "209715200");
    EXPECT_EQ(group().oom_kills(), 2U);
    EXPECT_THAT(in_a_pod(), testing::ContainsRegex("machine ran out of memory.*requests.memory"));
}

TEST(Crashes, AtAnyPaceAreALoopFromTheThirdUntilTheyStop) {
    for (const Span gap : {seconds(1), seconds(20), seconds(110)}) {
        CrashLoop crashes(seconds(10));
        Instant now;
        for (int count = 1; count < 10; ++count) {
            crashes.crashed(now);
            now = now + gap;
            EXPECT_EQ(crashes.is_looping(now), count >= 3) << gap.us << " " << count;
        }
        now = now + CrashLoop::gap_max;
        EXPECT_FALSE(crashes.is_looping(now));
        crashes.crashed(now);
        EXPECT_FALSE(crashes.is_looping(now)) << "a single crash much later";
    }
}

}  // namespace
}  // namespace quorate::agent
