// Members of an adopted cluster change hands one at a time.
#include "core/consensus/set_claim.hpp"

#include <gtest/gtest.h>

#include "core/rules/adoption.hpp"

namespace quorate::consensus {
namespace {

RunningMember running(std::uint32_t replica) {
    return {MemberId{replica + 1}, ClusterId{9}, {}, {}};
}

SetClaim claim_of(std::uint32_t replica, VolumeClaim claim = VolumeClaim::adopting) {
    return {claim, Ordinal{replica}, "etcd" + std::to_string(replica), ServerId{replica + 1},
            running(replica)};
}

SharedState one_of_three_adopted() {
    const ClusterRecord record = adopted_record({"0c6e"}, {running(0), running(1), running(2)});
    SharedState state = adopting_acceptor({}, record, claim_of(0)).accepted->state;
    state.record->replicas[Ordinal{0}].claim = VolumeClaim::holding;
    return state;
}

bool is_done(const SetClaim& change, SharedState& state) {
    return !set_claim(change, {Ordinal{0}}, state);
}

TEST(SetClaim, WaitsForTheMemberThatIsChangingHands) {
    SharedState state = one_of_three_adopted();
    ASSERT_TRUE(is_done(claim_of(1), state));
    EXPECT_FALSE(is_done(claim_of(2), state));
    EXPECT_FALSE(is_done(claim_of(0, VolumeClaim::returning), state));
    ASSERT_TRUE(is_done(claim_of(1, VolumeClaim::foreign), state));
    EXPECT_TRUE(is_done(claim_of(2), state));
}

TEST(SetClaim, WaitsForAnAgentThatRepairsTheCluster) {
    SharedState state = one_of_three_adopted();
    state.lease.holder = Ordinal{0};
    EXPECT_FALSE(is_done(claim_of(0, VolumeClaim::returning), state));
}

TEST(SetClaim, ThatIsRepeatedLateLeavesTheMemberAdopted) {
    SharedState state = one_of_three_adopted();
    EXPECT_TRUE(is_done(claim_of(0), state));
    EXPECT_EQ(VolumeClaim::holding, state.record->replicas[Ordinal{0}].claim);
}

TEST(SetClaim, RefusesAMemberOfAnotherCluster) {
    SharedState state = one_of_three_adopted();
    SetClaim stranger = claim_of(1);
    stranger.member.cluster_id = ClusterId{10};
    EXPECT_FALSE(is_done(stranger, state));
}

ReplicaAddress address_of(const std::string& name, const std::string& host) {
    return {name, "https://" + host + ":2380", "http://" + host + ":2379"};
}
const AdoptedMembers three_addresses{address_of("etcd0", "a"), address_of("etcd1", "b"),
                                     address_of("etcd2", "c")};

SharedState all_adopted() {
    SharedState state = one_of_three_adopted();
    for (const std::uint32_t replica : {1U, 2U}) {
        EXPECT_TRUE(is_done(claim_of(replica), state));
        state.record->replicas[Ordinal{replica}].claim = VolumeClaim::holding;
    }
    return state;
}

bool takes(const ReplicaAddress& member, const SharedState& state = all_adopted()) {
    return refusal_of_new_member(member, three_addresses, state).empty();
}

TEST(NewMember, WaitsUntilAllAreAdopted) {
    EXPECT_FALSE(takes(address_of("new", "d"), one_of_three_adopted()));
    EXPECT_TRUE(takes(address_of("new", "d")));
}

TEST(NewMember, HasBothTheNameAndTheUrlsOfAListedOneOrNeither) {
    EXPECT_TRUE(takes(address_of("etcd1", "b")));
    EXPECT_FALSE(takes(address_of("etcd1", "d")));
    EXPECT_FALSE(takes(address_of("new", "b")));
    SharedState after_removal = all_adopted();
    after_removal.servers.erase(Ordinal{1});
    EXPECT_TRUE(takes(address_of("etcd1", "d"), after_removal));
}

TEST(NewMember, HasTlsOnTheSamePorts) {
    EXPECT_FALSE(takes({"new", "http://d:2380", "http://d:2379"}));
    EXPECT_FALSE(takes({"new", "https://d:2380", "https://d:2379"}));
}

TEST(NewMember, LeavesNoRemovedOneWithItsNameOrPeerUrl) {
    const ReplicaAddress moved = address_of("etcd1", "c");
    EXPECT_EQ(with_member(three_addresses, Ordinal{4}, moved),
              (AdoptedMembers{three_addresses[0], {}, {}, {}, moved}));
}

}  // namespace
}  // namespace quorate::consensus
