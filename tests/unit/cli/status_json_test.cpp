// Scripts read `status --output json`, so tests/golden/status.json has every field of it. After an
// intended change, run with QUORATE_REWRITE=1 and update docs/reference/status.md.
#include "adapters/status/status_json.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/support/text_of.hpp"

namespace quorate::agent {
namespace {

MemberReport full_member() {
    AgentReport own{
        .pid = 100,
        .etcd_pid = 101,
        .quota = Bytes{2ULL << 30},
        .evidence = {{"linearizable", 5}, {"cached", 6}, {"own-disk", 7}, {"unknown"}},
        .control_plane = ControlPlaneReport{},
        .etcd_exit = "etcd was killed by signal 9",
        .etcd_failures = 2,
        .etcd_trusts = {"0123456789abcdef"},
        .certificate = NextStep{"replace the CA", verb_action({"certificates", "rotate", "--ca"})},
        .problems = {{Topic::replica,
                      Ordinal{0},
                      Instant{8},
                      "the disk fails",
                      "waits",
                      {"read the kernel's log", program_action({"dmesg"})}}},
        .stop_waits_for = "replica 1 to serve",
        .refusal = "another operation runs",
        .set_aside = {{{"/db/kept", "rolled-back", Instant{10}, Bytes{11}, Epoch{1}}},
                      {{"/db/deleted", "the volume was full"}}}};
    return {.name = "q-0",
            .member_id = MemberId{0xa0},
            .role = Role::voter,
            .leader = true,
            .phase = "serving",
            .ready = true,
            .client_url = "https://q-0:2379",
            .peer_url = "https://q-0:2380",
            .revision = Revision{12},
            .raft_term = Term{13},
            .raft_index = LogIndex{14},
            .raft_applied_index = LogIndex{13},
            .db_size = Bytes{15},
            .etcd_version = "3.6.4",
            .agent = std::move(own)};
}

ClusterStatus full_status() {
    const NextStep scale{"bring that replica back; run", scale_to(3)};
    const Operation upgrade{OperationId{0xfeed}, Epoch{2}, OperationStage::open,
                            "upgrade",           "",       Rollout{}};
    return {.lineage = Lineage{"L"},
            .epoch = Epoch{2},
            .record_revision = RecordRevision{3},
            .desired = 2,
            .phase = Phase::parked,
            .authority = Ordinal{0},
            .members = {full_member(), {.ordinal = Ordinal{1}, .name = "q-1"}},
            .other_members = {{MemberId{0xb0}, "other", Role::learner, {"https://other:2380"}}},
            .parked = ParkedReport{ParkedBy::quorum, {}, "quorum is lost", scale},
            .problems =
                {{Topic::agent, Ordinal{1}, {}, "its agent does not answer", "waits", {"wait"}},
                 {Topic::quorum, {}, Instant{4}, "quorum is lost", "waits for a person", scale}},
            .quorum_lost = true,
            .last_decision = LastDecision{Ordinal{0}, EventSeq{5}, Instant{6}, {"C15"}, "parks"},
            .operation =
                OperationReport{upgrade, "restarts replica 1", 1, 2, "replica 1 to restart", true},
            .backup = {.known = true,
                       .store = "file:///backup",
                       .running = true,
                       .age = Span{7},
                       .local = {{.replica = Ordinal{0},
                                  .is_on = true,
                                  .store = "file:///local-backup"}}},
            .backup_replica = Ordinal{0},
            .prompt = prompt_on_machine("/db"),
            .claims = {{HealthClaim::heals,
                        Truth::fails,
                        Span{9},
                        {{Check::agent_port,
                          Truth::fails,
                          Ordinal{0},
                          Ordinal{1},
                          Span{1},
                          Instant{2},
                          "no connection",
                          {"open the port"}}}}},
            .restorable_age = Span{8}};
}

TEST(StatusOutput, HasTheFieldsOfItsGolden) {
    const char* folder = std::getenv("QUORATE_GOLDEN");
    if (folder == nullptr) GTEST_SKIP() << "QUORATE_GOLDEN is not set";
    const std::string path = std::string(folder) + "/status.json";
    const std::string printed = json_of(full_status()).dump(2) + "\n";
    if (std::getenv("QUORATE_REWRITE") != nullptr) std::ofstream(path) << printed;
    EXPECT_EQ(printed, test::text_of(path));
}

}  // namespace
}  // namespace quorate::agent
