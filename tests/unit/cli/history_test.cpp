// How `quorate history` shows writes and values.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tools/quorate/history/value_text.hpp"
#include "tools/quorate/history/writes.hpp"
#include "tools/quorate/restore/undo.hpp"

namespace quorate::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using namespace std::string_literals;

std::string proto_field(const std::string& tag, const std::string& bytes) {
    return tag + static_cast<char>(bytes.size()) + bytes;
}

// As the API server stores an object whose managedFields have these managers and seconds.
std::string managed_object(const std::vector<std::pair<std::string, char>>& managers,
                           const std::string& kind = "Pod") {
    std::string metadata;
    for (const auto& [name, second] : managers)
        metadata += proto_field("\x8A\x01",
                                proto_field("\x0A", name) + proto_field("\x22", {'\x08', second}));
    return "k8s\0"s + proto_field("\x0A", proto_field("\x12", kind)) +
           proto_field("\x12", proto_field("\x0A", metadata));
}

std::vector<std::string> managers_of(const std::vector<std::string>& values) {
    LastWrites writes(10);
    for (const std::string& value : values)
        writes.add({.key = "k", .value = value, .revision = {}, .creates = writes.rows().empty()});
    std::vector<std::string> managers;
    for (const WriteRow& row : writes.rows())
        managers.push_back(row.manager);
    return managers;
}

backup::KeyWrite deletion_of(std::string_view key, std::int64_t revision) {
    return {.key = key, .value = "", .revision = Revision{revision}, .deletes = true};
}

TEST(HistoryUndo, KnowsWhichKeysAreStillDeletedByTheRevision) {
    RevisionUndo undo(Revision{7});
    for (const auto& write : {deletion_of("earlier", 6), deletion_of("a", 7), deletion_of("b", 7),
                              deletion_of("later", 8)})
        undo.add(write);
    undo.add({.key = "b", .value = "new", .revision = Revision{9}, .creates = true});
    undo.add(deletion_of("b", 10));
    EXPECT_THAT(undo.replaced(), ElementsAre("a", "b"));
    EXPECT_THAT(undo.still_deleted(), ElementsAre("a"));
    EXPECT_THAT(undo.on_later_writes(), HasSubstr("left as it is: 1 key"));
}

TEST(HistoryUndo, OffersNoRestoreForARevisionThatOnlyCreates) {
    RevisionUndo undo(Revision{7});
    undo.add({.key = "a", .value = "new", .revision = Revision{7}, .creates = true});
    EXPECT_FALSE(undo.takes_back_a_key());
    EXPECT_THAT(undo.on_created_keys(), HasSubstr("does not delete"));
}

TEST(HistoryUndo, NeedsEveryWriteFromTheRevisionOn) {
    const auto is_whole_with_gap = [](std::int64_t after, std::int64_t until) {
        return is_whole_from(Revision{7}, {{.after = Revision{after}, .until = Revision{until}}});
    };
    EXPECT_TRUE(is_whole_with_gap(2, 6));
    EXPECT_FALSE(is_whole_with_gap(2, 7));
    EXPECT_FALSE(is_whole_with_gap(9, 0));
}

TEST(HistoryManager, IsTheOneWhoseEntryTheWriteHasChanged) {
    EXPECT_THAT(
        managers_of({managed_object({{"helm", 1}}), managed_object({{"helm", 1}, {"edit", 1}}),
                     managed_object({{"helm", 2}, {"edit", 1}})}),
        ElementsAre("helm", "edit", "helm"));
}

TEST(HistoryManager, IsNotTheOneThatOnlyLostAField) {
    const auto object = [](const char* fields_of_helm, const char* more) {
        return R"({"metadata":{"managedFields":[{"manager":"helm","time":"2027-01-05T10:00:00Z","fieldsV1":)"s +
               fields_of_helm + "}" + more + "]}}";
    };
    EXPECT_THAT(managers_of({object(R"({"f:a":{},"f:b":{}})", ""),
                             object(R"({"f:a":{}})",
                                    R"(,{"manager":"edit","time":"2027-01-05T11:00:00Z"})")}),
                ElementsAre("helm", "edit"));
}

