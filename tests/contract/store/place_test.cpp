// What an agent needs of its place beyond the store's rules (store_test.cpp), in files and on
// a real API server. The last cases are those in which a pod differs.
#include <gtest/gtest.h>

#include <set>

#include "adapters/machine/desired.hpp"
#include "adapters/places/pod/pod_place.hpp"
#include "core/base/limits.hpp"
#include "tests/contract/kube/api_server.hpp"
#include "tests/support/file_place.hpp"

namespace quorate::agent {
namespace {

using kube::Json;
using kube::test::patience;
using kube::test::shared_server;

class InFiles {
  public:
    static constexpr bool needs_server = false;

    std::unique_ptr<Place> place(std::uint32_t self) const {
        return std::make_unique<test::FilePlace>(
            layout_, test::config_on_loopback(layout_, Ordinal{self}, 2379));
    }
    void desire(std::uint32_t replicas) const {
        std::filesystem::create_directories(layout_.cluster());
        ASSERT_TRUE(machine::write_desired(layout_.desired(), {replicas, PodManagement::parallel}));
    }

  private:
    test::TempDir dir_;
    machine::Layout layout_{dir_.path()};
};

// No controller runs here, so a deleted namespace keeps its objects.
class InPods {
  public:
    static constexpr bool needs_server = true;

    std::unique_ptr<Place> place(std::uint32_t self, const std::string& user = "admin") const {
        const pod::Pod own{names_, "q-headless", Ordinal{self}};
        AgentConfig config;
        config.network = network_of(own);
        config.desired_wait = Span{};
        return std::make_unique<pod::PodPlace>(
            pod::PodPlace::Spec{.client = shared_server().client(user),
                                .pod = own,
                                .config = config,
                                .warn = {},
                                .call_deadline = patience});
    }
    void desire(std::uint32_t replicas, const std::string& policy = "Parallel") const {
        const auto client = shared_server().client();
        kubectl({"create", "namespace", names_.space});
        delete_statefulset();
        const Json labels = {{"app", "q"}};
        const Json set = {{"apiVersion", "apps/v1"},
                          {"kind", "StatefulSet"},
                          {"metadata", {{"name", "q"}}},
                          {"spec",
                           {{"replicas", replicas},
                            {"podManagementPolicy", policy},
                            {"selector", {{"matchLabels", labels}}},
                            {"template",
                             {{"metadata", {{"labels", labels}}},
                              {"spec", {{"containers", {{{"name", "c"}, {"image", "none"}}}}}}}}}}};
        ASSERT_TRUE(client->create(kube::statefulset_of(names_), set, patience)->ok());
    }
    void delete_statefulset() const {
        ASSERT_TRUE(shared_server().client()->remove(kube::statefulset_of(names_), patience));
    }
    void begin_to_delete(const std::string& kind) const {
        kubectl({"delete", kind, kind == "namespace" ? names_.space : names_.statefulset,
                 "--cascade=foreground", "--wait=false"});
    }

  private:
    void kubectl(std::vector<std::string> words) const {
        const kube::Access access = shared_server().access();
        words.insert(words.begin(), {kube::test::ApiServer::program().parent_path() / "kubectl",
                                     "--token=admin-token", "--server", access.server,
                                     "--certificate-authority", access.ca, "-n", names_.space});
        test::run(words);
    }

    kube::Names names_{"q", kube::test::fresh_name()};
};

template <class Form>
struct EachPlace : testing::Test {
    void SetUp() override {
        if (Form::needs_server && kube::test::ApiServer::program().empty())
            GTEST_SKIP() << kube::test::no_api_server;
        form.desire(3);
    }
    Form form;
};
using PlaceForms = testing::Types<InFiles, InPods>;
TYPED_TEST_SUITE(EachPlace, PlaceForms);

TYPED_TEST(EachPlace, GivesEveryReplicaAnAddressThatAllAgreeOn) {
    const Network network = this->form.place(0)->config().network;
    std::set<std::string> urls;
    for (const ReplicaAddress& member : network.members)
        urls.insert({member.peer_url, member.client_url});
    EXPECT_EQ(urls.size(), 2 * limits::replicas_max);
    EXPECT_EQ(network.agents.size(), limits::replicas_max);
    EXPECT_EQ(this->form.place(1)->config().network.members, network.members);
}

TYPED_TEST(EachPlace, ReportsTheDesiredReplicasAndTheWriteOfAnotherAgent) {
    const auto place = this->form.place(0);
    Loop loop;
    std::optional<Desired> desired;
    std::optional<ClusterRecord> record;
    const auto watch = place->watch(loop);
    ASSERT_TRUE(watch->start({[&](const auto& now) { desired = now.value_or(desired); },
                              [&](const auto& now) { record = now.value_or(record); }}));
    WriteRecord write;
    write.record.revision = RecordRevision{1};
    ASSERT_TRUE(this->form.place(1)->store()->swap(write));
    while (!desired || !record)
        ASSERT_TRUE(loop.run_one(minutes(1)));
    EXPECT_EQ(desired->replicas, 3U);
    EXPECT_EQ(record, write.record);
}

TYPED_TEST(EachPlace, LetsAWantedReplicaWaitOnlyWithALongGrace) {
    const auto place = this->form.place(2);
    EXPECT_EQ(place->stop_terms().value().timing,
              place->has_long_grace() ? StopTiming::when_quorum_allows : StopTiming::now);
}

TYPED_TEST(EachPlace, StopsASurplusReplicaNowAndSaysWhy) {
    for (const std::uint32_t replicas : {2U, 0U}) {
        this->form.desire(replicas);
        const StopTerms terms = this->form.place(2)->stop_terms().value();
        EXPECT_EQ(terms.timing, StopTiming::now);
        EXPECT_EQ(terms.desired.value().replicas, replicas);
    }
}

struct StopOfAPod : EachPlace<InPods> {
    StopTiming timing_of(std::uint32_t self, const std::string& user = "admin") const {
        return form.place(self, user)->stop_terms().value().timing;
    }
};

TEST_F(StopOfAPod, DoesNotWaitWithoutItsStatefulSet) {
    form.delete_statefulset();
    EXPECT_EQ(timing_of(0), StopTiming::now);
}

TEST_F(StopOfAPod, DoesNotWaitWhileItsStatefulSetIsDeleted) {
    form.begin_to_delete("statefulset");
    EXPECT_EQ(timing_of(0), StopTiming::now);
}

TEST_F(StopOfAPod, HurriesWhileItsNamespaceIsDeleted) {
    form.begin_to_delete("namespace");
    EXPECT_EQ(timing_of(0), StopTiming::at_once);
}

TEST_F(StopOfAPod, HurriesWhenItsRightsAreGone) {
    EXPECT_EQ(timing_of(0, "unprivileged"), StopTiming::at_once);
}

// The StatefulSet's status counts no pod here.
TEST_F(StopOfAPod, DoesNotWaitForAPodThatOrderedReadyCreatesOnlyAfterIt) {
    form.desire(3, "OrderedReady");
    EXPECT_EQ(timing_of(1), StopTiming::now);
    EXPECT_EQ(timing_of(2), StopTiming::when_quorum_allows);
}

}  // namespace
}  // namespace quorate::agent
