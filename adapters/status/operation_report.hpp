// The operation of the cluster record as people see it: its step, its progress, and what it waits
// for. Each agent makes this report; status, `wait`, Events and conditions show it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/model/state.hpp"

namespace quorate::agent {

struct OperationReport {
    Operation operation;
    std::string step = {};  // "restarts replica 2", or how it ended; empty: between restarts
    // Progress: of a restore in steps, of a rollout in replicas.
    std::uint32_t done = 0;
    std::uint32_t total = 0;
    std::string waits_for = {};  // "replica 1 to be healthy"; empty: nothing but its own step
    bool can_be_cancelled = false;
    bool operator==(const OperationReport&) const = default;
};

// nullopt: the record has never had an operation.
std::optional<OperationReport> operation_report(const Facts& facts);

bool is_restore(const Operation& operation);

// "restarts replica 2 (1 of 3 done); waits for replica 2 to serve again"
std::string progress_text(const OperationReport& report);

// What this agent's deferred stop waits for; empty: no stop is deferred.
std::string deferred_stop_waits_for(const Facts& facts);

}  // namespace quorate::agent
