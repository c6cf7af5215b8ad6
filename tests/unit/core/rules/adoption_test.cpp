// What agents refrain from while a cluster is being adopted, which etcd is refused, and the steps
// by which a member changes hands.
#include "core/rules/adoption.hpp"

#include <gtest/gtest.h>

#include "core/rules/checkup/adoptable.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/readiness.hpp"
#include "core/rules/server_adoption.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::adoption {

void make_foreign(State& state, std::uint32_t replica) {
    state.facts.record->replicas[Ordinal{replica}] =
        foreign_entry(running_member(serving_status(replica)));
}

State before_its_first_start() {
    State state = stopped();
    make_foreign(state, 0);
    own(state).claim = VolumeClaim::adopting;
    state.facts.disk->identity.reset();
    return state;
}

TEST(Adoption, AVolumeWithoutAnIdentityIsKnownByItsMember) {
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(before_its_first_start())));
}

TEST(Adoption, AReplicaThatDoesNotServeHoldsTheRolloutUpWhileOthersServe) {
    State state = before_its_first_start();
    state.facts.desired->policy = PodManagement::ordered;
    state.facts.record.reset();
    state.replica.phase = ReplicaPhase::parked;
    EXPECT_FALSE(passes_readiness_probe(state, {}));
    state.facts.none_serves_since = state.now;
    state.now = state.now + state.facts.settings.policy.quorum_lost_after;
    EXPECT_TRUE(passes_readiness_probe(state, {})) << "the quorum may need a pod that comes later";
}

TEST(Adoption, DataThatIsNotTheMembersIsNeitherStartedNorMoved) {
    const std::vector<void (*)(DiskReport&)> mistakes{
        [](DiskReport& disk) { disk = {}; },
        [](DiskReport& disk) { disk.member_id = member_id(1); },
        [](DiskReport& disk) { disk.cluster_id = ClusterId{10}; },
        [](DiskReport& disk) { disk.last.index = LogIndex{499}; }};
    for (const auto mistake : mistakes) {
        State state = before_its_first_start();
        ASSERT_TRUE(holds_its_member(*state.facts.record, Ordinal{0}, *state.facts.disk));
        mistake(*state.facts.disk);
        EXPECT_FALSE(holds_its_member(*state.facts.record, Ordinal{0}, *state.facts.disk));
        EXPECT_EQ("X39 -> parked", moved(turn_replica(state)));
    }
}

TEST(Adoption, ARemovalThatEtcdReportsIsRecordedOnlyInKubernetes) {
    State state = before_its_first_start();
    state.replica.condemned = true;
    state.facts.last_exit = ChildExit{ExitClass::removed, 0, 0, ""};
    EXPECT_EQ("X39 -> parked", moved(turn_replica(state)));
    state.facts.record->home = "db/etcd";
    const auto turn = turn_replica(state);
    EXPECT_EQ("X40 WriteRecord -> examining", moved(turn));
    EXPECT_EQ(VolumeClaim::expelled,
              command_of<WriteRecord>(turn).record.replicas.find(Ordinal{0})->claim);
}

