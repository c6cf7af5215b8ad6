// What follows when the scrub finds damage in the files of a running etcd.
#include "core/rules/damage.hpp"

#include <gtest/gtest.h>

#include "core/findings.hpp"
#include "core/lifecycles/restart.hpp"
#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::damage {

State damaged(std::uint32_t replicas) {
    return after(state(0, replicas), HealthChecked{.problem = "", .damage = "a flipped bit"});
}

TEST(Damage, OneOfThreeWaitsForItsTurnToStop) {
    EXPECT_EQ("Y24 -> waiting", moved(turn_restart(damaged(3))));
}

TEST(Damage, AMemberThatTheQuorumNeedsKeepsRunningAndAsksAPerson) {
    const State needed = damaged(2);
    EXPECT_FALSE(turn_restart(needed));
    EXPECT_TRUE(findings_of(diagnose(needed)).at(0).next_step.is(ActionKind::run_verb));
}

TEST(Damage, AMemberWithoutAQuorumIsNotStopped) {
    State state = damaged(3);
    state.restart.phase = RestartPhase::waiting;
    none_serves(state, minutes(1));
    EXPECT_EQ("Y05 -> idle", moved(turn_restart(state)));
}

TEST(Damage, IsForgottenWithTheEtcdThatHadIt) {
    EXPECT_EQ(after(damaged(3), EtcdExited{}).facts.damage, "");
}

TEST(Damage, LargeFilesAreScrubbedLessOften) {
    EXPECT_EQ(scrub_period(Policy{}, Bytes{1 << 20}), minutes(2));
    EXPECT_EQ(scrub_period(Policy{}, Bytes{1 << 30}), seconds(4096));
}

}  // namespace quorate::test::damage
