// The disk of the new cluster fills up during a migration. The source keeps serving, and with room
// again the same command completes.
#include "tests/e2e/support/migration.hpp"

#include "tests/support/ballast.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

struct MigrationOnFullDisk : MigrationUnderLoad, testing::WithParamInterface<Moment> {
    void SetUp() override {
        if (!Mount::possible()) GTEST_SKIP() << Mount::not_possible;
        MigrationUnderLoad::SetUp();
    }
    std::optional<Mount> disk;
};

INSTANTIATE_TEST_SUITE_P(Long, MigrationOnFullDisk,
                         testing::Values(Moment::copying, Moment::following, Moment::closing,
                                         Moment::closed),
                         [](const auto& moment) { return name_of(moment.param); });

TEST_P(MigrationOnFullDisk, LeavesTheSourceServing) {
    plan({.replicas = 1, .set = {}, .before_start = [&](const auto& at) {
              disk.emplace(at.home(), "size=1g");
          }});
    start_apply();
    hold_at(GetParam());
    {
        const Ballast ballast(cluster->layout().home(), 0);
        EXPECT_EQ(await_apply(), 1);
        expect_source_serves();
    }
    ASSERT_EQ(apply_again(), 0);
    expect_migrated();
}

}  // namespace
}  // namespace quorate::e2e
