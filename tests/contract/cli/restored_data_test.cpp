// The steps of a restore on the volume of its seed, with a real snapshot and etcd's real tools.
#include "adapters/seed/restored_data.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/seed/consent.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "adapters/seed/volume_survey.hpp"
#include "core/rules/revision_jump.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::agent {
namespace {

struct RestoredData : testing::Test {
    void SetUp() override {
        const auto etcd = process::find_etcd(test::variable("QUORATE_ETCD"));
        job.command = {id, Lineage{"ours"}, Epoch{2}, "ours-2", "q-0", "http://127.0.0.1:2380", {}};
        job.seed = {volume, Bytes{2ULL << 30}};
        job.etcd = etcd->path;
        job.etcd_version = etcd->version;
        job.log = dir / "restore.log";
        identity.lineage = job.command.lineage;
        identity.epoch = job.command.epoch;
    }

    Result<AuthStep> upload(OperationId operation, const Consent& consent = {}) const {
        const Staging staging = QUORATE_TRY(Staging::begin_upload(volume, operation));
        revisions::SnapshotWriter snapshot(staging.snapshot());
        QUORATE_TRY(snapshot.finish());
        return staging.commit(job.seed, {.title = "monday",
                                         .keeps_revisions = job.command.keeps_revisions,
                                         .accepted_losses = consent});
    }
    void write_todays_data(bool has_authentication) const {
        std::filesystem::create_directories(volume.root / "etcd/member/snap");
        revisions::SnapshotWriter today(volume.root / "etcd/member/snap/db");
        if (has_authentication) today.keep({"auth", "authEnabled", "\1"});
        ASSERT_TRUE(today.finish_database());
    }
    Result<void> prepare() const { return prepare_data(job, nullptr); }
    bool install() const { return install_data(volume, {id, identity}).value(); }
    std::vector<std::string> uploads() const { return names_in(uploads_folder(volume)).value(); }

