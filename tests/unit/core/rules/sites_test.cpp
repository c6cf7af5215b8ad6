// What the loss of a site costs, and when a take-over loses nothing.
#include "core/rules/sites.hpp"

#include <gtest/gtest.h>

#include "core/lifecycles/tuning.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/site_loss.hpp"
#include "core/rules/take_over.hpp"
#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::sites {

// One letter for each voter.
std::vector<std::string> layout(const std::string& letters) {
    std::vector<std::string> sites;
    for (const char letter : letters)
        sites.emplace_back(1, letter);
    return sites;
}

TEST(SiteLoss, DependsOnWhereTheQuorumsAre) {
    EXPECT_EQ(SiteLoss::stop, cost_of_losing("n", layout("ns")));
    EXPECT_EQ(SiteLoss::stop, cost_of_losing("n", layout("nnss")));
    EXPECT_EQ(SiteLoss::writes, cost_of_losing("n", layout("nns")));
    EXPECT_EQ(SiteLoss::nothing, cost_of_losing("s", layout("nns")));
    EXPECT_EQ(SiteLoss::nothing, cost_of_losing("n", layout("nnsse")));
    EXPECT_EQ(SiteLoss::everything, cost_of_losing("n", layout("nnn")));
}

TEST(SiteLoss, NamesAreSafeToPrint) {
    EXPECT_TRUE(is_site_name("eu-west-1a"));
    for (const char* name : {"", "-x", "a b", "North", "a\x1b[2J"})
        EXPECT_FALSE(is_site_name(name)) << name;
    EXPECT_FALSE(is_site_name(std::string(64, 'a')));
}

// The agent of replica 0.
State in_sites(const std::string& letters) {
    State agent = state(0, static_cast<std::uint32_t>(letters.size()));
    agent.facts.settings.site = letters.substr(0, 1);
    for (auto& [replica, peer] : agent.facts.peers)
        peer.report.site = letters.substr(replica.value, 1);
    return agent;
}
State with_silent(State agent, std::uint32_t replica) {
    silent(agent, replica, minutes(5));
    return agent;
}

TEST(Sites, ASilentVoterOfEqualHalvesKeepsItsVote) {
    EXPECT_EQ("none", answer(turn_member(with_silent(in_sites("nnss"), 3), member_id(3))));
}

TEST(Sites, AVoterWhoseAgentStillReportsIsReplaced) {
    State agent = with_silent(in_sites("nnss"), 3);
    agent.facts.peers[Ordinal{3}].at = now;
    EXPECT_EQ("M17", answer(turn_member(agent, member_id(3))));
}

TEST(Sites, AVoterWhoseAgentHasJustReturnedGetsTimeToServe) {
    const PeerReport report{.lineage = record().lineage,
                            .sequence = 1,
                            .self = {},
                            .others = {},
                            .founded = {},
                            .site = "s"};
    const State agent = after(with_silent(in_sites("nnss"), 3), PeerReported{Ordinal{3}, report});
    EXPECT_EQ("none", answer(turn_member(agent, member_id(3))));
}

TEST(Sites, TheLastVoterOfASiteKeepsItsVote) {
    EXPECT_EQ("M17", answer(turn_member(with_silent(in_sites("nnnss"), 3), member_id(3))));
    EXPECT_EQ("none", answer(turn_member(with_silent(in_sites("nnns"), 3), member_id(3))));
}

TEST(Sites, AFailedVoterThatItsSiteNeedsIsNotRemovedAfterAll) {
    State agent = with_silent(in_sites("nnss"), 3);
    agent.members[member_id(3)].phase = MemberPhase::failed;
    EXPECT_EQ("M24", answer(turn_member(agent, member_id(3))));
}

State wanting_leader_in(const std::string& site, const std::string& letters) {
    State agent = in_sites(letters);
    agent.facts.settings.leader_site = site;
    for (auto& [replica, probe] : agent.facts.probes)
        probe.healthy_since = now - minutes(1);
    return agent;
}

TEST(LeaderSite, GetsTheLeadership) {
    const auto turn = turn_tuning(wanting_leader_in("s", "nns"));
    EXPECT_EQ("I06", answer(turn));
    EXPECT_EQ(member_id(2), command_of<HandOver>(turn).to);
}

TEST(LeaderSite, WaitsForAVoterThatHasJustReturned) {
    State agent = wanting_leader_in("s", "nns");
    agent.facts.probes[Ordinal{2}].healthy_since = now;
    EXPECT_EQ("none", answer(turn_tuning(agent)));
}

