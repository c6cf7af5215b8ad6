// A real kine serves what was in an etcd.
#include "adapters/revisions/import/kine_writer.hpp"

#include <gtest/gtest.h>

#include "tests/support/etcd.hpp"
#include "tests/support/kine.hpp"

namespace quorate::revisions {
namespace {

TEST(KineWriter, KeepsEveryKeyWithItsRevisions) {
    if (test::Kine::program().empty())
        GTEST_SKIP() << "no kine: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                        "tools/kube-versions --dir";
    etcd::test::Cluster etcd({});
    const std::vector<std::string> etcdctl{"env", "ETCDCTL_API=3", "etcdctl", "--endpoints",
                                           etcd.at(0).endpoint().client_url};
    const auto run = [&](const std::string& script) {
        const test::Ran done =
            test::run({"sh", "-ec",
                       "c() { " + etcdctl[0] + " " + etcdctl[1] + " etcdctl --endpoints " +
                           etcdctl[4] + " \"$@\"; }; " + script});
        ASSERT_EQ(done.status, 0) << done.err;
    };
    run("c put /pods/a 1; c put /pods/b 1; c put /pods/a \"it's 2\"; c put /pods/c 1; c del "
        "/pods/c; c put /pods/c 2; c put compact_rev_key 1; c put compact_rev_key 7; "
        "lease=$(c lease grant 3600 | cut -d' ' -f2); c put --lease=$lease /events/e 1; "
        "printf '\\nput /two/a 1\\nput /two/b 1\\n\\n\\n' | c txn; c put /pods/d 1; c del /pods/d");
    test::Keys expected = test::keys_of(etcdctl);
    const test::TempDir dir;
    etcd::test::must(etcd.at(0).client().snapshot(dir / "copy", etcd::test::patience));
    const auto written = write_kine(dir / "copy", dir / "state.db");
    ASSERT_TRUE(written) << written.error().what;
    EXPECT_EQ(written->renumbered, std::vector<std::string>{"/two/b"});
    EXPECT_FALSE(write_kine(dir / "copy", dir / "state.db")) << "the file exists";

    test::Kine kine(dir.path(), test::kine_in(dir / "state.db"));
    kine.start();
    test::Keys served = kine.keys();
    served.erase("/registry/health");  // kine's own
    EXPECT_GT(served["/two/b"].modified, written->revision.value);
    served["/two/b"] = expected["/two/b"];
    EXPECT_EQ(served, expected);
    // kine stores the version before the value, and removes it here.
    EXPECT_EQ(kine.etcdctl({"get", "compact_rev_key_apiserver", "--print-value-only"}).out, "7\n");
    ASSERT_TRUE(kine.write("/pods/a", "put /pods/a 3"));
    EXPECT_GT(kine.keys()["/pods/a"].modified, written->revision.value);
    EXPECT_EQ(kine.keys()["/pods/a"].created, expected["/pods/a"].created);
}

}  // namespace
}  // namespace quorate::revisions
