// What a reader of older and of future bytes relies on: field numbers never change, and unknown
// values are never taken for known ones.
#include <gtest/gtest.h>

#include <string>

#include "core/wire/command.hpp"
#include "core/wire/consensus.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/digest.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "core/wire/peer.hpp"
#include "core/wire/record.hpp"
#include "core/wire/state.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

std::string Hex(std::string_view bytes) {
    std::string text;
    for (const char byte : bytes) {
        constexpr char digits[] = "0123456789abcdef";
        text += digits[static_cast<unsigned char>(byte) >> 4];
        text += digits[static_cast<unsigned char>(byte) & 15];
    }
    return text;
}

// Field `number` of wire type 2, as protobuf writes it, for lengths below 128.
std::string Field(std::uint32_t number, const std::string& bytes) {
    std::string text;
    for (std::uint32_t key = number << 3 | 2; key > 0; key >>= 7)
        text += static_cast<char>((key & 127) | (key > 127 ? 128 : 0));
    return text + static_cast<char>(bytes.size()) + bytes;
}

const std::string kHead = "\x08\x07\x10\x0a";  // seq 7, at 5 us

Event Read(const std::string& bytes) { return std::get<Event>(wire::decode_event(bytes)); }

UnknownObservation UnknownIn(const std::string& bytes) {
    return std::get<UnknownObservation>(Read(bytes).observation);
}

