// The journals of a release after many kinds of events.
#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

struct Journals : Lifecycle {};

// Each case ends with this check. Here the journals have the most variety: claims that belonged to
// members before, a pod that was killed, and one that was deleted.
TEST_F(Journals, EveryOneReplaysElsewhere) {
    form();
    cluster().scale(1);
    cluster().await_steady(1);
    cluster().scale(3);
    cluster().await_steady(3);
    cluster().delete_pod(0, {"--force", "--grace-period=0"});
    cluster().await_steady(3);
    cluster().end();
    EXPECT_EQ(cluster().unreplayable(), "");
    for (const int i : {0, 1, 2}) {
        const std::string printed = cluster().replay_output(i);
        EXPECT_NE(printed.find("events agree"), std::string::npos) << printed;
    }
    cluster().install();
    cluster().await_steady(3);
    expect_writes_go_on();
}

}  // namespace
}  // namespace quorate::kube_e2e