TEST(Adoption, AMemberIsAdoptedOnlyWhenItServes) {
    State state = test::state();
    own(state).claim = VolumeClaim::adopting;
    const auto turn = turn_replica(state);
    EXPECT_EQ("J07 WriteRecord -> serving", moved(turn));
    EXPECT_FALSE(is_adopting(command_of<WriteRecord>(turn).record));
    state.facts.probes[Ordinal{0}].status.serves = false;
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(Adoption, NoVoterIsRemovedWhileAMemberIsForeign) {
    State state = test::state();
    state.members[member_id(1)].phase = MemberPhase::failed;
    ASSERT_EQ(PlanKind::remove, plan_membership(*plan_view(state)).kind);
    make_foreign(state, 2);
    EXPECT_EQ(PlanKind::wait, plan_membership(*plan_view(state)).kind);
    EXPECT_EQ("2 of 3", adoption_progress(*state.facts.record));
}

// --- Refusals ------------------------------------------------------------------------------------

using checkup::AdoptionCase;

AdoptionCase healthy_etcd() {
    AdoptionCase input{{}, member_id(0), serving_status(0).version, disk(), false, 0};
    input.disk.in_use = true;
    for (std::uint32_t i = 0; i < 3; ++i)
        input.etcd.members.push_back({listed(i), serving_status(i), checkup::PeerPort::answers,
                                      checkup::Metrics{}, ContentHash{}});
    return input;
}

TEST(Adoption, EachReasonAgainstItRefusesIt) {
    const std::vector<std::pair<std::string, void (*)(AdoptionCase&)>> cases{
        {"", [](AdoptionCase&) {}},
        {"learner", [](AdoptionCase& in) { in.etcd.members[1].listed.learner = true; }},
        {"name", [](AdoptionCase& in) { in.etcd.members[1].listed.name = listed(2).name; }},
        {"peer-url", [](AdoptionCase& in) { in.etcd.members[1].listed.peer_urls.push_back("x"); }},
        {"alarm", [](AdoptionCase& in) { in.etcd.members[1].status.alarm_corrupt = true; }},
        {"content", [](AdoptionCase& in) { in.etcd.members[1].hash->hash = 7; }},
        {"content", [](AdoptionCase& in) { in.etcd.members[1].hash.reset(); }},
        {"release",
         [](AdoptionCase& in) {
             in.etcd.members[1].status.version = {3, 7, 3};
         }},
        {"release",
         [](AdoptionCase& in) {
             in.binary = {3, 7, 3};
         }},
        {"data", [](AdoptionCase& in) { in.data_is_in_memory = true; }},
        {"data", [](AdoptionCase& in) { in.disk.in_use = false; }},
        {"v2-keys", [](AdoptionCase& in) { in.v2_keys = 1; }},
        {"v2-keys", [](AdoptionCase& in) { in.v2_keys.reset(); }}};
    for (const auto& [check, change] : cases) {
        AdoptionCase input = healthy_etcd();
        change(input);
        EXPECT_EQ(check, refusal_to_adopt(input).value_or(checkup::Finding{}).check);
    }
}

// --- The steps of a handover, for all facts ------------------------------------------------------

template <class Claim>
void whenever_the_step_is(ServerAdoptionStep step, Claim holds) {
    std::size_t cases = 0;
    for (unsigned bits = 0; bits < 3U << 14; ++bits) {
        const auto bit = [bits](unsigned number) { return (bits >> number & 1) != 0; };
        const auto manager = [&](unsigned n) { return bit(n) ? Manager::quorate : Manager::owner; };
        const ServerAdoptionFacts facts{manager(0), manager(1), static_cast<Manager>(bits >> 14),
                                        bit(2),     bit(3),     bit(4),
                                        bit(5),     bit(6),     bit(7),
                                        bit(8),     bit(9),     bit(10),
                                        bit(11),    bit(12),    bit(13)};
        if (next_server_adoption_step(facts).step != step) continue;
        ++cases;
        ASSERT_TRUE(holds(facts)) << bits;
    }
    EXPECT_GT(cases, 0U);
}

TEST(Handover, RestartsAServingMemberOnlyIfTheOthersServeOrAPersonInsists) {
    whenever_the_step_is(ServerAdoptionStep::restart, [](const ServerAdoptionFacts& facts) {
        return facts.is_claimed && (!facts.own_serves || facts.others_serve || facts.is_forced);
    });
}

TEST(Handover, EndsNoEtcdButTheOwnersOnlyOneThatWasAskedToStop) {
    whenever_the_step_is(ServerAdoptionStep::end_former_etcd, [](const ServerAdoptionFacts& facts) {
        return facts.has_restarted && facts.only_member_lingers && facts.running == Manager::owner;
    });
}

TEST(Handover, RestartsNoLeaderThatCanHandOver) {
    whenever_the_step_is(ServerAdoptionStep::restart, [](const ServerAdoptionFacts& facts) {
        return !facts.own_leads || !facts.others_serve;
    });
}

TEST(Handover, GivesNoUnitAMemberToStartWithoutItsData) {
    whenever_the_step_is(ServerAdoptionStep::restart, [](const ServerAdoptionFacts& facts) {
        return facts.goal == Manager::quorate || facts.has_data;
    });
}

TEST(Handover, ClaimsNoFirstMemberBeforeASnapshotIsProven) {
    whenever_the_step_is(ServerAdoptionStep::claim, [](const ServerAdoptionFacts& facts) {
        return facts.goal == Manager::owner || !facts.needs_snapshot;
    });
}

TEST(Handover, LetsNoRunningAgentRecordAnAdoptionThatTheUnitWouldNotKeep) {
    whenever_the_step_is(ServerAdoptionStep::claim, [](const ServerAdoptionFacts& facts) {
        return facts.goal == Manager::owner || facts.running != Manager::quorate ||
               facts.configured == Manager::quorate;
    });
}

TEST(Handover, FinishesAnAdoptionOnlyWithAMemberThatServesAndIsRecorded) {
    whenever_the_step_is(ServerAdoptionStep::finish, [](const ServerAdoptionFacts& facts) {
        return facts.configured == facts.goal &&
               (facts.goal == Manager::owner || (facts.own_serves && facts.is_adopted));
    });
}

}  // namespace quorate::test::adoption
