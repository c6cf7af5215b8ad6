// Case 1: a cluster is formed once, according to the record, under both policies.
#include <filesystem>
#include <stdexcept>

#include "adapters/pki/pki.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

struct Forming : Lifecycle {};
struct LongForming : Lifecycle {};  // only `tools/test --long`

TEST_F(Forming, OneReplicaFormsInOrder) { form({.replicas = 1, .policy = "ordered", .set = {}}); }
TEST_F(LongForming, FiveReplicasFormInOrder) {
    form({.replicas = 5, .policy = "ordered", .set = {}});
}

// Otherwise the leader waits 7 s for a member that is stopping too.
TEST_F(Forming, DownStopsTheLeaderLast) {
    form();
    const MemberId highest = cluster().record().replicas.find(Ordinal{2})->member_id;
    cluster().await("replica 2 to lead", [&] {
        std::ignore = cluster().client(cluster().leader())->move_leader(highest, seconds(5));
        return cluster().leader() == 2;
    });
    cluster().stop_all();
    const std::string said = cluster().said();
    const std::size_t last = said.rfind(": stopping the agent");
    EXPECT_EQ(said.at(last - 1), '2') << said;
    cluster().start();
    cluster().await_steady(3);
}

// Three founders were named, but only one replica was desired before the others began (S2), as if
// the number had changed within those milliseconds.
void name_three_founders(const machine::Layout& layout) {
    ClusterRecord record;
    record.revision = RecordRevision{1};
    record.lineage = Lineage{"founded-by-three"};
    record.epoch = Epoch{1};
    record.stage = RecordStage::forming;
    record.token = "founded-by-three-1";
    for (const std::uint32_t founder : {0U, 1U, 2U}) {
        record.founders.push_back(Ordinal{founder});
        record.replicas[Ordinal{founder}].claim = VolumeClaim::holding;
    }
    fs::create_directories(layout.record().parent_path());
    if (!pki::ensure_pki(layout.pki(), {"localhost", "127.0.0.1"}))
        throw std::runtime_error("there is no CA");
    const auto written = machine::swap_record(
        layout.record(), layout.lease(), WriteRecord{RecordRevision{}, record, Fence{}},
        machine::Seal(layout.pki(), [](const std::string&) {}));
    if (!written || written->conflict) throw std::runtime_error("the record was not written");
}

TEST_F(Forming, AFounderWhoseOthersNeverRanFormsAlone) {
    form({.replicas = 1, .policy = "parallel", .set = {}, .before_start = name_three_founders});
    EXPECT_EQ(cluster().record().lineage, Lineage{"founded-by-three"});
    EXPECT_EQ(cluster().record().epoch, Epoch{2}) << "rebuilt from the only one that ran";
    cluster().scale(3);
    cluster().await_steady(3);
}

struct Returning : Lifecycle {
    void is_the_same_cluster_after_down_and_up(const std::string& policy) {
        form({.replicas = 3, .policy = policy, .set = {}});
        const ClusterRecord before = cluster().record();
        const auto ids = cluster().member_ids(3);
        cluster().stop_all();
        cluster().start();
        cluster().await_steady(3);
        EXPECT_EQ(cluster().member_ids(3), ids);
        EXPECT_EQ(cluster().record().lineage, before.lineage);
        EXPECT_EQ(cluster().record().epoch, before.epoch);
        EXPECT_EQ(cluster().record().cluster_id, before.cluster_id);
        EXPECT_TRUE(writer().goes_on());
    }
};

TEST_F(Returning, DownAndUpAgainIsTheSameCluster) {
    is_the_same_cluster_after_down_and_up("parallel");
}

TEST_F(Returning, UpSucceedsAlthoughTheReaderOfItsOutputHasEnded) {
    form({.replicas = 1, .policy = "parallel", .set = {}});
    cluster().stop_all();
    const Ran up = run({"/bin/bash", "-c", R"(exec > >(:); wait $!; exec "$@")", "bash",
                        quorate_binary(), "up", "--detach", "--dir", cluster().layout().root()});
    EXPECT_EQ(up.status, 0) << up.err;
    cluster().await_steady(1);
}

// Replica 0 alone cannot serve, so a controller that waits until it is ready would wait for ever.
TEST_F(Returning, DownAndUpAgainInOrderDoesNotWaitForAQuorumThatIsNotStarted) {
    is_the_same_cluster_after_down_and_up("ordered");
}

}  // namespace
}  // namespace quorate::e2e
