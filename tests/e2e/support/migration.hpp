// The common parts of the cases in which a migration meets a fault: kine under write load, a
// migration that can be held at an exact moment, and the checks at the end.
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
pid_t migration_pid(const Cluster& cluster);  // of `quorate migrate run`; 0: there is none
// Waits until no migration runs, and returns its phase.
std::string await_migration(Cluster& cluster);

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

// Phases of `migrate status`, and `closed`: the source refuses writes, and is not compared yet.
enum class Moment { copying, following, closing, closed, switching, done };
std::string name_of(Moment moment);

class MigrationUnderLoad : public testing::Test {
  protected:
    void SetUp() override;
    void TearDown() override;
    virtual DatabaseKind source_kind() const { return DatabaseKind::sqlite; }

    // Forms the new cluster, plans the migration, and starts the load.
    void plan(Cluster::Options options = {.replicas = 1, .set = {}});
    // Starts `apply` with --then. The cluster's process for it is suspended before its first step.
    // `first`: shell code that --then runs before it marks the clients as switched.
    void start_apply(const std::string& first = "true");
    // Lets that process run, and suspends it at that moment. Throws if it ends before.
    void hold_at(Moment moment);
    void signal_migration(int signal) const;  // to that process
    void suspend_migration() const;
    int await_apply();  // resumes that process, and returns the exit status of `apply`
    int apply_again();  // once no migration runs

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
    Cluster::Words apply_command(const std::string& first = "true") const;
    std::filesystem::path switched() const { return dir / "switched"; }  // made by --then

    std::string token_;
    int replicas_ = 0;
    pid_t migration_ = 0;
};

}  // namespace quorate::e2e
