// All certificates, and then the authority that signs them, are replaced while a client writes. No
// connection is refused because of that, and certificates of the former authority are worthless
// afterwards.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "adapters/etcd/tls.hpp"
#include "adapters/pki/pki.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

struct Certificates : Lifecycle {
    static constexpr int replicas = 3;

    // Credentials of a client that made its own copies.
    etcd::Tls copy(const std::string& name) {
        const fs::path to = copies / name;
        fs::create_directory(to);
        for (const char* file : {"ca.crt", "client.crt", "client.key"})
            fs::copy_file(cluster().layout().pki() / file, to / file);
        return {to / "ca.crt", to / "client.crt", to / "client.key"};
    }
    // The number of members that accept its writes.
    int let_in_by(const etcd::Tls& client) {
        int count = 0;
        for (int i = 0; i < replicas; ++i) {
            const std::string url = cluster().client_url(i);
            const auto made = etcd::Client::create({url, ""}, client);
            if (made && std::holds_alternative<Revision>((*made)->put("let-in", "", seconds(10))))
                ++count;
        }
        return count;
    }
    Ran rotate(std::vector<std::string> flags) {
        flags.insert(flags.begin(), {"certificates", "rotate"});
        return cluster().command(flags);
    }
    // Kills the command once it has made its request.
    void rotate_until_it_is_interrupted() {
        Process interrupted({quorate_binary(), "certificates", "rotate", "--ca", "--dir",
                             cluster().layout().home()},
                            copies / "interrupted.log");
        cluster().await("the request", [&] { return cluster().record().operation.has_value(); });
    }
    // Refused connections because of a certificate, in the logs of etcds and agents.
    std::string refusals() {
        std::string found;
        for (std::uint32_t i = 0; i < replicas; ++i) {
            for (const fs::path& log : {cluster().etcd_log(i), cluster().agent_log(i)}) {
                std::istringstream lines(text_of(log));
                for (std::string line; std::getline(lines, line);)
                    for (const char* word : {"x509: ", "bad certificate", "unknown certificate",
                                             "a report between agents was refused"})
                        if (line.find(word) != std::string::npos) found += line + "\n";
            }
        }
        return found;
    }

    TempDir copies;
};

TEST_F(Certificates, AreReplacedWithTheirAuthorityWhileAClientWrites) {
    form({.replicas = replicas, .set = {}});
    const auto ids = cluster().member_ids(replicas);
    const etcd::Tls first = copy("first");

    const Ran leaves = rotate({});
    ASSERT_EQ(leaves.status, 0) << leaves.err;
    EXPECT_NE(text_of(cluster().layout().pki() / "peer.key"), "");
    EXPECT_NE(text_of(cluster().layout().pki() / "client.key"), text_of(first.key));
    EXPECT_EQ(let_in_by(first), replicas) << "a copy is good until it ends";
    EXPECT_TRUE(writer().goes_on());

    rotate_until_it_is_interrupted();
    const Ran prepared = rotate({"--ca"});
    ASSERT_EQ(prepared.status, 0) << prepared.err << prepared.out;
    EXPECT_NE(prepared.out.find("--ca --finish"), std::string::npos) << prepared.out;
    EXPECT_EQ(let_in_by(first), replicas) << "clients have time to take the new files";
    const etcd::Tls second = copy("second");

    const Ran finished = rotate({"--ca", "--finish"});
    ASSERT_EQ(finished.status, 0) << finished.err << finished.out;
    EXPECT_TRUE(writer().goes_on());
    EXPECT_EQ(refusals(), "");
    EXPECT_EQ(let_in_by(second), replicas) << "the bundle given to clients is enough";
    EXPECT_EQ(let_in_by(copy("third")), replicas);
    EXPECT_EQ(let_in_by(first), 0);
    EXPECT_EQ(let_in_by({second.ca, first.cert, first.key}), 0) << "members refuse it, too";

    cluster().await_steady(replicas);
    EXPECT_EQ(cluster().member_ids(replicas), ids) << "no member joined afresh";
    writer().stop();
    for (const std::string& why : writer().failures())
        for (const char* word : {"andshake", "certificate", "SSL"})
            EXPECT_EQ(why.find(word), std::string::npos) << why;
}

// The agents' clients could not connect with it, took all members for silent, and a person was
// shown a rebuild, which stopped a cluster that served.
TEST_F(Certificates, OfAForeignAuthorityMakeNoMemberSilent) {
    form({.replicas = replicas, .set = {}});
    const fs::path ca = cluster().layout().pki() / "ca.crt";
    const std::string own = text_of(ca);
    ASSERT_TRUE(pki::ensure_pki(copies / "other", {"127.0.0.1"}));
    std::ofstream(ca) << text_of(copies / "other" / "ca.crt");
    const auto warned = [&] {
        return cluster().command({"status"}).out.find("ca.crt did not sign") != std::string::npos;
    };
    cluster().await("a warning about the certificates", warned);
    // Longer than an agent waits until it takes the quorum for lost.
    EXPECT_EQ(cluster().command({"wait", "--for", "quorum-lost", "--timeout", "15s"}).status, 4);
    EXPECT_EQ(cluster().command({"recover", "plan"}).status, 5) << "a member serves";
    EXPECT_TRUE(writer().goes_on());
    std::ofstream(ca) << own;
    cluster().await("no warning any more", [&] { return !warned(); });
    cluster().await_steady(replicas);
}

}  // namespace
}  // namespace quorate::e2e