TEST(WireEvent, HasTheseBytes) {
    EXPECT_EQ(Hex(wire::encode(Event{EventSeq{7}, Instant{5}, TimerFired{}})), "0807100aba0100");
    EXPECT_EQ(
        Hex(wire::encode(Event{
            EventSeq{4711}, Instant{1'772'600'767'000'008},
            CommandEnded{CommandId{57}, Refused{Refusal::learner_not_ready, "x"}, Nothing{}}})),
        "08e7241090b7ddf0f88aa606d2010c08391a050807120178820100");
}

TEST(WireEvent, AnObservationOfTheFutureKeepsItsNumberAndBytes) {
    const std::string bytes = kHead + Field(99, "later");
    EXPECT_EQ(Read(bytes).seq, EventSeq{7});
    EXPECT_EQ(Read(bytes).at, Instant{5});
    EXPECT_EQ(UnknownIn(bytes), (UnknownObservation{99, "later"}));
    EXPECT_EQ(wire::encode(Read(bytes)), bytes);
}

TEST(WireEvent, AnEnumValueOfTheFutureIsUnknown) {
    const std::string desired = Field(1, "\x10\x63");  // policy 99
    EXPECT_EQ(UnknownIn(kHead + Field(17, desired)), (UnknownObservation{17, desired}));
    EXPECT_EQ(wire::encode(Read(kHead + Field(17, desired))), kHead + Field(17, desired));
}

TEST(WireEvent, AnEnumThatIsNotSaidIsUnknown) {
    EXPECT_EQ(UnknownIn(kHead + Field(17, Field(1, ""))).tag, 17U);
}

TEST(WireEvent, AFieldOfTheFutureIsUnknown) {
    const std::string fired = Field(50, "why");
    EXPECT_EQ(UnknownIn(kHead + Field(23, fired)), (UnknownObservation{23, fired}));
}

TEST(WireEvent, AnOutcomeOfTheFutureIsUnknown) {
    const std::string ended = "\x08\x39" + Field(5, "") + Field(16, "");
    EXPECT_EQ(UnknownIn(kHead + Field(26, ended)), (UnknownObservation{26, ended}));
}

TEST(WireEvent, WhatCannotBeKeptWholeIsAnError) {
    for (const std::string& bytes :
         {std::string(), kHead, kHead + Field(9, "beside the observation") + Field(23, ""),
          kHead + Field(23, "") + Field(99, "two of them"), std::string("\xff\xff\xff")})
        EXPECT_TRUE(std::holds_alternative<wire::WireError>(wire::decode_event(bytes)))
            << Hex(bytes);
}

TEST(WireDecision, HasTheseBytes) {
    const RuleHit hit{RuleId::M07, Machine::member, Verdict::taken, 2, 3, Ordinal{2}, "caught up"};
    const Command command{CommandId{57}, Instant{10}, PromoteMember{{0}, {258}, {6}}};
    EXPECT_EQ(Hex(wire::encode(Decision{{hit}, {command}})),
              "0a1808b302100418012002280330023a09636175676874207570"
              "121208391014da010b1102010000000000001806");
}

TEST(WireDecision, ACommandOfTheFutureIsAnError) {
    const std::string bytes = Field(2, "\x08\x01" + Field(99, ""));
    EXPECT_EQ(std::get<wire::WireError>(wire::decode_decision(bytes)).what,
              "the decision contains data that this release does not recognize");
}

const std::string kDigest = '\x19' + std::string("12345678");  // field 3, eight bytes

TEST(WireEntry, HasTheseBytes) {
    const wire::JournalEntry entry{"event", "decision", 0x3837363534333231};
    EXPECT_EQ(wire::encode_entry(entry), Field(1, "event") + Field(2, "decision") + kDigest);
    EXPECT_EQ(wire::encode_entry({"event", "", 0}), Field(1, "event"));
    EXPECT_EQ(wire::encode_entry({}), "");
}

TEST(WireEntry, LiesInItsBytes) {
    const std::string bytes = Field(1, std::string(100, 'e')) + Field(2, "d") + kDigest;
    const auto view = std::get<wire::JournalEntryView>(wire::view_entry(bytes));
    EXPECT_EQ(view.event, std::string(100, 'e'));
    EXPECT_EQ(view.event.data(), bytes.data() + 2);
    EXPECT_EQ(view.decision, "d");
    EXPECT_EQ(view.digest, 0x3837363534333231U);
}

TEST(WireEntry, ThatNoReleaseWritesIsAnError) {
    const std::string first = Field(1, "event");
    const std::string second = Field(2, "decision");
    for (const std::string& bytes : {
             first + second + kDigest + Field(99, "of the future"),
             second + first + kDigest,                // in another order
             first + first + second + kDigest,        // twice
             std::string("\x0a\0", 2),                // present, but empty
             std::string("\x19\0\0\0\0\0\0\0\0", 9),  // the same
             std::string("\x0a\x81\0e", 4),           // a length in more bytes than necessary
         })
        EXPECT_EQ(std::get<wire::WireError>(wire::view_entry(bytes)).what,
                  "the journal entry contains data that this release does not recognize")
            << Hex(bytes);
}

TEST(WireEntry, WhatIsNoneIsAnError) {
    for (const std::string& bytes : {
             std::string("\xff"),
             std::string("\x0a\2e"),                    // cut short
             kDigest.substr(0, 8),                      // the same
             Field(1, "event") + "\x12",                // the same
             std::string("\x0a\x81\x80\x80\x80\020e"),  // a length beyond 32 bits
         })
        EXPECT_EQ(std::get<wire::WireError>(wire::view_entry(bytes)).what,
                  "these bytes are not a valid journal entry")
            << Hex(bytes);
}

TEST(WireState, AFieldOfTheFutureIsAnError) {
    const std::string bytes = wire::encode(test::state()) + Field(99, "later");
    EXPECT_TRUE(std::holds_alternative<wire::WireError>(wire::decode_state(bytes)));
}

TEST(WireState, OfAWholeClusterComesBack) {
    const State state = test::state();
    EXPECT_EQ(std::get<State>(wire::decode_state(wire::encode(state))), state);
}

// It is also the same in every release, whatever the defaults are then.
TEST(WireDigest, IsTheSameOnEveryMachine) {
    State state;
    state.facts.settings.policy.high_water_period = minutes(1);
    state.facts.settings.policy.peers_wait = Span{};
    state.facts.settings.policy.record_copies = false;
    state.facts.settings.policy.damaged_after = Span{};
    state.facts.settings.policy.compacts = false;
    state.facts.settings.policy.defragment_after = Span{};
    state.facts.settings.policy.slowest_rate = Bytes{};
    EXPECT_EQ(wire::digest(state), 14693854422335407226U);
    state.seq = EventSeq{7};
    state.facts.record = ClusterRecord{};
    state.facts.record->lineage = Lineage{"a lineage of 22 bytes."};
    state.facts.record->replicas[Ordinal{1}].surviving = LogPosition{{3}, {500}};
    state.in_flight[CommandId{5}] = {{5}, {10}, WakeAt{{9}}};
    EXPECT_EQ(wire::digest(state), 17765729488018473709U);
}

TEST(WireRecord, ReadsAsPeopleExpect) {
    ClusterRecord record = test::record(1);
    record.replicas[Ordinal{0}].reason = "log \"lost\"";
    EXPECT_EQ(wire::to_json(record), R"({
 "revision": "40",
 "lineage": "0c6e",
 "epoch": "2",
 "stage": "formed",
 "token": "0c6e-2",
 "founders": [
  0
 ],
 "cluster_id": "9",
 "replicas": [
  {
   "ordinal": 0,
   "member_id": "100",
   "nonce": "70",
   "nonce_next": "0",
   "high_water": {
    "term": "3",
    "index": "500"
   },
   "high_water_final": false,
   "claim": "holding",
   "reason": "log \"lost\"",
   "initial_cluster": "",
   "seen": "0",
   "etcd_version": {
    "major": 3,
    "minor": 6,
    "patch": 11
   },
   "answers": "0",
   "ready_for": "0",
   "generation": "0",
   "changed_in": "0",
   "has_other_history": false
  }
 ],
 "fence": "0",
 "home": "",
 "is_from_copy": false,
 "given_up": []
}
)");
}

TEST(WireReport, AFieldOfTheFutureIsPassedOver) {
    const PeerReport report{{"lineage"}, 7, 2, {}, {}, {}};
    EXPECT_EQ(wire::decode_report(wire::encode(report) + Field(99, "later")), report);
}

