// Which machine founds, which is admitted, and how servers find and recognize each other.
#include <gtest/gtest.h>

#include "core/base/limits.hpp"
#include "core/consensus/joining.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::consensus {
namespace {

constexpr Instant start = Instant{} + hours(1);

// The servers a, b and c have the ids 1, 2 and 3, and each has a member.
SharedState three_servers() {
    SharedState state;
    state.desired = Desired{0, PodManagement::ordered};
    state.record.emplace().stage = RecordStage::formed;
    for (std::uint32_t i = 0; i < 3; ++i) {
        admit({std::string(1, static_cast<char>('a' + i)), ServerId{i + 1}, {}}, state);
        ReplicaEntry& entry = state.record->replicas[Ordinal{i}];
        entry.member_id = MemberId{i + 1};
        entry.claim = VolumeClaim::holding;
        entry.etcd_version = {3, 6, 16};
    }
    return state;
}

Greeting greeting_of(const char* name, std::uint64_t boot = 1) {
    return {*server_named(three_servers(), name), boot, 0, ""};
}

TEST(Start, FoundsOnlyWhenAskedToAndNothingHintsAtACluster) {
    using enum DoorAnswer;
    const std::vector<std::vector<DoorAnswer>> all_doors{{},
                                                         {is_self, has_no_cluster},
                                                         {has_no_cluster, is_self},
                                                         {is_self, silent},
                                                         {is_self, has_cluster}};
    for (const DirectoryContent content :
         {DirectoryContent::nothing, DirectoryContent::server, DirectoryContent::removed_server,
          DirectoryContent::other})
        for (std::size_t doors = 0; doors < all_doors.size(); ++doors)
            for (unsigned bits = 0; bits < 32; ++bits) {
                const auto bit = [bits](unsigned number) { return (bits >> number & 1) != 0; };
                const StartFacts facts{content, bit(0),           bit(1), bit(2),
                                       bit(3),  all_doors[doors], bit(4)};
                const bool is_free =
                    content == DirectoryContent::nothing ||
                    (content == DirectoryContent::removed_server && facts.asks_to_start_over);
                EXPECT_EQ(judge_start(facts) == StartVerdict::found,
                          facts.asks_to_found && is_free && doors <= 1 && !facts.was_a_server &&
                              !facts.was_on_another_mount && !facts.is_called)
                    << bits << " with doors " << doors;
            }
}

TEST(Start, JoinsAClusterThatAnswersAlsoWhenAskedToFound) {
    StartFacts facts{.asks_to_found = true,
                     .doors = {DoorAnswer::is_self, DoorAnswer::has_cluster}};
    EXPECT_EQ(judge_start(facts), StartVerdict::join);
    facts.was_on_another_mount = true;
    EXPECT_EQ(judge_start(facts), StartVerdict::refuse_unmounted);
}

TEST(Roster, AServerStaysListedUntilItsMemberIsGone) {
    SharedState state = three_servers();
    const ServerName b = *server_named(state, "b");
    ASSERT_FALSE(apply(RemoveServer{b.id}, {}, state));
    EXPECT_FALSE(state.desired.includes(b.replica));
    EXPECT_FALSE(was_removed(state, b));

    state.record->replicas.erase(b.replica);
    ASSERT_FALSE(apply(Read{}, {}, state));
    EXPECT_TRUE(was_removed(state, b));
}

TEST(Roster, ANewServerFillsAGapAndTheFormerOneStaysRemoved) {
    SharedState state = three_servers();
    const ServerName b = *server_named(state, "b");
    state.record->replicas.erase(b.replica);
    ASSERT_FALSE(apply(RemoveServer{b.id}, {}, state));
    ASSERT_FALSE(apply(AdmitServer{"d", ServerId{4}, {}}, {}, state));
    const ServerName d = *server_named(state, "d");
    EXPECT_EQ(d.replica, b.replica);
    EXPECT_EQ(state.desired, three_servers().desired);
    EXPECT_TRUE(was_removed(state, b));
    EXPECT_FALSE(was_removed(three_servers(), d)) << "an older state knows nothing of d";
}

TEST(Roster, KeepsItsLastServerAndHasALimit) {
    SharedState state = three_servers();
    EXPECT_FALSE(remove({ServerId{1}}, state));
    EXPECT_FALSE(remove({ServerId{3}}, state));
    EXPECT_TRUE(remove({ServerId{2}}, state));
    for (std::uint64_t id = 4; id <= limits::replicas_max; ++id)
        EXPECT_FALSE(admit({std::to_string(id), ServerId{id}, {}}, state));
    EXPECT_TRUE(admit({"one-more", ServerId{99}, {}}, state));
}

TEST(Admission, ANameIsFreeOnlyOnceItsServerIsSilent) {
    const SharedState state = three_servers();
    Contacts contacts(Ordinal{0}, {}, start);
    contacts.meet(greeting_of("b"), "10.0.0.2", {&state}, start);
    const auto is_admitted = [&](const char* address, Span later) {
        return std::holds_alternative<AdmitServer>(
            plan_admission({"b", ServerId{9}, address, {3, 6, 1}}, state, Ordinal{0}, contacts,
                           minutes(2), start + later));
    };
    EXPECT_FALSE(is_admitted("10.0.0.2", Span{}));
    EXPECT_TRUE(is_admitted("10.0.0.2", silent_after)) << "the same machine with a new disk";
    EXPECT_FALSE(is_admitted("10.0.0.9", minutes(1)));
    EXPECT_TRUE(is_admitted("10.0.0.9", minutes(2)));
}

TEST(Admission, OnlyAnUnattendedApplicantWaitsForANameAndOnlyIfItsServerIsSilent) {
    Contacts contacts(Ordinal{0}, {}, start);
    contacts.meet(greeting_of("b"), "10.0.0.2", {}, start);
    const auto waits = [&](bool is_unattended, Span later) {
        const auto plan =
            plan_admission({"b", ServerId{9}, "10.0.0.9", {3, 6, 1}, is_unattended},
                           three_servers(), Ordinal{0}, contacts, minutes(2), start + later);
        return std::get<AdmissionRefusal>(plan).is_passing;
    };
    EXPECT_TRUE(waits(true, minutes(1)));
    EXPECT_FALSE(waits(false, minutes(1)));
    EXPECT_FALSE(waits(true, Span{})) << "a copy of the machine";
}

TEST(Admission, NeedsAMinorReleaseThatServes) {
    SharedState state = three_servers();
    const auto is_admitted = [&] {
        return std::holds_alternative<AdmitServer>(
            plan_admission({"d", ServerId{4}, "10.0.0.4", {3, 7, 0}}, state, Ordinal{0},
                           Contacts(Ordinal{0}, {}, start), minutes(2), start));
    };
    EXPECT_FALSE(is_admitted());
    state.record->replicas[Ordinal{2}].etcd_version = {3, 7, 3};
    EXPECT_TRUE(is_admitted());
}

TEST(Contacts, ASecondProcessElsewhereIsACopyUntilTheFirstIsSilent) {
    Contacts contacts(Ordinal{0}, {}, start);
    contacts.meet(greeting_of("b"), "10.0.0.2", {}, start);
    EXPECT_EQ(contacts.meet(greeting_of("b", 2), "10.0.0.9", {}, start), Reception::duplicate);
    EXPECT_EQ(*contacts.addresses().find(Ordinal{1}), "10.0.0.2");
    EXPECT_EQ(contacts.meet(greeting_of("b", 2), "10.0.0.9", {}, start + silent_after),
              Reception::welcome);
    EXPECT_EQ(*contacts.addresses().find(Ordinal{1}), "10.0.0.9");
}

TEST(Contacts, HearsayReplacesOnlyTheAddressOfASilentServer) {
    Contacts contacts(Ordinal{0}, {}, start);
    contacts.meet(greeting_of("b"), "10.0.0.2", {}, start);
    Addresses working;
    working[Ordinal{1}] = "10.0.0.9";
    contacts.learn_addresses(working, start);
    EXPECT_EQ(*contacts.addresses().find(Ordinal{1}), "10.0.0.2");
    contacts.learn_addresses(working, start + silent_after);
    EXPECT_EQ(*contacts.addresses().find(Ordinal{1}), "10.0.0.9");
}

TEST(Contacts, ServersThatWereGivenUpFollowOnlyWithoutAQuorumOfTheirOwn) {
    Contacts contacts(Ordinal{1}, {}, start);
    Greeting survivor = greeting_of("a");
    survivor.give_ups = 1;
    const OwnSide with_quorum{nullptr, 0, true};
    EXPECT_EQ(contacts.meet(survivor, "10.0.0.1", with_quorum, start), Reception::split);
    EXPECT_FALSE(removal_counts(survivor, with_quorum));
    EXPECT_FALSE(removal_counts(greeting_of("b"), {nullptr, 1, true}));
    EXPECT_EQ(contacts.meet(survivor, "10.0.0.1", {}, start), Reception::welcome);
}

Acceptor founder_with(std::uint64_t servers) {
    Acceptor founder = founding_acceptor({Ordinal{0}, AcceptorId{1}}, Desired{1});
    for (std::uint64_t id = 1; id <= servers; ++id)
        admit({std::to_string(id), ServerId{id}, {}}, founder.accepted->state);
    return founder;
}

TEST(Contacts, AServerThatIsAloneIsSplitFromOneThatWasAdmittedLater) {
    const Acceptor alone = founder_with(1);
    Contacts contacts(Ordinal{0}, {}, start);
    EXPECT_EQ(contacts.meet(greeting_of("b"), "10.0.0.2", {nullptr, 0, true, &alone}, start),
              Reception::split);
    EXPECT_FALSE(removal_counts(greeting_of("b"), {nullptr, 0, true, &alone}));

    // The other may have admitted c while this server was no acceptor yet.
    const Acceptor two = founder_with(2);
    EXPECT_EQ(contacts.meet(greeting_of("c"), "10.0.0.3", {nullptr, 0, true, &two}, start),
              Reception::welcome);
}

TEST(Contacts, OnlyTheSoleAcceptorIsSplitFromAServerThatKnowsLaterAcceptors) {
    Greeting later = greeting_of("c");
    later.reconfigurations = 1;
    const Acceptor sole = founder_with(3);
    EXPECT_EQ(Contacts(Ordinal{0}, {}, start).meet(later, "::1", {nullptr, 0, true, &sole}, start),
              Reception::split);

    Acceptor behind = sole;
    behind.name = {Ordinal{1}, AcceptorId{2}};
    EXPECT_EQ(
        Contacts(Ordinal{1}, {}, start).meet(later, "::1", {nullptr, 0, true, &behind}, start),
        Reception::welcome);
}

TEST(Contacts, ASideIsGivenUpOnlyByALaterEpochOfAServerThatItStillCountsOn) {
    Acceptor b = founding_acceptor({Ordinal{1}, AcceptorId{2}}, Desired{3});
    SharedState& state = b.accepted->state = three_servers();
    state.record->epoch = Epoch{1};
    Greeting a = greeting_of("a");
    const OwnSide serving{nullptr, 0, true, &b};
    EXPECT_FALSE(is_given_up_by(a, Epoch{2}, serving)) << "it has only missed a restore";
    a.give_ups = 2;
    EXPECT_TRUE(is_given_up_by(a, Epoch{2}, serving));
    EXPECT_FALSE(is_given_up_by(a, Epoch{1}, serving)) << "nothing was rebuilt yet";
    EXPECT_FALSE(is_given_up_by(a, Epoch{2}, {nullptr, 0, false, &b})) << "it follows the other";

    const OwnSide after_a_give_up{nullptr, 1, true, &b};
    EXPECT_FALSE(is_given_up_by(a, Epoch{2}, after_a_give_up)) << "that may have been of a";
    b.accepted->acceptors.push_back({Ordinal{0}, AcceptorId{1}});
    EXPECT_TRUE(is_given_up_by(a, Epoch{2}, after_a_give_up));

    remove(RemoveServer{a.server.id}, state);
    EXPECT_FALSE(is_given_up_by(a, Epoch{2}, serving)) << "a person has chosen this side";
}

TEST(Packets, KeepTheFieldsBesideAVariant) {
    const WriteRecord write{RecordRevision{7}, *three_servers().record, Fence{3}};
    const auto request =
        wire::decode_body<ChangeRequest>(wire::encode(Packet{ChangeRequest{write, seconds(5)}}));
    ASSERT_TRUE(request);
    EXPECT_EQ(std::get<WriteRecord>(request->change), write);
    EXPECT_EQ(request->within, seconds(5));

    const auto reply = wire::decode_body<ChangeReply>(
        wire::encode(Packet{ChangeReply{Refused{Refusal::conflict, "no"}, three_servers()}}));
    ASSERT_TRUE(reply);
    EXPECT_EQ(std::get<Refused>(reply->outcome).text, "no");
    EXPECT_EQ(reply->state, three_servers());
}

TEST(ACopyOfAMachine, StandsBackThroughARebootOnlyOfAnOriginalThatHasAnswered) {
    const Instant now = Instant{} + minutes(1);
    OriginalMachine original;
    original.note("10.0.0.2", false, now);
    EXPECT_FALSE(original.may_run(now + minutes(1)));
    original.note("10.0.0.2", true, now);
    EXPECT_TRUE(original.is_confirmed(now + minutes(1)));
    EXPECT_FALSE(original.may_run(now + minutes(2)));
}

}  // namespace
}  // namespace quorate::consensus
