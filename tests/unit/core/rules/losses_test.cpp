#include <gtest/gtest.h>

#include "core/rules/backup/authentication.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate {
namespace {

TEST(Losses, ConsentToOneKindIsNoConsentToAnother) {
    const Loss users{LossKind::users, "a"};
    const Loss log{LossKind::log, "b"};
    EXPECT_EQ(without_consent({users, log}, {}), (std::vector{users, log}));
    EXPECT_EQ(without_consent({users, log}, {LossKind::users, LossKind::v2_keys}),
              std::vector{log});
    EXPECT_TRUE(without_consent({users, log}, {LossKind::log, LossKind::users}).empty());
}

TEST(Losses, EachKindIsReadFromItsWord) {
    const Consent all(std::begin(loss_kinds), std::end(loss_kinds));
    EXPECT_EQ(consent_of(words_of(all)), all);
    EXPECT_EQ(consent_of(" log, v2-keys"), (Consent{LossKind::log, LossKind::v2_keys}));
    EXPECT_EQ(consent_of(""), Consent{});
}

TEST(Losses, OnlyASnapshotWithoutASignerLacksItsSignature) {
    EXPECT_TRUE(loss_of_signature("monday", "ed25519:0c6e").empty());
    EXPECT_EQ(loss_of_signature("monday", "").at(0).kind, LossKind::signature);
}

TEST(Losses, NoWordAgreesToEverything) { EXPECT_EQ(consent_of("users,all"), std::nullopt); }

TEST(Losses, AKindIsNamedOnce) {
    EXPECT_EQ(words_of({LossKind::log, LossKind::users, LossKind::log}), "users,log");
}

TEST(Losses, V2KeysThatCannotBeCountedAreALoss) {
    EXPECT_TRUE(loss_of_v2_keys(0).empty());
    EXPECT_EQ(loss_of_v2_keys(std::nullopt).size(), 1U);
    EXPECT_TRUE(loss_of_v2_keys(20).at(0).text.starts_with("has 20 keys"));
}

TEST(Authentication, GoesOffOnlyWithConsent) {
    for (const AgentsUser agents :
         {AgentsUser::missing, AgentsUser::without_root, AgentsUser::root})
        for (unsigned bits = 0; bits < 8; ++bits) {
            const AuthFacts facts{(bits & 1) != 0, agents, (bits & 2) != 0, (bits & 4) != 0};
            const bool ends_on = facts.enabled && auth_step(facts) != AuthStep::switch_off;
            const bool goes_off = (facts.enabled || facts.enabled_today) && !ends_on;
            EXPECT_EQ(without_consent(losses_of(facts), {LossKind::users}).size(),
                      goes_off ? 1U : 0U)
                << bits;
        }
}

TEST(Authentication, OfARunningClusterStaysOnInARestore) {
    const AuthFacts facts{
        .enabled_today = true, .has_users_today = true, .agents_today = AgentsUser::root};
    EXPECT_TRUE(keeps_todays_users(facts));
    EXPECT_EQ(auth_step(facts), AuthStep::keep);
    EXPECT_TRUE(losses_of(facts, {{LossKind::users, "are stale"}}).empty());
}

TEST(Authentication, OfTheDataIsLeftOffOnlyWithConsent) {
    const AuthFacts facts{.enabled = true, .has_users_today = true};
    EXPECT_EQ(auth_step(facts), AuthStep::keep);
    EXPECT_EQ(losses_of(facts).at(0).kind, LossKind::authentication);
}

TEST(Authentication, ComesWithTheDataUnlessARestoreFindsNewerUsers) {
    EXPECT_FALSE(keeps_todays_users({}));
    EXPECT_FALSE(keeps_todays_users({.has_users_today = true, .today_is_behind = true}));
    EXPECT_FALSE(keeps_todays_users({.has_users_today = true, .is_migration = true}));
}

TEST(Authentication, ThatIsKeptAdmitsTheAgents) {
    EXPECT_EQ(
        auth_step({.agents = AgentsUser::root, .enabled_today = true, .has_users_today = true}),
        AuthStep::admit_agents);
}

TEST(Authentication, AMissingUserOfTheAgentsIsAdded) {
    const AuthFacts facts{.enabled = true, .agents = AgentsUser::missing};
    EXPECT_EQ(auth_step(facts), AuthStep::admit_agents);
    EXPECT_TRUE(losses_of(facts).empty());
}

TEST(Authentication, AUserThatWasLimitedBecomesRootOnlyWithConsent) {
    EXPECT_EQ(losses_of({.enabled = true, .agents = AgentsUser::without_root}).at(0).kind,
              LossKind::users);
}

TEST(Authentication, ThatIsOffGetsNoUser) { EXPECT_EQ(auth_step({}), AuthStep::keep); }

}  // namespace
}  // namespace quorate
