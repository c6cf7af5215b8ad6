// How one certificate authority replaces another.
#include "adapters/pki/ca.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "adapters/pki/ca_rotation.hpp"
#include "adapters/pki/identity.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/pki/x509.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::pki {
namespace {

constexpr Instant beginning{1'800'000'000'000'000};

// Every stage of one replacement. The first one is settled.
std::vector<Ca> a_replacement(const Ca& first) {
    std::vector<Ca> all{first};
    all.push_back(trust_next(all.back()).value());
    all.push_back(sign_by_next(all.back()).value());
    all.push_back(forget_former(all.back()).value());
    return all;
}

bool signs_with_first(const Ca& ca) {
    return belong_together(certificates_in(ca.certificates).front().get(), key_in(ca.key).get());
}

// Agents repeat each step, and one that was away may take an old one at any time.
TEST(NextCa, IsTrustedWhateverFollowsTheCertificates) {
    for (const char* junk :
         {"x", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"}) {
        Ca ca = make_ca().value();
        ca.certificates += junk;
        EXPECT_EQ(stage_of(trust_next_for_lock_out(ca, 1).value()), Stage::next_is_trusted) << junk;
    }
}

TEST(IdentityInABackup, HasOnlyTheNewCaDuringALockOut) {
    const Ca stolen = make_ca().value();
    const Ca trusting = trust_next_for_lock_out(stolen, 1).value();
    for (const Ca& ca : {trusting, sign_by_next(trusting).value()}) {
        const Ca stored = parse_identity(identity_text({ca}).value(), "backup").value().ca;
        EXPECT_THAT(fingerprints_in(stored.certificates),
                    testing::ElementsAre(fingerprints_in(trusting.certificates).back()));
        EXPECT_EQ(stored.key, trusting.next_key);
    }
}

TEST(Ca, OfALockOutIsNewWhateverRotationHadBegunAndEachStepActsOnce) {
    using enum RolloutPoint;
    for (const Ca& leaked : a_replacement(make_ca().value())) {
        const OperationId first = id_for(CaRollout::lock_out, leaked, 1ULL << 50);
        const std::pair<RolloutPoint, OperationId> steps[] = {
            {before_restart, first},
            {after_restarts, first},
            {before_restart, second_rollout_of(first)}};
        Ca ca = leaked;
        for (const auto& step : steps) {
            for (const auto& other : steps)
                EXPECT_EQ(ca_at(other.first, other.second, ca).value() != ca, &other == &step);
            ca = ca_at(step.first, step.second, ca).value();
        }
        for (const auto& [point, id] : steps)
            EXPECT_EQ(ca_at(point, id, ca).value(), ca);
        ASSERT_EQ(fingerprints_in(ca.certificates).size(), 1U);
        EXPECT_THAT(fingerprints_in(leaked.certificates),
                    testing::Not(testing::Contains(fingerprints_in(ca.certificates).front())));
    }
}

TEST(Ca, IsReplacedInThreeStepsThatTrustBothInBetween) {
    const auto steps = a_replacement(make_ca().value());
    EXPECT_EQ(stage_of(steps[0]), Stage::settled);
    EXPECT_EQ(stage_of(steps[1]), Stage::next_is_trusted);
    EXPECT_EQ(stage_of(steps[2]), Stage::next_signs);
    EXPECT_EQ(stage_of(steps[3]), Stage::settled);
    const std::string old = fingerprints_in(steps[0].certificates).front();
    const std::string fresh = fingerprints_in(steps[3].certificates).front();
    EXPECT_NE(old, fresh);
    EXPECT_THAT(fingerprints_in(steps[1].certificates), testing::ElementsAre(old, fresh));
    EXPECT_THAT(fingerprints_in(steps[2].certificates), testing::ElementsAre(fresh, old));
    EXPECT_THAT(fingerprints_in(steps[3].certificates), testing::ElementsAre(fresh));
    EXPECT_EQ(steps[1].key, steps[0].key);
    for (const Ca& step : steps)
        EXPECT_TRUE(signs_with_first(step));
}

TEST(Ca, NoStepIsTakenOutOfTurn) {
    const auto steps = a_replacement(make_ca().value());
    EXPECT_FALSE(sign_by_next(steps[0]));
    EXPECT_FALSE(forget_former(steps[0]));
    EXPECT_FALSE(trust_next(steps[1]));
    EXPECT_FALSE(forget_former(steps[1]));
    EXPECT_FALSE(trust_next(steps[2]));
    EXPECT_FALSE(sign_by_next(steps[2]));
}

TEST(Ca, ALaterStepFollowsAnyEarlierOneAndNoneOfAnother) {
    auto steps = a_replacement(make_ca().value());
    for (const Ca& more : a_replacement(steps.back()))
        if (more.revision > steps.back().revision) steps.push_back(more);
    ASSERT_EQ(steps.size(), 7U);
    const Ca other = a_replacement(make_ca().value()).back();
    for (std::size_t i = 0; i < steps.size(); ++i) {
        for (std::size_t k = 0; k < steps.size(); ++k)
            EXPECT_EQ(follows(steps[i], steps[k]), i >= k) << i << " " << k;
        EXPECT_FALSE(follows(steps[i], other)) << i;
        EXPECT_FALSE(follows(other, steps[i])) << i;
    }
}

// Written by hand, as it was documented once: both certificates in any order, and the new key.
TEST(Ca, TheOneOfTheKeyStaysWhateverStandsFirst) {
    const Ca old = make_ca().value();
    const Ca fresh = make_ca().value();
    for (const std::string& both :
         {old.certificates + fresh.certificates, fresh.certificates + old.certificates})
        EXPECT_EQ(forget_former({both, fresh.key}).value().certificates, fresh.certificates);
    EXPECT_FALSE(forget_former({old.certificates + old.certificates, fresh.key}));
}

TEST(Ca, WhatWasWrittenIsReadAtEachStep) {
    const test::TempDir home;
    const auto dir = home / "pki";
    EXPECT_EQ(read_ca(dir).value(), std::nullopt);
    for (const Ca& step : a_replacement(make_ca().value())) {
        ASSERT_TRUE(write_ca(dir, step));
        EXPECT_EQ(read_ca(dir).value(), step);
    }
}

TEST(Ca, CertificatesOfTheFormerOneAreIssuedAnewWhenItIsGone) {
    const test::TempDir home;
    const auto dir = home / "pki";
    const std::vector<std::string> names{"localhost"};
    ASSERT_TRUE(ensure_pki(dir, names, beginning));
    const auto steps = a_replacement(*read_ca(dir).value());
    const std::string peer = test::text_of(dir / "peer.crt");
    for (const std::size_t step : {1U, 2U}) {
        ASSERT_TRUE(write_ca(dir, steps[step]));
        ASSERT_TRUE(ensure_pki(dir, names, beginning));
        EXPECT_EQ(test::text_of(dir / "peer.crt"), peer) << "members still trust it";
    }
    ASSERT_TRUE(write_ca(dir, steps[3]));
    ASSERT_TRUE(ensure_pki(dir, names, beginning));
    EXPECT_NE(test::text_of(dir / "peer.crt"), peer);
    const auto listed = list(dir).value();
    for (const Listed& one : listed)
        EXPECT_EQ(one.signed_by, listed.front().fingerprint) << one.file;
}

}  // namespace
}  // namespace quorate::pki
