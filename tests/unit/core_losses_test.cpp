#include <gtest/gtest.h>

#include "core/rules/losses.hpp"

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

TEST(Losses, NoWordAgreesToEverything) { EXPECT_EQ(consent_of("users,all"), std::nullopt); }

TEST(Losses, AKindIsNamedOnce) {
    EXPECT_EQ(words_of({LossKind::log, LossKind::users, LossKind::log}), "users,log");
}

}  // namespace
}  // namespace quorate
