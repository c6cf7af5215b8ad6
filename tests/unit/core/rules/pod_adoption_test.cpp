// What a pod writes to the record before its agent starts, and when it refuses.
#include "core/rules/pod_adoption.hpp"

#include <gtest/gtest.h>

#include "core/rules/adoption.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::takeover {

// The first pod of three that is replaced.
PodAdoptionFacts first_pod() {
    PodAdoptionFacts facts;
    facts.self = Ordinal{2};
    facts.addresses = settings().addresses;
    facts.replicas = 3;
    facts.token = adoption_token(ClusterId{9}, 3);
    facts.binary = {3, 6, 16};
    facts.new_lineage = {"new"};
    facts.disk = disk(2);
    facts.disk.identity.reset();
    facts.disk.members = {listed(0), listed(1), listed(2)};
    facts.foreign_pods = {Ordinal{0}, Ordinal{1}};
    facts.list = MemberList{Freshness::linearizable, ClusterId{9}, facts.disk.members};
    facts.statuses[Ordinal{0}] = serving_status(0);
    return facts;
}

PodAdoptionStep step_of(const PodAdoptionFacts& facts) {
    return next_pod_adoption_step(facts).step;
}

std::string claims_written(const PodAdoptionFacts& facts) {
    if (step_of(facts) != PodAdoptionStep::write_record)
        return next_pod_adoption_step(facts).because;
    std::string text;
    for (const auto& [replica, entry] : record_after_adoption(facts).replicas)
        text += std::string(name_of_enumerator(entry.claim)) + ":" +
                std::to_string(entry.member_id.value) + " ";
    return text;
}

TEST(Takeover, TheFirstPodRecordsAllMembersAndARestartRepeatsNothing) {
    PodAdoptionFacts facts = first_pod();
    EXPECT_EQ("foreign:100 foreign:101 adopting:102 ", claims_written(facts));
    facts.record = record_after_adoption(facts);
    EXPECT_EQ(PodAdoptionStep::start_agent, step_of(facts));
}

TEST(Takeover, OnlyAQuorumSaysThatAMemberWasRemoved) {
    PodAdoptionFacts facts = first_pod();
    facts.list->members.pop_back();
    facts.disk.members.pop_back();
    EXPECT_EQ("foreign:100 foreign:101 expelled:0 ", claims_written(facts));
    facts.list.reset();
    EXPECT_EQ(PodAdoptionStep::ask_members, step_of(facts));
    facts.asked_for = adoption_patience;
    EXPECT_EQ("foreign:100 foreign:101 adopting:102 ", claims_written(facts));
}

TEST(Takeover, ALaterPodKeepsHowFarItsMemberHadReached) {
    PodAdoptionFacts facts = first_pod();
    facts.record = record_after_adoption(facts);
    facts.self = Ordinal{0};
    facts.foreign_pods = {Ordinal{1}};
    facts.statuses = {};
    EXPECT_EQ(LogIndex{500}, record_after_adoption(facts).replicas[Ordinal{0}].high_water.index);
}

TEST(Takeover, AfterARollbackTheMembersAreForeignAgainUnderTheirNewIds) {
    PodAdoptionFacts facts = first_pod();
    facts.record = record();
    for (ListedMember& member : facts.list->members)
        member.id.value += 100;
    EXPECT_EQ("foreign:200 foreign:201 adopting:202 ", claims_written(facts));
}

TEST(Takeover, ALearnerThatAnAgentHasAddedIsNoForeignMember) {
    PodAdoptionFacts facts = first_pod();
    facts.list->members.pop_back();
    facts.record = record_after_adoption(facts);
    facts.list->members.push_back(listed(2));
    facts.list->members.back().learner = true;
    EXPECT_EQ(PodAdoptionStep::start_agent, step_of(facts));
}

TEST(Takeover, AnEmptyVolumeWithATokenFoundsNothing) {
    PodAdoptionFacts facts = first_pod();
    facts.disk = {};
    facts.foreign_pods.clear();
    facts.list.reset();
    facts.asked_for = adoption_patience;
    EXPECT_EQ(PodAdoptionStep::ask_members, step_of(facts));
    facts.token.clear();
    EXPECT_EQ(PodAdoptionStep::start_agent, step_of(facts));
}

TEST(Takeover, EachReasonAgainstItRefusesIt) {
    const std::vector<std::pair<std::string, void (*)(PodAdoptionFacts&)>> cases{
        {"is not set", [](PodAdoptionFacts& in) { in.token.clear(); }},
        {"is not set", [](PodAdoptionFacts& in) { in.token.clear(), in.disk = {}; }},
        {"is not set", [](PodAdoptionFacts& in) { in.token.clear(), in.foreign_pods.clear(); }},
        {"another cluster", [](PodAdoptionFacts& in) { in.list->cluster_id = ClusterId{10}; }},
        {"another replicaCount", [](PodAdoptionFacts& in) { in.replicas = 5; }},
        {"no pod", [](PodAdoptionFacts& in) { in.list->members.push_back(listed(3)); }},
        {"no pod",
         [](PodAdoptionFacts& in) {
             in.list.reset();
             in.asked_for = adoption_patience;
             in.addresses[2].peer_url = "http://elsewhere:2380";
         }},
        {"minor release", [](PodAdoptionFacts& in) { in.binary.minor = 7; }},
        {"minor release",
         [](PodAdoptionFacts& in) { in.statuses = {}, in.disk.cluster_version = "3.5.0"; }},
        {"earlier cluster",
         [](PodAdoptionFacts& in) { in.record = record(), in.record->cluster_id = ClusterId{10}; }},
        {"was under way",
         [](PodAdoptionFacts& in) { in.record = record(), in.record->rebuild.emplace(); }}};
    for (const auto& [text, change] : cases) {
        PodAdoptionFacts facts = first_pod();
        change(facts);
        const auto [step, because] = next_pod_adoption_step(facts);
        EXPECT_EQ(PodAdoptionStep::refuse, step) << text;
        EXPECT_NE(std::string(because).find(text), std::string::npos) << because;
    }
}

}  // namespace quorate::test::takeover
