// What the prober reports of a real etcd, for the probes of its pod and for people.
#include "adapters/agent/prober.hpp"

#include <gtest/gtest.h>

#include <atomic>

#include "adapters/http/client.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::agent {
namespace {

// An etcd that ends is started again within a quarter of a second. It is not probed before it runs.
TEST(Prober, WhatAnEtcdSaidBeforeItEndedIsNoWordOfTheNextOne) {
    etcd::test::Cluster cluster({});
    const etcd::Endpoint& own = cluster.at(0).endpoint();
    Settings settings;
    settings.addresses = {{cluster.at(0).name(), own.peer_url, own.client_url}};
    Loop loop;
    Tasks tasks(loop, 1);
    Members members(settings, own, {});
    Prober prober(loop, tasks, members, settings, [](const Observation&) {});
    const auto serves = [&] {
        const auto own_status = prober.latest().find(0);
        return own_status != prober.latest().end() && own_status->second.serves;
    };
    prober.own_runs(true);
    prober.probe({Ordinal{0}});
    while (!serves())
        loop.run_one(seconds(1));
    prober.own_runs(false);
    prober.own_runs(true);
    EXPECT_FALSE(serves());
    prober.stop();
    tasks.stop();
}

TEST(Prober, AnExpectedChangeIsSeenBeforeTheNextPeriod) {
    etcd::test::Cluster cluster({});
    const etcd::Endpoint& own = cluster.at(0).endpoint();
    Settings settings;
    settings.addresses = {{cluster.at(0).name(), own.peer_url, own.client_url}};
    settings.policy.probe_period = hours(1);
    Loop loop;
    Tasks tasks(loop, 1);
    Members members(settings, own, {});
    Prober prober(loop, tasks, members, settings, [](const Observation&) {});
    const auto sees_a_write = [&](const auto& after_write) {
        const Revision written =
            etcd::test::must(cluster.at(0).client().put("a", "1", etcd::test::patience));
        after_write();
        return test::eventually([&] {
            loop.run_one(milliseconds(100));
            return prober.latest().contains(0) && prober.latest().at(0).revision == written;
        });
    };
    prober.own_runs(true);
    // The second call finds that the member serves, so the next regular probe is an hour away.
    for (int call = 0; call < 2; ++call)
        EXPECT_TRUE(sees_a_write([&] { prober.probe({Ordinal{0}}); }));
    EXPECT_TRUE(sees_a_write([&] { prober.expect_change(prober.latest().at(0).member_id); }));
    prober.stop();
    tasks.stop();
}

// Three idle members, and the prober of the first when it has come to rest.
struct ProberAtRest : testing::Test {
    static Settings settings_of(etcd::test::Cluster& cluster) {
        Settings settings;
        for (std::size_t i = 0; i < cluster.size(); ++i)
            settings.addresses.push_back({cluster.at(i).name(), cluster.at(i).endpoint().peer_url,
                                          cluster.at(i).endpoint().client_url});
        settings.policy.probe_period = settings.policy.heartbeat_period = hours(1);
        return settings;
    }
    ProberAtRest() {
        prober.own_runs(true);
        prober.probe({Ordinal{0}, Ordinal{1}});
        EXPECT_TRUE(test::eventually([&] {
            const int before = status_calls();
            probe_both();
            return status_calls() == before;
        }));
    }
    ~ProberAtRest() override {
        prober.stop();
        tasks.stop();
    }
    // The one thread takes its work in order, and an answer may add one more probe.
    void probe_both() {
        for (const Ordinal replica : {Ordinal{1}, Ordinal{0}})
            prober.ask_now(replica);
        for (int round = 0; round < 2; ++round) {
            tasks.run([&] { return std::function<void()>([&] { loop.stop(); }); });
            loop.run();
        }
    }
    // Of the second member, by its own count.
    int status_calls() {
        const std::string page =
            http::fetch({cluster.at(1).endpoint().client_url + "/metrics"}, etcd::test::patience)
                ->body;
        const std::size_t line = page.find("grpc_server_started_total{grpc_method=\"Status\"");
        return std::stoi(page.substr(page.find(' ', line)));
    }

    etcd::test::Cluster cluster{{.size = 3, .wire = etcd::test::Wire::plain, .arguments = {}}};
    const Settings settings = settings_of(cluster);
    Loop loop;
    Tasks tasks{loop, 1};
    Members members{settings, cluster.at(0).endpoint(), {}};
    Prober prober{loop, tasks, members, settings, [](const Observation&) {}};
};

TEST_F(ProberAtRest, SeesInTheNextProbeThatAMemberIsGone) {
    cluster.at(1).kill();
    probe_both();
    EXPECT_FALSE(prober.latest().at(1).answers);
}

TEST_F(ProberAtRest, SeesInTheNextProbeAnEntryThatMakesNoRevision) {
    const LogIndex before = prober.latest().at(1).applied;
    etcd::test::must(cluster.at(1).client().commit_no_op(etcd::test::patience));
    ASSERT_TRUE(cluster.at(0).client().status(etcd::test::patience).serves);
    probe_both();
    EXPECT_GT(prober.latest().at(1).applied, before);
}

TEST(Prober, AMemberThatStaysDownIsProbedOnceAPeriod) {
    const std::string closed = "http://127.0.0.1:1";
    Settings settings;
    settings.addresses = {{"own", closed, closed}, {"down", closed, closed}};
    settings.policy.probe_period = hours(1);
    Loop loop;
    Tasks tasks(loop, 1);
    Members members(settings, {closed, closed, ""}, {});
    std::atomic<int> failed_probes = 0;
    Prober prober(
        loop, tasks, members, settings, [](const Observation&) {}, nullptr,
        [&](Ordinal) { return ++failed_probes < 0; });
    prober.probe({Ordinal{1}});
    // Five short periods without a probe.
    EXPECT_TRUE(test::eventually([&] {
        const int before = failed_probes;
        bool second_is_over = false;
        Timer second(loop);
        second.set(seconds(1), [&] { second_is_over = true; });
        while (!second_is_over)
            loop.run_one(seconds(1));
        return before > 1 && failed_probes == before;
    }));
    prober.stop();
    tasks.stop();
}

}  // namespace
}  // namespace quorate::agent