    const test::TempDir dir;
    const disk::Volume volume{dir / "data"};
    const OperationId id{7};
    PreparationJob job;
    VolumeIdentity identity;
};

TEST_F(RestoredData, IsInstalledOnceHoweverOftenItsStepsAreRepeated) {
    write_todays_data(false);
    ASSERT_TRUE(upload(id));
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(install());
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(install());
    EXPECT_EQ(disk::examine(volume)->shape, DiskShape::whole);
    EXPECT_EQ(disk::kept_data(volume)->size(), 1U);
}

TEST_F(RestoredData, IsInstalledAfterACrashThatLeftTheVolumeWithoutData) {
    write_todays_data(false);
    ASSERT_TRUE(upload(id));
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(disk::set_aside(volume, {"replaced-by-restore", clock::wall()}));
    ASSERT_TRUE(install());
    EXPECT_EQ(disk::examine(volume)->identity->epoch, Epoch{2});
}

TEST_F(RestoredData, BeginsAboveEarlierRestoresAndRebuildsThatOnlyTheEpochShows) {
    const std::int64_t reached_in_epoch_3 = 2 * revision_jump(clock::wall()) + 500'000;
    identity.epoch = job.command.epoch = Epoch{4};
    ASSERT_TRUE(upload(id));
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(install());
    const auto content = revisions::read_content(volume.root / "etcd/member/snap/db");
    EXPECT_GT(content.value().revision.value, reached_in_epoch_3);
}

TEST_F(RestoredData, BeginsItsLogAboveOneThatAClockInTheFutureHasBegun) {
    identity.high_water = {Term{2}, LogIndex{1ULL << 50}};
    ASSERT_TRUE(disk::stamp(volume, identity));
    ASSERT_TRUE(upload(id));
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(install());
    EXPECT_GT(disk::examine(volume)->commit, identity.high_water.index);
}

// Its distance from the end of a restored log would be added to the revision.
TEST_F(RestoredData, IsNotSalvagedFromALearnerThatHasReceivedNothing) {
    write_todays_data(false);
    const auto survey = survey_volume(
        {volume, identity.lineage, identity.epoch, {job.etcd, job.etcd_version}, dir / "scratch"});
    EXPECT_TRUE(survey.value().sources.empty());
}

TEST_F(RestoredData, ThatWasDiscardedReplacesNothing) {
    write_todays_data(false);
    ASSERT_TRUE(upload(id));
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(discard_prepared_data(volume, id, {}));
    EXPECT_FALSE(install());
    EXPECT_TRUE(disk::kept_data(volume)->empty());
}

TEST_F(RestoredData, IsNotMadeFromASourceThatChangedAfterItsUpload) {
    ASSERT_TRUE(upload(id));
    std::ofstream(uploads_folder(volume) / folder_name(id) / "snapshot.db", std::ios::app) << "x";
    EXPECT_EQ(prepare().error().kind, FailureKind::refused);
}

TEST_F(RestoredData, IsNeitherMadeNorOpenedByAnEtcdThatWasReplacedByAnUnknownRelease) {
    job.etcd = dir / "etcd";
    ASSERT_TRUE(replace_file(job.etcd, "#!/bin/sh\necho 'etcd Version: 3.8.0'\n"));
    std::filesystem::permissions(job.etcd, std::filesystem::perms::owner_all);
    ASSERT_TRUE(upload(id));
    EXPECT_THAT(prepare().error().what, testing::HasSubstr("3.8.0 is newer"));
    const auto started =
        PrivateEtcd::start({job.etcd, dir / "data", job.log, "q-0", std::nullopt}, seconds(30));
    EXPECT_THAT(started.error().what, testing::HasSubstr("3.8.0 is newer"));
}

TEST_F(RestoredData, IsNotMadeFromTheUploadOfAnotherOperation) {
    ASSERT_TRUE(upload(OperationId{8}));
    EXPECT_EQ(prepare().error().kind, FailureKind::refused);
}

TEST_F(RestoredData, KeepsTodaysAuthentication) {
    write_todays_data(true);
    ASSERT_TRUE(upload(id));
    ASSERT_TRUE(prepare());
    ASSERT_TRUE(install());
    EXPECT_TRUE(users_on(volume).value().enabled);
}

TEST_F(RestoredData, OfAMigrationSwitchesAuthenticationOffOnlyWithConsent) {
    write_todays_data(true);
    job.command.keeps_revisions = true;
    EXPECT_EQ(upload(id).error().cause, FailureCause::needs_consent);
    EXPECT_TRUE(uploads().empty());
    ASSERT_TRUE(upload(id, {LossKind::authentication}));
    EXPECT_TRUE(prepare());
}

TEST_F(RestoredData, AnUploadDeletesEarlierOnesThatNoProcessWrites) {
    const auto under_way = Staging::begin_upload(volume, OperationId{1});
    ASSERT_TRUE(upload(OperationId{2}));
    ASSERT_TRUE(upload(id));
    EXPECT_EQ(uploads(), (std::vector{folder_name(OperationId{1}), folder_name(id)}));
}

TEST_F(RestoredData, AnUploadIsAbandonedOnlyWhenItIsOldAndItsRestoreDoesNotRun) {
    ASSERT_TRUE(upload(id));
    ASSERT_TRUE(delete_abandoned_restores(volume, OperationId{}, hours(1)));
    ASSERT_TRUE(delete_abandoned_restores(volume, id, Span{}));
    EXPECT_EQ(uploads().size(), 1U);
    ASSERT_TRUE(delete_abandoned_restores(volume, OperationId{}, Span{}));
    EXPECT_TRUE(uploads().empty());
}

TEST_F(RestoredData, ItsJobReachesTheChildProcessUnchanged) {
    job.former = {Lineage{"ours"}, Epoch{1}, ClusterId{UINT64_MAX}, "db/q"};
    const auto parsed = parse_preparation_job(to_text(job));
    EXPECT_EQ(parsed->command, job.command);
    EXPECT_EQ(to_text(*parsed), to_text(job));
}

}  // namespace
}  // namespace quorate::agent