TEST(LeaderSite, KeepsTheLeadershipDespiteAFasterDiskElsewhere) {
    State agent = wanting_leader_in("n", "nss");
    agent.facts.syncs = SyncsTimed{milliseconds(50), seconds(1)};
    for (auto& [replica, peer] : agent.facts.peers)
        peer.report.sync_time = milliseconds(1);
    EXPECT_EQ("none", answer(turn_tuning(agent)));
    agent.facts.settings.leader_site.clear();
    EXPECT_EQ("I01", answer(turn_tuning(agent)));
}

DiskReport running_disk(std::uint32_t voters) {
    DiskReport report = disk();
    report.in_use = true;
    report.storage_version = "3.6.0";
    report.members = list_of(voters).members;
    report.last_member_change = LogIndex{10};
    report.consistent_index = LogIndex{500};
    return report;
}
// Replica 0 has served beside all voters, and then no member serves.
State after_loss(const std::string& letters) {
    State agent = after(in_sites(letters), ReplicaProbed{Ordinal{0}, serving_status(0)});
    none_serves(agent, minutes(1));
    return agent;
}
State with_survivor_read(State agent, const DiskReport& report) {
    const CommandId id = pending(agent, ExamineDisk{});
    agent = after(agent, CommandEnded{id, Done{}, report});
    agent.facts.record = with_survivor(agent.facts);
    return agent;
}
bool loses_nothing(const State& agent) { return recovery_plan(agent)->every_quorum_survives; }

TEST(TakeOver, OfAnEqualHalfLosesNothingAndRaisesNoRevision) {
    const auto plan = recovery_plan(with_survivor_read(after_loss("ns"), running_disk(2)));
    EXPECT_FALSE(plan->may_lose);
    EXPECT_EQ(LogIndex{}, plan->bump);
}

TEST(TakeOver, MayLoseIfTheLostVotersAreAQuorum) {
    EXPECT_FALSE(loses_nothing(with_survivor_read(after_loss("nss"), running_disk(3))));
}

TEST(TakeOver, MayLoseAfterARestartOfEtcd) {
    const State restarted = after(after_loss("ns"), EtcdExited{});
    State agent = restarted;
    agent.facts.etcd_running = true;
    EXPECT_FALSE(loses_nothing(with_survivor_read(agent, running_disk(2))));
}

TEST(TakeOver, MayLoseIfNotEveryVoterHasAppliedAChangeOfMembers) {
    DiskReport report = running_disk(2);
    report.last_member_change = report.consistent_index = LogIndex{501};
    EXPECT_FALSE(loses_nothing(with_survivor_read(after_loss("ns"), report)));
}

TEST(TakeOver, MayLoseIfTheBackupHasMore) {
    State agent = after_loss("ns");
    agent.facts.settings.backs_up = true;
    DiskReport report = running_disk(2);
    report.revision = Revision{590};
    agent = with_survivor_read(agent, report);
    agent.facts.backup = {AskBackup{record().lineage, record().epoch, record().cluster_id, ""}, now,
                          BackupRead{.newest = Revision{591}}};
    EXPECT_FALSE(loses_nothing(agent));
    agent.facts.backup.read->newest = Revision{590};
    EXPECT_TRUE(loses_nothing(agent));
}

State with_second_survivor(State agent) {
    agent.facts.peers[Ordinal{1}].report.reach = agent.facts.reach;
    agent.facts.record->replicas[Ordinal{1}].surviving = agent.facts.reach->last;
    return agent;
}

TEST(TakeOver, OfTwoVotersNeedsBoth) {
    const State agent = with_survivor_read(after_loss("nnss"), running_disk(4));
    EXPECT_FALSE(loses_nothing(agent));
    EXPECT_TRUE(loses_nothing(with_second_survivor(agent)));
}

TEST(TakeOver, RaisesRevisionsUnlessTheOtherSurvivorReportsItsStoppedVolume) {
    State agent = with_second_survivor(with_survivor_read(after_loss("nnss"), running_disk(4)));
    agent.facts.record->rebuild = Rebuild{Ordinal{0}, disk().last, {}, "token"};
    EXPECT_NE(LogIndex{}, bump_of_rebuild(agent));
    agent.facts.peers[Ordinal{1}].report.reach->voters.clear();
    EXPECT_EQ(LogIndex{}, bump_of_rebuild(agent));
}

}  // namespace quorate::test::sites
