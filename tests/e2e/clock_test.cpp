// Jumps of the wall clock while agents run are logged and change nothing
// (docs/etcd-facts.md#clocks).
#include <gtest/gtest.h>

#include <chrono>
#include <fstream>

#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
using namespace std::chrono_literals;
namespace {

struct Clock : Lifecycle {
    void SetUp() override {
        Lifecycle::SetUp();
        std::ofstream(shift_s_, std::ios::binary) << std::string(sizeof(std::int64_t), '\0');
    }

    // Written in place, because running processes have mapped the file.
    void shift(std::chrono::seconds by) {
        const std::int64_t seconds = by.count();
        std::fstream file(shift_s_, std::ios::binary | std::ios::in | std::ios::out);
        file.write(reinterpret_cast<const char*>(&seconds), sizeof(seconds));
        ASSERT_TRUE(file.flush());
    }

    // etcd is linked statically, so the shift affects only quorate's own processes.
    Cluster::Words with_shifted_clock(const Cluster::Words& up) const {
        Cluster::Words words = {"env", "LD_PRELOAD=" QUORATE_SHIFTED_CLOCK,
                                "QUORATE_SHIFTED_BY=" + shift_s_.string()};
        words.insert(words.end(), up.begin(), up.end());
        return words;
    }

    void await_output(const std::string& jump) {
        cluster().await("word of " + jump, [&] {
            for (const std::uint32_t replica : {0U, 1U, 2U}) {
                const fs::path log = cluster().agent_log(replica);
                if (text_of(log).find("clock jumped by " + jump) == std::string::npos) return false;
            }
            return true;
        });
    }

  private:
    TempDir dir_;
    fs::path shift_s_ = dir_ / "seconds";
};

TEST_F(Clock, AJumpIsReportedAndChangesNothing) {
    form({.replicas = 3, .set = {"unresponsive_after=60s"}, .run_by = [this](Cluster::Words up) {
              return with_shifted_clock(up);
          }});
    const auto ids = cluster().member_ids(3);
    const std::vector<pid_t> agents = {cluster().agent_pid(0), cluster().agent_pid(1),
                                       cluster().agent_pid(2)};
    shift(24h);
    await_output("86");
    EXPECT_TRUE(writer().goes_on());
    shift(-1h);
    await_output("-");
    EXPECT_TRUE(writer().goes_on());
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    for (const int replica : {0, 1, 2}) {
        EXPECT_TRUE(alive(agents[static_cast<std::size_t>(replica)]));
        EXPECT_TRUE(cluster().set_aside(replica).empty());
    }
}

}  // namespace
}  // namespace quorate::e2e
