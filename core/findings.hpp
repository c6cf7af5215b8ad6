// What is wrong with a cluster, for people: which replica, since when, what Quorate does about it
// and what a person can do. Each agent makes a diagnosis from its state; the diagnoses of all
// agents together give the findings of the cluster. No decision depends on them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/model/state.hpp"

namespace quorate {

// From symptoms to causes: the step of a later topic is the one to take first.
enum class Topic : std::uint8_t {
    work,      // long work that goes as it should
    backup,    // the backup fails or is behind
    risk,      // a claim fails (core/rules/claims.hpp), although the replica serves
    loss,      // the cluster lacks acknowledged writes, and no person has accepted that
    member,    // a member does not serve, as other agents see it
    agent,     // an agent does not answer
    unusable,  // a volume is of no use until a quorum serves without it
    outage,    // no member serves, but no data is known to be lost
    replica,   // a replica does not serve, as its own agent sees it
    quorum,    // no quorum comes back without a person
    parked,    // something else waits for a person
};

struct Finding {
    Topic topic = Topic::work;
    std::optional<Ordinal> replica = {};  // absent: the whole cluster
    Instant since = {};                   // wall time; zero: not known
    std::string what = {};
    std::string doing = {};  // what Quorate does about it
    NextStep next_step = {};
    // Only an agent's health checks set these two. Not empty: the replica is not ready, even if its
    // etcd answers probes. This is the reason in the pod's condition.
    std::string unready = {};
    // etcd has just denied a read that went through a quorum, so it serves its other clients.
    bool serves_clients = false;
    // The NOSPACE alarm stands, and the agents are freeing space.
    bool frees_space = false;
    // It says why the replica's repair is held back, and replaces the findings that promise one.
    bool holds_repair = false;
    bool operator==(const Finding&) const = default;
};

// Null: none of them keeps its replica from being ready.
const Finding* first_unready(const std::vector<Finding>& findings);

// The voters' volumes that may still hold their data.
struct VoterVolumes {
    std::vector<Ordinal> intact;  // their agents have examined them since the quorum ended
    std::vector<Ordinal> silent;  // nothing is known of them
    std::vector<Ordinal> lost;
    std::uint32_t needed = 0;  // for a quorum
    std::uint32_t desired = 0;
};

struct Diagnosis {
    Ordinal self;
    std::vector<Finding> findings = {};
    // Present when the finding about the quorum offers a rebuild. Whether a person gets that offer
    // depends on these volumes, of which other agents may know more.
    std::optional<VoterVolumes> volumes = {};
};

// "replica 1", "replicas 0, 2"
std::string named(std::vector<Ordinal> replicas);

Diagnosis diagnose(const State& state);

// What one agent can say without the others, ordered by topic.
std::vector<Finding> findings_of(const Diagnosis& own);

// The findings of the cluster, ordered by topic. `all`: of the agents that answer. `expected`: the
// replicas whose agents should. `serving`: some member serves, whatever single agents see.
std::vector<Finding> findings_of(const std::vector<Diagnosis>& all,
                                 const std::vector<Ordinal>& expected, bool serving);

}  // namespace quorate