TEST(WireReport, OneReplicaNamedTwiceIsNone) {
    const std::string other = Field(5, "\x08\x02" + Field(2, ""));
    EXPECT_TRUE(wire::decode_report(other));
    EXPECT_FALSE(wire::decode_report(other + other));
    EXPECT_FALSE(wire::decode_report(other.substr(0, other.size() - 1)));
}

std::string WhyNot(const std::string& text) {
    std::string why;
    EXPECT_FALSE(wire::from_json(text, why)) << text;
    return why;
}

TEST(WireRecord, ItsFieldsMayBeLeftOut) {
    std::string why;
    const auto record =
        wire::from_json(R"({"stage": "formed", "replicas": [{"claim": "empty"}]})", why);
    ASSERT_TRUE(record) << why;
    EXPECT_EQ(record->stage, RecordStage::formed);
    EXPECT_EQ(record->replicas.find(Ordinal{0})->claim, VolumeClaim::empty);
}

TEST(WireRecord, WhatIsNotUnderstoodIsRefusedWithItsReason) {
    EXPECT_EQ(WhyNot(R"({"revision": "1"})"), "the stage field is missing or invalid");
    EXPECT_EQ(WhyNot(R"({"stage": 99})"), "the stage field is missing or invalid");
    EXPECT_EQ(WhyNot(R"({"stage": "formed", "replicas": [{"ordinal": 2}]})"),
              "replica 2: the claim field is missing or invalid");
    EXPECT_EQ(
        WhyNot(R"({"stage": "formed", "replicas": [{"claim": "empty"}, {"claim": "empty"}]})"),
        "replica 0 is listed twice");
    EXPECT_NE(WhyNot(R"({"stage": "dreaming"})"), "");
    EXPECT_NE(WhyNot("{"), "");
    EXPECT_NE(WhyNot(""), "");
    EXPECT_NE(WhyNot("[]"), "");
}

TEST(WireRecord, ANewerFormatIsRefusedByName) {
    EXPECT_EQ(WhyNot(R"({"format": 2, "stage": {"of": "another kind"}})"),
              "it has format 2, and this Quorate reads only format 1");
}

TEST(WireRecord, AnOperationOfAnUnknownKindIsNotTakenForARestore) {
    EXPECT_EQ(WhyNot(R"({"stage": "formed", "operation": {"stage": "open", "repaint": {}}})"),
              "a stage, or the kind of the operation, is missing or unknown");
}

// The bytes that a newer build would write, with one more field in every struct that may get one.
consensus::Acceptor AcceptorOfANewerBuild() {
    const UnknownFields later{Field(90, "later")};
    consensus::Acceptor acceptor;
    consensus::SharedState& state = acceptor.accepted.emplace().state;
    ClusterRecord& record = state.record.emplace(test::record());
    record.rebuild = Rebuild{{}, {}, {}, "", false, later};
    record.operation = Operation{{}, {}, {}, "", "", Rollout{.unknown = later}, later};
    acceptor.unknown = acceptor.accepted->unknown = state.unknown = record.unknown = later;
    state.servers[Ordinal{1}].unknown = record.replicas[Ordinal{1}].unknown = later;
    return acceptor;
}

TEST(WireConsensus, AnAcceptorKeepsTheFieldsOfANewerBuild) {
    const consensus::Acceptor newer = AcceptorOfANewerBuild();
    const auto read = wire::decode_acceptor(wire::encode(newer));
    EXPECT_TRUE(read.index() == 0 && std::get<0>(read) == newer);
}

TEST(WireConsensus, APacketKeepsTheNewerFieldsOfTheSharedState) {
    const consensus::SharedState newer = AcceptorOfANewerBuild().accepted->state;
    const auto read = wire::decode_body<consensus::ChangeReply>(
        wire::encode({consensus::ChangeReply{Done{}, newer}}));
    EXPECT_TRUE(read && read->state == newer);
}

TEST(WireConsensus, ANewerFieldOfAMessageIsPassedOver) {
    const std::string hello = Field(19, "\x08\x07" + Field(90, "later"));
    EXPECT_EQ(wire::decode_body<consensus::Hello>(hello).value_or(consensus::Hello{}).nonce, 7U);
}

TEST(WireConsensus, AFieldThatWouldBeDroppedFromTheSharedStateIsRefused) {
    const auto reply_with_lease = [](const std::string& lease) {
        return wire::decode_packet(Field(24, Field(1, Field(3, lease)) + Field(16, "")));
    };
    EXPECT_TRUE(reply_with_lease(""));
    EXPECT_FALSE(reply_with_lease(Field(90, "later")));
}

TEST(WireConsensus, AMessageOfAnUnknownKindIsRefused) {
    EXPECT_FALSE(wire::decode_packet(Field(90, "later")));
}

TEST(WireRecord, ATextThatIsNotUtf8IsWrittenWithoutIt) {
    ClusterRecord record;
    record.token = "a\xff\xc3\xa4\xed\xa0\x80z";
    std::string why;
    EXPECT_EQ(wire::from_json(wire::to_json(record), why)->token, "a?\xc3\xa4???z");
}

}  // namespace
}  // namespace quorate
