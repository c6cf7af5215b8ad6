// An operation is what a person asks of a whole cluster: a restore, a rolling restart with
// another configuration, or the preparation of a downgrade. A command hands the request to one
// agent, which writes it to the cluster record. From then on the agents carry it out, whether or
// not the command still runs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/features.hpp"

namespace quorate {

// Replaces the content of the cluster. The seed gets the new data, and the other replicas join it
// as learners (core/lifecycles/restore.cpp).
struct Restore {
    Ordinal seed;
    // For a migration: clients go on with the revisions that they have. Otherwise the restored
    // store begins after every revision that clients may have seen.
    bool keeps_revisions = false;
    // The plan found no quorum, and a person agreed to go on without the replicas that are silent.
    bool without_quorum = false;
    // An agent put it back with its copy of the record. It may have been cancelled or finished
    // since.
    bool is_from_copy = false;
    UnknownFields unknown = {};
    bool operator==(const Restore&) const = default;
};

// Restarts the replicas one by one (core/lifecycles/rollout.cpp). The configuration that they start
// with is a *generation*. Its id is that of the operation; the place keeps its content.
struct Rollout {
    std::optional<Ordinal> only = {};      // absent: every desired replica
    Span raises_election_timeout_to = {};  // for slow disks; 0: a person has asked for it
    // A lock-out has two rollouts, and the second begins in the write that ends the first.
    OperationId next = {};      // of the first: the id of the second
    OperationId previous = {};  // of the second: the id of the first
    UnknownFields unknown = {};
    bool operator==(const Rollout&) const = default;
};

// Has etcd convert the data of all members for the minor release before theirs, or takes that back
// (core/lifecycles/downgrade.cpp). It restarts nothing, and goes from open to done.
struct Downgrade {
    Version to;
    bool cancels = false;
    UnknownFields unknown = {};
    bool operator==(const Downgrade&) const = default;
};

// A restore goes through open, stopping, committed and done; a rollout through open, committed and
// done. A stage never returns, and the last three are final.
enum class OperationStage : std::uint8_t {
    open,
    stopping,   // the seed has the data, and every replica stops its etcd
    committed,  // only the last step is left
    reverting,  // replicas go back to their former configuration; ends as cancelled or failed
    done,
    cancelled,
    failed,
};

struct Operation {
    OperationId id;
    // A restore is void in any other epoch. In a request, 0 stands for the epoch of the record.
    Epoch epoch;
    OperationStage stage = OperationStage::open;
    std::string title;    // for people, such as "upgrade to etcd 3.6.4"; holds no secret
    std::string failure;  // why it failed or is reverted; empty: it did not, or a person asked
    std::variant<Restore, Rollout, Downgrade> what;
    UnknownFields unknown = {};
    bool operator==(const Operation&) const = default;
};

inline bool has_ended(const Operation& operation) {
    return operation.stage >= OperationStage::done;
}

// The one replica that the operation names; nullopt: it names none.
inline std::optional<Ordinal> replica_named_by(const Operation& operation) {
    if (const auto* restore = std::get_if<Restore>(&operation.what)) return restore->seed;
    const auto* rollout = std::get_if<Rollout>(&operation.what);
    return rollout != nullptr ? rollout->only : std::nullopt;
}

}  // namespace quorate
