// What an agent answers to probes and load balancers.
#include "adapters/status/pages.hpp"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/core/world.hpp"

namespace quorate::agent {
namespace {

// `home`: of a pod; a server has none.
http::Page readiness_without_quorum(const std::string& home) {
    State state = test::state();
    state.facts.settings.home = home;
    state.facts.desired = Desired{3, PodManagement::ordered};
    state.cluster.phase = ClusterPhase::quorum_lost;
    return probe_page("/readyz", state, MemberStatus{}, Beside::nothing);
}

TEST(Readyz, FailsOnAServerWithoutAQuorum) { EXPECT_EQ(readiness_without_quorum("").status, 503U); }

TEST(Readyz, PassesInAnOrderedPodWithoutAQuorumSoThatTheNextPodIsCreated) {
    EXPECT_EQ(readiness_without_quorum("space/db").status, 200U);
}

}  // namespace
}  // namespace quorate::agent
