// How the servers' answers and etcd's notes become one list of the clients' files.
#include <gmock/gmock.h>

#include "tools/quorate/clients/notes.hpp"
#include "tools/quorate/clients/renewal.hpp"

namespace quorate::cli {
namespace {

using Roles = std::set<std::string>;

constexpr Instant due{800};

ClientCopy shop_on(const std::string& server, const std::string& archive = "") {
    return {{"shop", false, "/srv/shop", "", {"leaf", "ca", Instant{1200}, due}}, server, archive};
}

// As server a sees it.
Holdings holdings_with(const std::vector<ClientCopy>& renewed,
                       const std::vector<std::string>& silent = {}) {
    return {renewed, {"ca"}, "a", {"a", "b"}, silent};
}

Renewal only_renewal(const Holdings& holdings, const Roles& roles) {
    const auto files = known_files(holdings, roles);
    EXPECT_EQ(files.size(), 1U);
    return files.at(0).renewal;
}

TEST(ClientFiles, ThatAnEarlierReleaseHasAddedNeedNoNote) {
    EXPECT_EQ(only_renewal(holdings_with({shop_on("b")}), {role_of_client("shop")}),
              Renewal::by_agents);
}

TEST(ClientFiles, OfASilentServerAreNotCalledUnrenewed) {
    EXPECT_EQ(only_renewal(holdings_with({}, {"b"}), {role_of_note(shop_on("b"))}),
              Renewal::unknown);
    EXPECT_EQ(only_renewal(holdings_with({}, {"b"}), {role_of_client("shop")}), Renewal::unknown);
}

TEST(ClientFiles, AreNotRenewedByANewServerOfTheSameName) {
    EXPECT_EQ(only_renewal(holdings_with({}), {role_of_note(shop_on("b"))}), Renewal::none);
}

TEST(ClientFiles, OfARemovedClientAreLeftOut) {
    const Roles roles{role_of_note(shop_on("c")), role_of_removed("shop")};
    EXPECT_TRUE(known_files(holdings_with({shop_on("b")}), roles).empty());
}

TEST(ClientFiles, InAnArchiveNeedAPersonOnceTheyAreDue) {
    const KnownFiles archive{shop_on("a", "shop.tar"), Renewal::none};
    EXPECT_FALSE(needs_person(archive, holdings_with({}), due - Span{1}));
    EXPECT_TRUE(needs_person(archive, holdings_with({}), due));
}

TEST(ClientFiles, InASecretOfTheOldCaHoldARotationBack) {
    Inventory inventory;
    inventory.files = {{shop_on(""), Renewal::by_agents}};
    EXPECT_EQ(left_behind_by("new ca", inventory).size(), 1U);
    EXPECT_TRUE(left_behind_by("ca", inventory).empty());
}

TEST(ClientNotes, KeepTheirStoredForm) {
    const auto notes =
        notes_in({R"(quorate-files-{"archive":"shop.tar","directory":"/srv/shop","due_us":800,)"
                  R"("ends_us":1200,"fingerprint":"leaf","group":"","server":"a","signed_by":"ca",)"
                  R"("user":"shop","uses_gateway":false})"});
    ASSERT_EQ(notes.size(), 1U);
    EXPECT_EQ(notes.front().copy, shop_on("a", "shop.tar"));
}

TEST(ClientNotes, ThatAreDamagedAreLeftOut) {
    EXPECT_TRUE(notes_in({"quorate-files-", "quorate-files-[1]",
                          R"(quorate-files-{"user":"x; reboot","server":"a"})"})
                    .empty());
}

TEST(ClientNotes, StayAsTheyAreAfterARenewal) {
    ClientCopy renewed = shop_on("a");
    renewed.files.certificate.fingerprint = "later";
    EXPECT_TRUE(
        notes_after_add(renewed, holdings_with({}), {role_of_note(shop_on("a"))}).are_none());
}

TEST(ClientNotes, OfAnotherCurrentServerOutlastAnAdd) {
    const Roles roles{role_of_note(shop_on("b")), role_of_note(shop_on("gone"))};
    const NoteChanges changes = notes_after_add(shop_on("a"), holdings_with({}), roles);
    ASSERT_EQ(changes.deleted.size(), 1U);
    EXPECT_EQ(changes.deleted.front().copy.server, "gone");
}

TEST(ClientNotes, OfAnArchiveOutlastAnAddWithoutOne) {
    const Roles roles{role_of_note(shop_on("gone", "shop.tar"))};
    EXPECT_TRUE(notes_after_add(shop_on("a"), holdings_with({}), roles).deleted.empty());
}

}  // namespace
}  // namespace quorate::cli
