// The common parts of the cases in which a migration meets a fault: kine under write load, an
// `apply` that can be held at an exact moment, and the checks at the end.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <optional>
#include <thread>

#include "adapters/sql/connection.hpp"
#include "tests/e2e/support/cluster.hpp"
#include "tests/support/databases.hpp"
#include "tests/support/kine.hpp"

namespace quorate::e2e {

// `at`: a revision; 0: the newest.
Keys keys_in(const Cluster& cluster, std::int64_t at = 0);
// The first few keys that differ, a line each; empty: none does.
std::string differences(const Keys& source, const Keys& target);
std::unique_ptr<sql::Connection> connect_to(const Database& database);
// Runs `migrate plan` and returns the token.
std::string plan_migration(const Cluster& cluster, const Database& from);
nlohmann::json migration_status(const Cluster& cluster);

// Creates, updates and deletes keys through kine, and remembers what was acknowledged.
class KineLoad {
  public:
    KineLoad(Kine& kine, std::string prefix);
    ~KineLoad() { stop(); }

    // Returns after further creations, updates and a deletion; false: not in time.
    bool goes_on() const;
    void stop();
    // The acknowledged writes that `keys` lacks, a line each. Only after `stop`.
    std::string lost_or_revived(const Keys& keys) const;

  private:
    void write(Kine& kine);

    const std::string prefix_;
    std::map<std::string, std::optional<std::string>> expected_;  // nullopt: deleted
    std::atomic<int> deletions_ = 0;
    std::atomic<bool> stopping_ = false;
    std::thread thread_;
};

// Phases of `migrate status`, and `closed`: the source refuses writes, and the switch is not made.
enum class Moment { copying, following, closing, closed, done };
std::string name_of(Moment moment);

class MigrationUnderLoad : public testing::Test {
  protected:
    void SetUp() override;
    void TearDown() override;
    virtual DatabaseKind source_kind() const { return DatabaseKind::sqlite; }

    // Forms the new cluster, plans the migration, and starts the load.
    void plan(Cluster::Options options = {.replicas = 1, .policy = "parallel", .set = {}});
    void start_apply();  // suspended before its first instruction
    // Lets `apply` run, and suspends it at that moment. Throws if it ends before.
    void hold_at(Moment moment);
    int await_apply();  // resumes it, and returns its exit status
    int apply_again();

    bool source_is_closed() const;
    // What a failed `apply` must leave: no switch, and a source that takes writes.
    void expect_source_serves();
    // Stops the load. The source refuses writes, and every member holds exactly its keys.
    void expect_migrated();

    const TempDir dir;
    std::unique_ptr<Database> database;
    std::optional<Kine> kine;
    std::optional<Cluster> cluster;
    std::optional<KineLoad> load;
    Process apply;

  private:
    void hold_at_phase(const std::string& phase);
    std::filesystem::path switched() const { return dir / "switched"; }  // made by --then

    std::string token_;
    int replicas_ = 0;
};

}  // namespace quorate::e2e
