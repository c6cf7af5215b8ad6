// Each row of the table of a server's standing.
#include "core/server/standing.hpp"

#include <gtest/gtest.h>

#include "core/wire/server.hpp"
#include "tests/unit/core/server/three_servers.hpp"

namespace quorate::server {
namespace {

using test::server_name;

// Server 0 has a majority, and its agent runs.
struct ServerStanding : testing::Test {
    ServerStanding() {
        facts.published = AgentStart{};
        standing.hold = Hold::none;
    }

    // The rules and then the commands. The standing is kept for the next call.
    std::string decided(Trigger trigger = Trigger::other) {
        facts.trigger = trigger;
        const Agreement agreement{is_confirmed ? &state() : nullptr, &acceptor, is_confirmed};
        const Verdict verdict = judge_standing(standing, facts, agreement);
        entry = journal_entry(standing, facts, agreement, verdict);
        standing = verdict.standing;
        facts.receipt.reset();
        std::string words;
        for (const auto* names : {&entry.rules, &entry.commands})
            for (const std::string& name : *names)
                words += (words.empty() ? "" : " ") + name;
        return words;
    }
    consensus::SharedState& state() { return acceptor.accepted->state; }
    void answered(consensus::Reception reception, std::uint64_t give_ups, Epoch epoch = {}) {
        facts.receipt = {{server_name(1), 1, give_ups, "", 0}, reception, {}, epoch};
    }
    KubeadmNode& on_kubeadm() {
        return facts.machine.kubeadm.emplace(KubeadmNode{.etcd_manifest = Presence::gone});
    }

    consensus::Acceptor acceptor = test::acceptor_of_three();
    bool is_confirmed = true;
    Facts facts{server_name(0)};
    OwnStanding standing;
    JournalEntry entry;
};

TEST_F(ServerStanding, StaysAsItIsWhileNothingHappens) { EXPECT_EQ(decided(Trigger::look), ""); }

TEST_F(ServerStanding, TheAgentStartsOnlyWithAConfirmedState) {
    standing = {};
    facts.published.reset();
    EXPECT_EQ(decided(), "");
    facts.published = AgentStart{};
    EXPECT_EQ(decided(), "SV23 allow_agent");
}

TEST_F(ServerStanding, AServerWithoutItsDirectoryKillsEtcd) {
    facts.machine.directory = Directory::gone;
    EXPECT_EQ(decided(Trigger::look), "SV02 kill_etcd exit_without_directory");
}

TEST_F(ServerStanding, AnUnlistedServerMarksItsDirectoryUntilTheMarkIsThere) {
    state().servers.erase(Ordinal{0});
    EXPECT_EQ(decided(), "SV04 confirm_removal");
    EXPECT_EQ(decided(Trigger::look), "SV03 confirm_removal");
    facts.machine.directory = Directory::marked_as_removed;
    EXPECT_EQ(decided(Trigger::look), "SV01 exit_removed");
}

TEST_F(ServerStanding, ARemovalCountsUnlessASideThatWasGivenUpReportsIt) {
    acceptor.accepted->rank.give_ups = 1;
    answered(consensus::Reception::removed, 0);
    EXPECT_EQ(decided(), "");
    answered(consensus::Reception::removed, 1);
    EXPECT_EQ(decided(), "SV05 confirm_removal");
}

TEST_F(ServerStanding, AReloadLeavesTheChildrenAlone) {
    EXPECT_EQ(decided(Trigger::reload), "SV06 exit_to_reload");
}

TEST_F(ServerStanding, ASecondStopKills) {
    EXPECT_EQ(decided(Trigger::stop), "SV08 stop_children");
    EXPECT_EQ(decided(Trigger::stop), "SV07 kill_children");
    EXPECT_EQ(decided(Trigger::children_stopped), "SV09 exit_stopped");
}

TEST_F(ServerStanding, ASideThatWasGivenUpStopsOnlyForALaterEpoch) {
    answered(consensus::Reception::welcome, 1, Epoch{1});
    EXPECT_EQ(decided(), "");
    answered(consensus::Reception::welcome, 1, Epoch{2});
    EXPECT_EQ(decided(), "SV10");
    facts.published = AgentStart{standing.given_up_by};
    EXPECT_EQ(decided(), "SV16 restart_agent");
}

TEST_F(ServerStanding, AGiveUpEndsWithTheRemovalOfTheOtherSide) {
    standing.given_up_by = server_name(1);
    EXPECT_EQ(decided(), "");
    state().servers.erase(Ordinal{1});
    EXPECT_EQ(decided(), "SV11");
}

TEST_F(ServerStanding, TheFirstSplitIsRemembered) {
    facts.has_met_a_split = true;
    EXPECT_EQ(decided(), "SV12");
    EXPECT_EQ(decided(), "");
}

TEST_F(ServerStanding, OnlyAMachineWithoutAMajorityTakesItselfForACopy) {
    facts.original = Copy::suspected;
    EXPECT_EQ(decided(), "");
    is_confirmed = false;
    EXPECT_EQ(decided(), "SV13");
    facts.original = Copy::confirmed;
    EXPECT_EQ(decided(), "SV14");
    facts.original = Copy::unsuspected;
    EXPECT_EQ(decided(), "SV15");
}

TEST_F(ServerStanding, APauseStopsEtcdAfterTheAgent) {
    facts.machine.is_paused = true;
    EXPECT_EQ(decided(Trigger::look), "SV18 stop_children");
    EXPECT_EQ(decided(Trigger::look), "");
    EXPECT_EQ(decided(Trigger::children_stopped), "SV17 stop_etcd");
    facts.machine.is_paused = false;
    EXPECT_EQ(decided(Trigger::look), "SV23 allow_agent");
}

TEST_F(ServerStanding, AStaticPodHoldsTheAgentBack) {
    on_kubeadm().etcd_manifest = Presence::there;
    standing.control_plane = Epoch{1};
    EXPECT_EQ(decided(Trigger::look), "SV22 hold_agent");
}

TEST_F(ServerStanding, AResetIsNotedAndTheLastServerLeavesAlone) {
    using enum Presence;
    on_kubeadm() = {gone, gone, gone, gone, gone, gone};
    EXPECT_EQ(decided(Trigger::look), "SV19 SV20 hold_agent note_reset");
    facts.machine.kubeadm->was_reset = facts.is_last_server = true;
    EXPECT_EQ(decided(Trigger::look), "SV21 mark_as_removed");
}

TEST_F(ServerStanding, TheControlPlaneRestartsOnceForANewEpoch) {
    on_kubeadm();
    state().record->replicas[Ordinal{0}].member_id = facts.voter = MemberId{5};
    EXPECT_EQ(decided(), "SV24 restart_control_plane");
    EXPECT_EQ(decided(), "");
}

TEST_F(ServerStanding, AnEntryReplaysFromItsBytesUnlessItWasChanged) {
    answered(consensus::Reception::welcome, 1, Epoch{2});
    decided();
    JournalEntry read = wire::decode_server_entry(wire::encode(entry)).value();
    EXPECT_TRUE(replays(read));
    read.after.given_up_by = {};
    EXPECT_FALSE(replays(read));
}

TEST_F(ServerStanding, AnEntryHasNoSecrets) {
    state().files = {{"token", "the secret"}};
    decided(Trigger::stop);
    EXPECT_EQ(wire::encode(entry).find("the secret"), std::string::npos);
}

}  // namespace
}  // namespace quorate::server