TEST(HistoryManager, IsNotGuessedForAWriteThatChangedNoEntry) {
    EXPECT_THAT(managers_of({managed_object({{"helm", 1}}), managed_object({{"helm", 1}})}),
                ElementsAre("helm", ""));
}

TEST(HistorySecret, IsKnownByItsKeyOrByItsKind) {
    EXPECT_TRUE(revisions::is_kube_secret("/tenant/secrets/default/a", "k8s:enc:aescbc:v1:"));
    EXPECT_TRUE(revisions::is_kube_secret("/copy", managed_object({}, "Secret")));
    EXPECT_TRUE(revisions::is_kube_secret("/copy", R"({"kind":"Secret"})"));
    EXPECT_FALSE(revisions::is_kube_secret("/registry/pods/default/a", managed_object({})));
}

TEST(HistoryValue, ShowsEachByteAsText) {
    EXPECT_THAT(lines_of_value("grün\x1b[2J\r\n\xC2\x9B\n\xFF\0"s),
                ElementsAre("grün\\x1b[2J\\x0d", "\\xc2\\x9b", "\\xff\\x00"));
}

TEST(HistoryValue, ShowsTheFieldsOfAnObjectInProtobuf) {
    EXPECT_THAT(lines_of_value(managed_object({}, "Deployment")),
                testing::Contains("  2: \"Deployment\""));
}

TEST(HistoryDifference, HasTheChangedLinesAndThreeAroundThem) {
    EXPECT_EQ(render_difference(lines_of_value("1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11"),
                                lines_of_value("1\n2\n3\n4\nfive\n6\n8\n9\n10\n11")),
              "...\n 2\n 3\n 4\n-5\n+five\n 6\n-7\n 8\n 9\n 10\n...\n");
}

TEST(HistoryDifference, OfTwoHugeValuesIsBounded) {
    std::vector<std::string> before(300'000, "a");
    std::vector<std::string> after(300'000, "b");
    EXPECT_EQ(render_difference(before, after).size(), 600'000 * 3);
}

TEST(HistoryKey, ThatIsNoTextIsQuotedForBash) {
    EXPECT_EQ(key_as_word("a'\x1b\xFF"), "$'a\\x27\\x1b\\xff'");
}

TEST(HistoryTable, SaysHowManyWritesTheLimitLeftOut) {
    LastWrites writes(1);
    for (const std::int64_t revision : {2, 3, 4})
        writes.add({.key = "a\nb", .value = "v", .revision = Revision{revision}});
    EXPECT_EQ(writes.text(true),
              "TIME     REVISION  WHAT     SIZE  KEY\n"
              "unknown  4         changed  1 B   a\\x0ab\n"
              "These are the last 1 of 3 writes; for more, raise --limit.\n");
}

TEST(HistoryTable, KnowsWhereTheLastDeletionsBeganAlsoBeyondItsLimit) {
    LastWrites writes(1);
    for (const std::int64_t revision : {2, 10, 11, 12})
        writes.add({.key = "k", .value = "", .revision = Revision{revision}, .deletes = true});
    EXPECT_EQ(writes.deletions_began(), Revision{10});
}

TEST(HistoryValue, CannotReverseTheText) {
    EXPECT_THAT(lines_of_value("a\xE2\x80"s + "\xAE"), ElementsAre("a\\xe2\\x80\\xae"));
}

TEST(MostWritten, DoesNotCountAWriteThatMayBeOlderThanWasAskedFor) {
    MostWritten most(1);
    most.add({.key = "k", .value = "", .revision = {}, .may_be_older = true});
    EXPECT_EQ(most.json()["total_writes"], 0);
    EXPECT_THAT(most.text(), HasSubstr("may be older than --since: 1"));
}

TEST(MostWritten, FindsAHotKeyAmongMoreKeysThanItKeeps) {
    MostWritten most(1);
    for (int i = 0; i < 250'000; ++i) {
        const std::string key = i % 100 == 0 ? "hot" : std::to_string(i);
        most.add({.key = key, .value = "", .revision = {}});
    }
    EXPECT_EQ(most.json()["keys"][0]["writes"], 2500);
    EXPECT_THAT(most.text(), HasSubstr("too low by up to 1"));
}

}  // namespace
}  // namespace quorate::cli
