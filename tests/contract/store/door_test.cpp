// Which callers the door of a server believes, and which keys a server sends anything to. The thief
// has the CA's key, and changes Quorate as it likes.
#include <gtest/gtest.h>

#include "adapters/server/server_place.hpp"
#include "core/wire/consensus.hpp"
#include "tests/contract/store/two_servers.hpp"

namespace quorate::servers {
namespace {

using consensus::Reception;

struct DoorOfAServer : testing::Test {
    DoorOfAServer() {
        using enum std::filesystem::copy_options;
        std::filesystem::create_directories(thief.cluster());
        std::filesystem::copy(two.layout(second).pki(), thief.pki(), recursive | copy_symlinks);
        std::filesystem::copy(two.layout(second).key_list(), thief.key_list());
    }

    // The thief gets a certificate of the CA for the second server's replica, with this key.
    void pose_with(const pki::ServerIdentity& identity) {
        ASSERT_TRUE(write_identity(thief, identity));
        ASSERT_TRUE(ensure_certificates(thief, local(second)));
    }
    pki::ServerIdentity admitted_by(const pki::ServerIdentity& signer, std::uint64_t admission) {
        pki::ServerIdentity made = pki::new_server_identity().value();
        made.certificates = certify_admission(made.certificates, admission, signer).value();
        return made;
    }

    LocalServer local(Ordinal replica) const {
        return read_local_server(two.layout(replica)).value();
    }
    DoorUrl door() const {
        const ServerOptions options = local(first).options;
        return {options.bind, Ports(options.port_base).door};
    }
    Result<std::string> post(std::string_view path, std::string body = {}) {
        return DoorClient(thief, second, first).post(door(), path, std::move(body), seconds(60));
    }
    std::optional<consensus::Receipt> send(std::vector<consensus::Posted> messages) {
        const consensus::MessageBatch batch{{local(second).self, 1, 0, ""}, std::move(messages)};
        return wire::decode_body<consensus::Receipt>(
            post(batch_path, wire::encode({batch})).value_or(""));
    }
    consensus::ServerView view() const { return ask_view(two.layout(first)).value(); }

    static constexpr Ordinal first{0};
    static constexpr Ordinal second{1};
    test::TwoServers two;
    test::TempDir dir;
    machine::Layout thief{dir.path()};
};

TEST_F(DoorOfAServer, AnswersTheListedKey) {
    pose_with(read_identity(two.layout(second)).value());
    EXPECT_TRUE(post(client_url_path));
    EXPECT_EQ(view().unlisted_caller, "");
}

TEST_F(DoorOfAServer, TakesNoProposalOfAnotherKeyAndNamesItsAddress) {
    pose_with(pki::new_server_identity().value());
    consensus::Proposal forged;
    forged.rank.ballot.round = 1'000'000;
    forged.reconfigurations = forged.state.admissions = 1'000;
    const consensus::SharedState before = *view().state;

    const auto receipt = send({{consensus::Chosen{forged}}});
    ASSERT_TRUE(receipt);
    EXPECT_EQ(receipt->reception, Reception::unlisted);
    EXPECT_TRUE(receipt->working.empty());
    EXPECT_EQ(view().state->admissions, before.admissions);
    EXPECT_NE(view().unlisted_caller, "");
}

TEST_F(DoorOfAServer, AnswersNoQuestionOfAnotherKey) {
    pose_with(pki::new_server_identity().value());
    for (const std::string_view path : {client_url_path, question_path, try_ports_path})
        EXPECT_FALSE(post(path)) << path;
}

TEST_F(DoorOfAServer, LetsNoKeySpeakAsAListedServerThoughAnotherVouchesForIt) {
    pose_with(admitted_by(read_identity(two.layout(first)).value(), 1'000));
    EXPECT_FALSE(post(client_url_path));
    EXPECT_EQ(send({})->reception, Reception::unlisted);
    EXPECT_EQ(view().unlisted_caller, "") << "it may be a server that has just joined";
}

TEST_F(DoorOfAServer, BelievesNoAdmissionThatAListedKeyHasNotSigned) {
    pki::ServerIdentity forger = pki::new_server_identity().value();
    forger.certificates = read_identity(two.layout(first))->certificates;
    pose_with(admitted_by(forger, 1'000));
    ASSERT_TRUE(send({}));
    EXPECT_NE(view().unlisted_caller, "");
}

TEST_F(DoorOfAServer, IsSentNothingOnceItsKeyIsNotListedAlsoOnAnOpenConnection) {
    pose_with(read_identity(two.layout(second)).value());
    DoorClient client(thief, second, std::nullopt);
    ASSERT_TRUE(client.post(door(), client_url_path, "", seconds(60)));
    consensus::Acceptor acceptor = *read_acceptor(two.layout(second)).value();
    acceptor.accepted->state.servers[first].is_untrusted = true;
    ASSERT_TRUE(write_key_list(thief, acceptor));
    EXPECT_FALSE(client.post(door(), client_url_path, "", seconds(60)));
    EXPECT_EQ(client.doubt(), peer::Doubt::unlisted_key);
}

TEST_F(DoorOfAServer, ReadsOnlyAFewKibibytesOfAStranger) {
    const auto refusal = [&](std::size_t size) {
        return post_as_stranger(door(), std::nullopt, std::string(size, 'x'), seconds(60))
            .error()
            .what;
    };
    EXPECT_EQ(refusal(4'096), "this is no request to join");
    EXPECT_NE(refusal(4'097).find("limited to 4096 bytes"), std::string::npos);
}

TEST_F(DoorOfAServer, GetsNoRequestToJoinThatIsMeantForAnotherKey) {
    const auto reaches_door = [&](Ordinal pinned) {
        const JoinKeys keys{pki::new_server_identity().value(),
                            pki::server_key_in(read_identity(two.layout(pinned))->certificates)};
        return post_as_stranger(door(), keys, "x", seconds(60)).error().what ==
               "this is no request to join";
    };
    EXPECT_TRUE(reaches_door(first));
    EXPECT_FALSE(reaches_door(second));
}

}  // namespace
}  // namespace quorate::servers
