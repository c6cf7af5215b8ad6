// What `healthy` promises: five claims, each a pure function of evidence that has an age. A claim
// holds only if every check of its rows has passed recently, on every replica that the row names.
// A result that is missing or old makes it `unknown`. docs/how-it-works/claims.md is the manual.
//
// No member is stopped or replaced because of a claim.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/next_step.hpp"

namespace quorate {

enum class HealthClaim : std::uint8_t {
    one_may_fail,
    starts_again,
    heals,
    restorable,
    second_store
};

enum class Truth : std::uint8_t {
    unknown,
    holds,
    fails,
    not_made,  // the cluster is not meant to have it: it has no backup, or under three replicas
};

enum class Check : std::uint8_t {
    other,  // of a newer release
    voters,
    nodes,
    peer_port,
    client_port,
    own_disk,
    data_disk,
    data_files,
    programs,
    settings,
    addresses,
    certificates,
    volume_claim,
    members,
    agent_port,
    record,
    backup_runs,
    backup_read,
    zones,
    client_service,
    pod_objects,
    admission,
    cordons,
    second_backup_runs,
    second_backup_read,
};

constexpr bool reads_a_store(Check check) {
    return check == Check::backup_read || check == Check::second_backup_read;
}

// Whose results a check needs.
enum class CheckScope : std::uint8_t {
    cluster,       // one, made from the reports of all agents
    each_replica,  // of each desired replica
    each_pair,     // of each voter that serves, about each other one
    each_reader,   // of each replica that does not write the backup; of the writer if it is alone
    outside,       // one, of a command that has a person's rights in Kubernetes; no agent has them
};

struct CheckRow {
    Check check;
    HealthClaim claim;
    CheckScope scope;
    bool only_in_pods;
    Span period;        // between two runs while it passes and no person asks
    const char* shows;  // completes "it is unknown whether ..."
};
std::span<const CheckRow> check_rows();
const CheckRow& row_of(Check check);  // not for Check::other

// A result counts for this long. One run may be missed, and the next may be slow.
constexpr Span lifetime_of(const CheckRow& row) { return row.period * 3; }

struct CheckResult {
    Check check = Check::other;
    Truth truth = Truth::unknown;         // not_made: there is nothing to check, which is no fault
    std::optional<Ordinal> replica = {};  // that has checked; absent for CheckScope::cluster
    std::optional<Ordinal> target = {};   // for CheckScope::each_pair
    Span age = {};                        // since the check began
    Instant since = {};                   // wall time from which it has not passed; zero: unknown
    std::string what = {};                // the cause, unless it has passed
    NextStep next_step = NextStep();
    bool operator==(const CheckResult&) const = default;
};

struct ClaimFacts {
    std::vector<Ordinal> replicas = {};  // the desired ones
    std::vector<Ordinal> serving = {};   // voters
    bool in_pods = false;
    bool sees_outside = false;  // the checks of CheckScope::outside are needed
    bool has_backup = true;     // false only if the cluster is known to have none
    std::optional<Ordinal> backup_writer = {};
    bool has_second_store = false;
    std::optional<Ordinal> second_writer = {};
    std::vector<CheckResult> results = {};
    // Judges only what this replica must contribute, as its agent does for Events and metrics.
    std::optional<Ordinal> only = {};
};

struct ClaimVerdict {
    HealthClaim claim = HealthClaim::one_may_fail;
    Truth truth = Truth::unknown;
    Span age = {};                         // of the oldest result that has passed
    std::vector<CheckResult> causes = {};  // those that fail or are unknown
};

// One for each claim, in the order of HealthClaim. A cause that fails outweighs unknown ones.
std::vector<ClaimVerdict> judge_claims(const ClaimFacts& facts);

// False for claims that were not judged.
bool all_hold(const std::vector<ClaimVerdict>& verdicts);

// "it starts again"
const char* words_of(HealthClaim claim);

}  // namespace quorate
