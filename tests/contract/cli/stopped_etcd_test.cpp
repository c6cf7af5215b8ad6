// A data directory whose etcd is started in the middle of a migration.
#include "adapters/migration/stopped_etcd.hpp"

#include <gtest/gtest.h>

#include "tests/support/environment.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::cli {
namespace {

TEST(StoppedEtcd, WritesAfterTheCopyAreNeverLeftBehind) {
    etcd::test::Cluster old({});
    etcd::test::Member& member = old.at(0);
    member.kill();
    const auto opened = migration::stopped_etcd(
        old.dir() / member.name(), test::variable("QUORATE_ETCD"), old.dir() / "scratch");
    ASSERT_TRUE(opened) << opened.error().what;
    migration::Source& source = **opened;
    ASSERT_TRUE(source.copy(old.dir() / "first"));

    old.start(0);
    ASSERT_TRUE(test::eventually([&] { return member.client().status(seconds(1)).serves; }));
    EXPECT_FALSE(source.close());
    EXPECT_FALSE(*source.is_closed()) << "the files of a running etcd stay in place";
    const Revision late = etcd::test::must(member.client().put("/late", "x", etcd::test::patience));
    member.kill();
    const auto closed = source.close();
    ASSERT_FALSE(closed);
    EXPECT_EQ(closed.error().where, source.name());

    ASSERT_TRUE(source.reopen());
    ASSERT_TRUE(source.copy(old.dir() / "second"));
    EXPECT_EQ(source.close().value_or(Revision{}), late);
}

}  // namespace
}  // namespace quorate::cli
