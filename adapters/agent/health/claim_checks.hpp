// The evidence that one agent contributes to the claims (core/rules/claims.hpp): which checks it
// runs, and what they have found. None of them writes to etcd.
#pragma once

#include <map>
#include <mutex>
#include <tuple>
#include <vector>

#include "adapters/agent/backup.hpp"
#include "adapters/agent/health/backup_reader.hpp"
#include "adapters/agent/health/check_runner.hpp"
#include "adapters/agent/health/start_checks.hpp"
#include "adapters/agent/members.hpp"
#include "adapters/places/place.hpp"
#include "adapters/status/agent_status.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class ClaimChecks {
  public:
    ClaimChecks(const AgentConfig& config, const Place& place, Members& members);

    struct Situation {
        const State& state;
        const std::map<std::uint32_t, MemberStatus>& latest;  // newest answers, by ordinal
        pid_t etcd = 0;
        const Backup* backup = nullptr;
        const Backup* second_backup = nullptr;
    };
    // On the thread of the loop, at least every second. Checks run only while the member serves.
    void follow(const Situation& now);

    // The functions below are for any thread. The first two are those of CheckRunner.
    void renew() { runner_.renew(); }
    void await_renewal() { runner_.await_renewal(); }
    ReplicaEvidence evidence() const;

  private:
    struct StoreInputs {
        bool is_enabled = false;
        std::shared_ptr<const Backup::Access> access;  // null also while its Secrets are missing
        bool operator==(const StoreInputs&) const = default;
    };
    // With the record and the member list, all that checks_for() reads of a Situation. An idle
    // agent does not make its list of checks anew every second.
    struct Inputs {
        pid_t etcd = 0;
        StoreInputs backup;
        StoreInputs second_backup;
        // The replica, whether it answers and serves, its cluster and its release.
        std::vector<std::tuple<std::uint32_t, bool, bool, ClusterId, Version>> members;
        bool operator==(const Inputs&) const = default;
    };
    static Inputs inputs_of(const Situation& now);
    std::vector<RunnableCheck> checks_for(const Situation& now);
    void add_own_checks(std::vector<RunnableCheck>& checks, const Situation& now);
    void add_link_checks(std::vector<RunnableCheck>& checks, const Situation& now);
    RunnableCheck store_check(Check check, const StoreInputs& store, BackupReader& reader,
                              const ClusterRecord& record);

    const AgentConfig& config_;
    const Place& place_;
    Members& members_;
    Inputs inputs_;
    std::optional<ClusterRecord> record_;
    std::optional<MemberList> member_list_;
    const std::vector<PlaceCheck> of_place_;
    ProgramsCheck programs_;
    BackupReader backup_reader_;
    BackupReader second_reader_;
    mutable std::mutex mutex_;
    std::vector<CheckResult> of_state_;  // of checks that need no thread
    CheckRunner runner_;                 // last, because its threads use all of the above
};

}  // namespace quorate::agent
