// One agent sends false reports: it has a bug, or its key was stolen. They claim that the logs of
// the other replicas reached further than they did, so each volume looks rolled back at its next
// start. No data is moved while no other member serves, and no acknowledged write is lost.
#include <gtest/gtest.h>

#include "adapters/journal/journal.hpp"
#include "adapters/peer/client.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

struct FalseReports : Lifecycle {
    // Reports with the certificate of replica 1's agent.
    void claim_that_others_reached_further() {
        const auto pki = [&](const char* file) { return cluster().server(1).pki() / file; };
        const ClusterRecord record = cluster().record();
        PeerReport report;
        report.lineage = report.founded = record.lineage;
        report.boot = 4711;
        for (const auto& [ordinal, entry] : record.replicas)
            report.others[ordinal] = {
                record.epoch, entry.member_id, entry.nonce, {Term{99}, LogIndex{1'000'000'000}}};
        for (const int to : {0, 2}) {
            peer::Client agent(cluster().peer_address(to),
                               {pki("ca.crt"), pki("agent-1.crt"), pki("agent-1.key")}, Ordinal{1},
                               Ordinal{static_cast<std::uint32_t>(to)});
            // A report of the real agent may end the session before this one is accepted. And an
            // agent replies before it writes a report to its journal, so a kill could still lose
            // it.
            cluster().await("the report in the journal", [&] {
                ++report.sequence;
                return agent.exchange(report, seconds(60)) && has_written(to, report);
            });
        }
    }

    bool has_written(int ordinal, const PeerReport& report) {
        const auto source = journal::open_read_only(cluster().volume(ordinal) / "journal");
        bool found = false;
        const auto look = [&](EventSeq, std::string_view bytes) {
            const auto entry = std::get<wire::JournalEntryView>(wire::view_entry(bytes));
            const auto event = std::get<Event>(wire::decode_event(entry.event));
            const auto* seen = std::get_if<PeerReported>(&event.observation);
            found = seen != nullptr && seen->report.boot == report.boot;
            return !found;
        };
        return source && (*source)->for_each((*source)->first(), look) && found;
    }
};

TEST_F(FalseReports, CostNothingWhileTheOthersServe) {
    form();
    claim_that_others_reached_further();
    for (const int replica : {0, 2}) {
        const pid_t etcd = cluster().etcd_pid(replica);
        cluster().while_dead({replica}, [] {});
        cluster().await("another etcd", [&] {
            const pid_t now = cluster().etcd_pid(replica);
            return now != 0 && now != etcd;
        });
        cluster().await_steady(3);
        EXPECT_TRUE(cluster().has_set_aside(replica, "behind-peers-memory"));
        EXPECT_TRUE(writer().goes_on());
    }
}

TEST_F(FalseReports, LeaveAllDataWhereItIsWhileNoMemberServes) {
    form();
    stop_writing_and_settle(3);
    claim_that_others_reached_further();
    cluster().while_dead({0, 2}, [] {});
    cluster().await("parked");
    EXPECT_TRUE(cluster().set_aside(0).empty());
    EXPECT_TRUE(cluster().set_aside(2).empty());
    Ran made;
    cluster().await("a plan, once each replica had its time to report", [&] {
        made = cluster().command({"recover", "plan", "--output", "json"});
        return made.status == 0 && nlohmann::json::parse(made.out)["survivors"].size() == 3;
    });
    const auto plan = nlohmann::json::parse(made.out);
    const Ran applied =
        cluster().command({"recover", "apply", "--approve", plan["plan_id"].get<std::string>()});
    EXPECT_EQ(applied.status, 0) << applied.err;
    cluster().await_steady(3);
}

}  // namespace
}  // namespace quorate::e2e
