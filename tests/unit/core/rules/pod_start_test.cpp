// What a pod decides before its agent starts.
#include <gtest/gtest.h>

#include "core/rules/former_installation.hpp"
#include "core/rules/used_beginning.hpp"
#include "core/rules/vcluster_restore.hpp"

namespace quorate {
namespace {

const Installation first{"set-1", "service-1"};
const Installation second{"set-2", "service-2"};

InstallationFacts found_by(const Installation& installation) {
    return {.installation = installation,
            .volume = Remains{"claim", InstallationMark{first, "claim"}, true},
            .authority = Remains{"secret", InstallationMark{first, "secret"}, true}};
}

InstallationFacts without_marks(InstallationFacts facts) {
    facts.volume->mark.reset();
    facts.authority->mark.reset();
    return facts;
}

TEST(FormerInstallation, ItsOwnRemainsLetAPodStartWhateverWasChosen) {
    InstallationFacts facts = found_by(first);
    facts.choice = FormerDataChoice::set_aside;
    EXPECT_EQ(next_installation_step(facts), InstallationStep::start);
}

TEST(FormerInstallation, EitherRemainsAloneNeedAPerson) {
    for (const auto gone : {&InstallationFacts::volume, &InstallationFacts::authority}) {
        InstallationFacts facts = found_by(second);
        (facts.*gone).reset();
        EXPECT_EQ(next_installation_step(facts), InstallationStep::ask_person);
    }
}

TEST(FormerInstallation, OneObjectThatWasCreatedAgainIsNoNewInstallation) {
    EXPECT_EQ(next_installation_step(found_by({"set-2", "service-1"})), InstallationStep::start);
    EXPECT_EQ(next_installation_step(found_by({"set-1", "service-2"})), InstallationStep::start);
}

TEST(FormerInstallation, ARestoredNamespaceStarts) {
    InstallationFacts facts = found_by(second);
    facts.volume->holder = "restored claim";
    facts.authority->holder = "restored secret";
    EXPECT_EQ(next_installation_step(facts), InstallationStep::start);
}

TEST(FormerInstallation, OlderRemainsWithoutMarksNeedAPersonUnlessThisIsAnUpgrade) {
    InstallationFacts facts = without_marks(found_by(second));
    EXPECT_EQ(next_installation_step(facts), InstallationStep::ask_person);
    facts.was_changed = true;
    EXPECT_EQ(next_installation_step(facts), InstallationStep::start);
}

TEST(FormerInstallation, APersonMayKeepTheData) {
    InstallationFacts facts = found_by(second);
    facts.choice = FormerDataChoice::keep;
    EXPECT_EQ(next_installation_step(facts), InstallationStep::start);
}

TEST(FormerInstallation, EachVolumeIsSetAsideAndThenOnlyTheFirstReplicaRemovesTheCa) {
    InstallationFacts facts = found_by(second);
    facts.choice = FormerDataChoice::set_aside;
    EXPECT_EQ(next_installation_step(facts), InstallationStep::set_volume_aside);
    facts.volume.reset();
    EXPECT_EQ(next_installation_step(facts), InstallationStep::await_first_replica);
    facts.is_first_replica = true;
    EXPECT_EQ(next_installation_step(facts), InstallationStep::remove_authority);
    facts.authority = Remains{"new secret"};
    EXPECT_EQ(next_installation_step(facts), InstallationStep::start);
}

TEST(VClusterRestore, OnlyItsPodGetsAnEmptyEtcdAndOnlyWhenAllIsLost) {
    for (int bits = 0; bits < 16; ++bits) {
        const VClusterRestoreFacts facts{.is_restore_pod = (bits & 1) != 0,
                                         .volume_is_empty = (bits & 2) != 0,
                                         .is_founded = (bits & 4) != 0,
                                         .other_volumes_exist = (bits & 8) != 0};
        EXPECT_EQ(next_vcluster_restore_step(facts),
                  bits == 7 ? VClusterRestoreStep::begin_provisionally : VClusterRestoreStep::none);
    }
}

VClusterRestoreStep step_after(const ProvisionalData& data) {
    return next_vcluster_restore_step({.provisional = data});
}

TEST(VClusterRestore, DataCountsOnceItIsCompactedAtItsLastKey) {
    EXPECT_EQ(step_after({5, Revision{105}, Revision{105}}), VClusterRestoreStep::accept_data);
}

TEST(VClusterRestore, EmptyOrPartialDataIsSetAside) {
    EXPECT_EQ(step_after({0, Revision{}, Revision{100}}), VClusterRestoreStep::set_data_aside);
    EXPECT_EQ(step_after({3, Revision{103}, Revision{100}}), VClusterRestoreStep::set_data_aside);
}

TEST(VClusterRestore, TheRecordKeepsOnlyTheFirstReplica) {
    ClusterRecord record;
    for (const std::uint32_t replica : {0U, 1U, 2U})
        record.replicas[Ordinal{replica}].claim = VolumeClaim::holding;
    const ClusterRecord next = with_only_first_replica(record);
    EXPECT_EQ(next.replicas.size(), 1U);
    EXPECT_NE(next.replicas.find(Ordinal{0}), nullptr);
    EXPECT_GT(next.revision, record.revision);
}

TEST(UsedBeginning, CountsFromItsEpochOnForTheSameSourceAndCluster) {
    const BeginningUse use{"source", Lineage{"a"}, Epoch{2}};
    EXPECT_TRUE(beginning_is_used(use, use));
    EXPECT_TRUE(beginning_is_used(use, {"source", Lineage{"a"}, Epoch{3}}));
    EXPECT_FALSE(beginning_is_used(use, {"source", Lineage{"a"}, Epoch{1}}));
    EXPECT_FALSE(beginning_is_used(use, {"other", Lineage{"a"}, Epoch{2}}));
    EXPECT_FALSE(beginning_is_used(use, {"source", Lineage{"b"}, Epoch{2}}));
    EXPECT_FALSE(beginning_is_used(std::nullopt, use));
}

}  // namespace
}  // namespace quorate
