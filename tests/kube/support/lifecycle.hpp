// The common parts of every case: a release, a client that writes to it all the time, and the
// checks at the end: every acknowledged write is there, revisions never went backwards, every
// journal replays.
#pragma once

#include <gtest/gtest.h>

#include <optional>

#include "tests/kube/support/cluster.hpp"

namespace quorate::kube_e2e {

// For a case that changes the record or the Lease. The pods of vCluster have no such policy.
inline Cluster::Options without_record_policy() {
    Cluster::Options options;
    if (!options.is_in_vcluster) options.set = {"quorate.admissionPolicy.protectRecord=false"};
    return options;
}

class Lifecycle : public testing::Test {
  protected:
    void SetUp() override;
    void TearDown() override;

    // Installs without a writer, and does not wait.
    Cluster& install(Cluster::Options options);
    // Installs, waits until it is steady, then writes on replicas 0 to `writers` - 1 (0: on all at
    // the start).
    Cluster& form(Cluster::Options options = {}, int writers = 0);
    Cluster& cluster() { return *cluster_; }
    e2e::Writer& writer() { return *writer_; }

    void expect_writes_go_on();
    // Reads all acknowledged writes, and then writes on with a new certificate.
    void write_with_a_new_certificate(int replicas);
    // There was no forced rebuild.
    void expect_epoch_one() { EXPECT_EQ(cluster().record().epoch, Epoch{1}); }

    // Some writes are always in flight, but so few that all can be read back after minutes.
    std::chrono::milliseconds pause_of_writer{40};

  private:
    std::optional<Cluster> cluster_;
    std::optional<e2e::Writer> writer_;
};

}  // namespace quorate::kube_e2e
