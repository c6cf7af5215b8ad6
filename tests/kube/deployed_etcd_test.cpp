// `etcd.deploy`: plain etcd in a StatefulSet of its own, with the chart's certificates.
#include <fstream>
#include <optional>

#include "tests/kube/support/lifecycle.hpp"
#include "tests/kube/support/random_kills.hpp"

namespace quorate::kube_e2e {
namespace {

class DeployedEtcd : public testing::Test {
  protected:
    void SetUp() override {
        if (!is_here()) GTEST_SKIP() << "no cluster is here: tools/e2e-kube test brings one up";
        const std::string set = "controlPlane.backingStore.etcd.deploy.statefulSet.";
        release_.emplace(
            "deployed-etcd",
            Cluster::Options{.set = {"controlPlane.backingStore.etcd.embedded.enabled=false",
                                     "controlPlane.backingStore.etcd.deploy.enabled=true",
                                     set + "highAvailability.replicas=3", set + "image.registry=",
                                     set + "image.repository=localhost/quorate",
                                     set + "image.tag=" + image_tag()}});
    }
    void TearDown() override {
        if (HasFailure() && release_) ADD_FAILURE() << release_->picture();
    }

    // The tag that tools/image uses: the version of the chart.
    static std::string image_tag() {
        const std::string chart = must_helm({"show", "chart", source_root() + "/deploy/chart"});
        const std::string key = "appVersion: ";
        const std::size_t at = chart.find(key) + key.size();
        return chart.substr(at, chart.find('\n', at) - at);
    }

    void await_all_ready() {
        release_->must_kubectl({"rollout", "status", "statefulset/q-etcd", "--timeout=180s"});
    }

    // Makes the deployed etcd accept writes again after a migration.
    void reopen() {
        const std::string pki = "/run/config/pki/";
        release_->must_kubectl({"exec", "q-etcd-0", "--", "etcdctl", "--cacert",
                                pki + "etcd-ca.crt", "--cert", pki + "etcd-server.crt", "--key",
                                pki + "etcd-server.key", "alarm", "disarm"});
    }

    // Clients with the certificate from the chart's Secret.
    e2e::Writer::Clients clients() {
        e2e::Writer::Clients clients;
        for (const char* file : {"etcd-ca.crt", "etcd-server.crt", "etcd-server.key"})
            std::ofstream(pki_ / file) << release_->must_kubectl(
                {"get", "secret", "q-certs", "--output",
                 "go-template={{index .data \"" + std::string(file) + "\" | base64decode}}"});
        for (const int i : {0, 1, 2}) {
            const std::string host = "https://q-etcd-" + std::to_string(i) + ".q-etcd-headless." +
                                     release_->space() + ".svc.cluster.local";
            auto made =
                etcd::Client::create({host + ":2379", host + ":2380"},
                                     etcd::Tls{pki_ / "etcd-ca.crt", pki_ / "etcd-server.crt",
                                               pki_ / "etcd-server.key"});
            if (!made) throw std::runtime_error(made.error().where + ": " + made.error().what);
            clients.push_back(std::move(*made));
        }
        return clients;
    }

    std::optional<Cluster> release_;
    TempDir pki_;
};

TEST_F(DeployedEtcd, KeepsWhatWasWrittenWhenAPodIsReplaced) {
    await_all_ready();
    e2e::Writer writer(clients());
    EXPECT_TRUE(writer.goes_on());
    release_->must_kubectl({"delete", "pod", "q-etcd-1"});
    EXPECT_TRUE(writer.goes_on());
    await_all_ready();
    EXPECT_TRUE(writer.goes_on());
    EXPECT_EQ(writer.missing(), "");
}

TEST_F(DeployedEtcd, MovesIntoTheEmbeddedOneByTheValuesAlone) {
    const std::string stores = "controlPlane.backingStore.etcd.";
    await_all_ready();
    e2e::Writer writer(clients());
    EXPECT_TRUE(writer.goes_on());
    release_->upgrade({stores + "deploy.enabled=false", stores + "embedded.enabled=true",
                       stores + "embedded.migrateFromDeployedEtcd=true"});
    release_->await_steady(3);
    writer.stop();
    EXPECT_EQ(writer.missing(), "") << "it can still be read";
    const auto old = clients();
    const Revision newest = old[0]->status(seconds(30)).revision;
    const auto content = [&](etcd::Client& client) {
        return std::get<ContentHash>(client.hash(newest, seconds(30))).hash;
    };
    const auto migrated = content(*old[0]);
    EXPECT_GE(newest, writer.newest());
    for (const int replica : {0, 1, 2})
        EXPECT_EQ(content(*release_->client(replica)), migrated) << replica;

    release_->upgrade({stores + "embedded.migrateFromDeployedEtcd=false"});
    release_->await("the end of the deployed etcd", [&] {
        return release_->kubectl({"get", "statefulset", "q-etcd"}).status != 0;
    });
    release_->await_steady(3);
    for (const int replica : {0, 1, 2})
        EXPECT_EQ(content(*release_->client(replica)), migrated) << replica;
    for (const char* claim : {"data-q-etcd-0", "data-q-etcd-1", "data-q-etcd-2"})
        release_->must_kubectl({"get", "persistentvolumeclaim", claim});
}

// The way back of docs/kubernetes/migrate.md.
TEST_F(DeployedEtcd, ServesAgainWhenItsMigrationIsRolledBack) {
    const std::string stores = "controlPlane.backingStore.etcd.";
    await_all_ready();
    e2e::Writer writer(clients());
    EXPECT_TRUE(writer.goes_on());
    release_->upgrade({stores + "deploy.enabled=false", stores + "embedded.enabled=true",
                       stores + "embedded.migrateFromDeployedEtcd=true"});
    release_->await_steady(3);

    must_helm({"rollback", "q", "--namespace", release_->space()});
    reopen();
    await_all_ready();
    EXPECT_TRUE(writer.goes_on());
    EXPECT_EQ(writer.missing(), "");
}

using LongDeployedEtcd = DeployedEtcd;

// A client writes to the old etcd until the migration closes it.
TEST_F(LongDeployedEtcd, ItsMigrationEndsByItselfWhereverAnAgentIsKilled) {
    const std::string stores = "controlPlane.backingStore.etcd.";
    await_all_ready();
    release_->upgrade({stores + "deploy.enabled=false", stores + "embedded.enabled=true",
                       stores + "embedded.migrateFromDeployedEtcd=true"});
    release_->await_steady(3);
    for (RandomKills kills(*release_); kills.needs_round();) {
        release_->empty_volumes();
        release_->delete_record();
        reopen();
        e2e::Writer writer(clients(), std::chrono::milliseconds(100));
        ASSERT_TRUE(writer.goes_on(3));
        release_->scale(3);
        release_->await("the agent that migrates", [&] { return release_->agent(0) != 0; });
        kills.disturb([&] { return std::filesystem::exists(release_->volume(0) / "migrated"); });
        writer.stop();
        const auto old = clients();
        EXPECT_FALSE(std::holds_alternative<Revision>(old[0]->put("late", "", seconds(30))));
        const auto content = [&](etcd::Client& client) {
            return std::get<ContentHash>(client.hash(writer.newest(), seconds(30))).hash;
        };
        for (const int replica : {0, 1, 2})
            EXPECT_EQ(content(*release_->client(replica)), content(*old[0])) << replica;
    }
}

}  // namespace
}  // namespace quorate::kube_e2e
