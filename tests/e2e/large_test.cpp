// Members that are too large to hash their own content without keeping clients waiting. Their
// agents hash the files, and find what etcd would (S9, S14).
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <thread>

#include "core/facts/sizes.hpp"
#include "tests/contract/disk/files.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

const std::string value = "the bytes that are going to change";

// QUORATE_E2E_MIB sets another size.
struct Large : Lifecycle {
    void form_large(std::vector<std::string> settings = {}) {
        const char* given = std::getenv("QUORATE_E2E_MIB");
        const int mib =
            given ? std::stoi(given) : 2 * static_cast<int>(etcd_hashes_up_to.value >> 20);
        settings.insert(settings.end(), {"quota=12GiB", "snapshot_count=20"});
        form({.set = settings});
        cluster().put("to-be-changed", value);
        for (int i = 0; i < mib; ++i)
            cluster().put("large/" + std::to_string(i), std::string(1U << 20, 'x'));
        for (const int ordinal : {0, 1, 2})
            cluster().await_committed(ordinal, "to-be-changed");
    }
    // etcd has mapped the file, so it serves the new value at once. False: it is not in the file.
    bool change_value(int ordinal) {
        const std::filesystem::path db = disk::db_of(cluster().disk(ordinal));
        std::ifstream file(db, std::ios::binary);
        std::string page(4096, '\0');
        bool found = false;
        for (std::uint64_t offset = 0; file.read(page.data(), std::ssize(page));
             offset += page.size())
            if (const std::size_t at = page.find(value); at != std::string::npos) {
                disk::overwrite(db, offset + at, "THE");
                found = true;
            }
        return found;
    }
    // By etcd's own count, since the start of that member.
    int hashes_by(int ordinal) {
        const std::string pki = cluster().layout().pki();
        const std::string page =
            run({"curl", "--silent", "--noproxy", "*", "--cacert", pki + "/ca.crt", "--cert",
                 pki + "/client.crt", "--key", pki + "/client.key",
                 cluster().client_url(ordinal) + "/metrics"})
                .out;
        const std::string name = "\netcd_mvcc_hash_rev_duration_seconds_count ";
        if (page.find(name) == std::string::npos) throw std::runtime_error("no metrics: " + page);
        return std::stoi(page.substr(page.find(name) + name.size()));
    }
    int follower() { return (cluster().leader() + 1) % 3; }
    void expect_right_value(int ordinal) {
        cluster().await_steady(3);
        const auto read = cluster().client(ordinal)->get("to-be-changed", seconds(10));
        EXPECT_EQ(std::get<std::optional<std::string>>(read), value);
    }
};

TEST_F(Large, AVoterWithOneWrongValueIsReplacedAndNoMemberHashes) {
    form_large({"slowest_rate=1024GiB"});
    const int wrong = follower(), leader = cluster().leader();
    const std::string id = cluster().member_id(wrong);
    const int before = hashes_by(leader);
    ASSERT_TRUE(change_value(wrong));
    cluster().await_replaced(wrong, id);
    expect_right_value(wrong);
    EXPECT_EQ(hashes_by(leader), before);
}

TEST_F(Large, AVoterWhoseAgentHangsHashesItsOwnContent) {
    form_large({"slowest_rate=1024GiB"});
    const int wrong = follower();
    const std::string id = cluster().member_id(wrong);
    const pid_t agent = cluster().agent_pid(wrong);
    ::kill(agent, SIGSTOP);
    EXPECT_TRUE(change_value(wrong));
    cluster().await("the removal", [&] { return cluster().member_id(wrong) != id; });
    ::kill(agent, SIGCONT);
    cluster().await_replaced(wrong, id);
    expect_right_value(wrong);
}

// The learner's own agent is frozen from the start of its etcd until the value is changed. It is
// not promoted meanwhile, since the record does not show yet that it has run.
TEST_F(Large, ALearnerWithOneWrongValueIsNotPromoted) {
    form_large({"hash_check_period=1h"});
    const int lost = follower();
    const pid_t agent = cluster().agent_pid(lost);
    const std::filesystem::path data = cluster().volume(lost) / "etcd";
    const pid_t etcd = cluster().etcd_pid(lost);
    std::filesystem::rename(data, cluster().volume(lost) / "lost");
    ::kill(etcd, SIGKILL);
    const auto given_up = std::chrono::steady_clock::now() + std::chrono::minutes(5);
    while (!std::filesystem::exists(data / "member") && std::chrono::steady_clock::now() < given_up)
        std::this_thread::yield();  // a poll could come after the learner's first answer
    ::kill(agent, SIGSTOP);
    const std::string learner = cluster().member_id(lost);
    cluster().await("its data", [&] {
        return cluster().client(lost)->status(seconds(1)).learner && change_value(lost);
    });
    ::kill(agent, SIGCONT);
    cluster().await_replaced(lost, learner);
    expect_right_value(lost);
    EXPECT_NE(cluster().command({"explain", "--last", "2000"}).out.find("(H27 "),
              std::string::npos);
}

TEST_F(Large, ARestartMakesNoMemberHash) {
    form_large();
    const int leader = cluster().leader(), restarted = follower();
    const int before = hashes_by(leader);
    const pid_t former = cluster().etcd_pid(restarted);
    cluster().kill_etcd(restarted);
    cluster().await("a start", [&] { return cluster().etcd_pid(restarted) != former; });
    cluster().await_steady(3);
    EXPECT_EQ(hashes_by(leader), before);
}

TEST_F(Large, AMemberThatStartsWithOneWrongValueMeetsEtcdsCheck) {
    form_large({"hash_check_period=1h"});
    const int wrong = follower();
    const std::string id = cluster().member_id(wrong);
    ASSERT_TRUE(change_value(wrong));
    cluster().kill_etcd(wrong);
    cluster().await_replaced(wrong, id);
    EXPECT_NE(text_of(cluster().etcd_log(wrong)).find("found data inconsistency"),
              std::string::npos);
    expect_right_value(wrong);
}

}  // namespace
}  // namespace quorate::e2e
