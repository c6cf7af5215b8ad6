// One run of a migration on real stores: carries out the tasks that the rules of
// core/lifecycles/migration.cpp give, and keeps phase and journal in the migration's file. What
// differs between a machine and a pod is the MigrationTarget.
#pragma once

#include <functional>
#include <string>

#include "adapters/migration/source.hpp"
#include "adapters/migration/state.hpp"

namespace quorate::migration {

// The new cluster. Its functions are the tasks of core/model/migration.hpp.
class MigrationTarget {
  public:
    virtual ~MigrationTarget() = default;

    struct Ended {
        TaskEnded task = {};
        std::string warning = {};
    };
    virtual Result<Ended> check_empty() = 0;
    virtual Result<Ended> copy(Source& source) = 0;
    virtual Result<Ended> follow(Source& source) = 0;
    virtual Result<Ended> compare(Source& source) = 0;
    virtual Result<Ended> make_empty() = 0;
    virtual Result<Ended> hand_over() = 0;
    // Only for a target that runs().
    virtual Result<Ended> close() { return Ended{}; }
    virtual Result<Ended> open(const std::function<Result<Source*>()>&) { return Ended{}; }

    // Lets other machines know a phase that is about to be saved. A failure keeps the run out of
    // it.
    virtual Result<void> share(MigrationPhase) { return {}; }
    // Runs a call to the source, which may take minutes while its database restarts.
    virtual void during(const std::function<void()>& call) { call(); }
    // The fields of TaskEnded with these names.
    virtual bool stop_requested() { return false; }
    virtual bool is_unattended() { return false; }
    virtual bool runs() { return false; }  // TaskEnded::target_runs
};

// Opens the source when a task first needs it.
using OpenSource = std::function<Result<Source*>()>;

// `state.phase` says how far the run came. Fails with the reason if a task has failed, a rule has
// stopped the run, or it was asked to stop before its goal.
Result<void> run_migration_tasks(const MigrationFiles& files, MigrationState& state,
                                 const MigrationRun& run, const OpenSource& source,
                                 MigrationTarget& target);

}  // namespace quorate::migration
