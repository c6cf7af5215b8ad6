// The backup that a release keeps on its own volumes, without any value.
#include <algorithm>

#include "adapters/base/files.hpp"
#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

struct LocalBackup : Lifecycle {
    std::string revision_of(Words words) {
        words.insert(words.end(), {"--write-out", "json"});
        return Json::parse(cluster().etcdctl(0, std::move(words)))["header"]["revision"].dump();
    }
    // Plans a restore with these options, and runs the command that the plan prints.
    void restore(Words options) {
        options.insert(options.begin(), {"restore", "plan"});
        const Ran planned = run(cluster().plugin(options));
        ASSERT_EQ(planned.status, 0) << planned.err;
        const std::string start = "kubectl quorate ";
        const std::size_t from = planned.out.find(start + "restore apply") + start.size();
        const std::string printed = planned.out.substr(from, planned.out.find('\n', from) - from);
        const Ran applied = run({"sh", "-c", cluster().plugin({}).front() + " " + printed});
        ASSERT_EQ(applied.status, 0) << planned.out << applied.err;
    }
};

TEST_F(LocalBackup, TakesBackOneRevisionForTheNamedKeys) {
    install({}).await_steady(3);
    for (const char* key : {"/a", "/b", "/c", "/d"})
        cluster().etcdctl(0, {"put", key, "good"});
    const std::string wrong = revision_of({"del", "--prefix", "/"});
    cluster().etcdctl(0, {"put", "/b", "later"});
    restore({"--undo", wrong, "--key", "/a", "--key", "/b", "--key", "/c"});
    EXPECT_EQ(cluster().etcdctl(0, {"get", "--prefix", "/"}), "/a\ngood\n/b\nlater\n/c\ngood\n");
}

TEST_F(LocalBackup, BringsADeletedKeyBackAfterACompactionAndTheLossOfTheLeadersClaim) {
    install({}).await_steady(3);
    const std::string put = revision_of({"put", "key", "precious"});
    const auto has_the_put = [&](const std::string& name) {
        return (name.ends_with(".tail.zst") && name.find("-" + put + ".") != std::string::npos) ||
               (name.ends_with(".json") && name.find("-r" + put + "-") != std::string::npos);
    };
    for (const int replica : {0, 1, 2})
        cluster().await("the key in the local backup", [&] {
            const auto names = names_in(cluster().volume(replica) / "local-backup");
            return names && std::ranges::any_of(*names, has_the_put);
        });
    cluster().etcdctl(0, {"del", "key"});
    cluster().etcdctl(0, {"compaction", revision_of({"put", "later", "value"})});
    const int leader = cluster().leader(3);
    const std::string id = cluster().member_id(leader);
    cluster().delete_pod_and_claim(leader);
    cluster().await_replaced(leader, id);
    cluster().await_steady(3);

    restore({"--key", "key"});
    EXPECT_EQ(cluster().etcdctl(0, {"get", "key", "--print-value-only"}), "precious\n");
}

}  // namespace
}  // namespace quorate::kube_e2e
