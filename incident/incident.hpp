// What happened to a cluster, put together from the journals of its replicas. It holds only what
// the journals show: a time that they do not cover is unknown, not healthy and not an outage.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/operation.hpp"

namespace quorate::incident {

template <class Value>
struct Period {
    Instant from;
    Instant to;
    Value value;
};

// In the order of time, without overlaps.
template <class Value>
using Track = std::vector<Period<Value>>;

template <class Value>
void extend(Track<Value>& track, Instant from, Instant to, const Value& value) {
    if (from >= to) return;
    if (!track.empty() && track.back().to == from && track.back().value == value)
        track.back().to = to;
    else
        track.push_back({from, to, value});
}

// Of a replica's etcd. Where agents disagree, the later one in this list counts.
enum class Health : std::uint8_t {
    unknown,
    joining,      // other agents cannot reach it yet, and expect nothing else
    unreachable,  // for other agents; it may serve behind a partition
    silent,       // it runs, and does not answer its own agent
    down,
    failed,  // it has ended without a request to stop
    starting,
    not_serving,
    learner,
    serving,
};

enum class Quorum : std::uint8_t {
    unknown,
    forming,
    stopped,  // on request
    unseen,   // no reachable member serves, but the unreachable ones could be a majority
    lost,     // no member serves
    held,
};

struct Leader {
    Ordinal replica;
    Term term;
    bool operator==(const Leader&) const = default;
};

enum class Kind : std::uint8_t {
    routine,
    request,  // from outside: scale, stop, approve, an operation
    action,   // a decision that changes etcd, its membership or its data
    parked,
    fault,
    injected,  // by the simulator; no journal has it
};

struct Issued {
    std::string command;
    std::string outcome;
    std::string deed;  // "removed replica 1"; empty: not worth a mention in the summary
    bool done = false;
};

// A decision or a fault, with its evidence.
struct Entry {
    Instant at;
    std::optional<Ordinal> replica;
    Kind kind = Kind::routine;
    std::string title;
    EventSeq seq = {};  // in the journal of `replica`; 0: not one event of a journal
    std::string observed = {};
    std::vector<std::string> reasons = {};
    std::vector<std::string> known = {};
    std::vector<Issued> commands = {};
    bool names_cause = false;  // of a fault; false: it is only a symptom, such as silence
    bool is_alarm = false;     // of etcd; every agent sees it
};

struct Lane {
    Ordinal replica;
    Track<Health> health = {};
    Track<std::string> phase = {};  // of its agent; empty where no journal covers it
    bool is_outside = false;        // at the end the running agents list voters, but not this one
};

struct Incident {
    std::string name;
    bool simulated = false;  // instants count from the start of the life
    Instant from;
    Instant to;
    std::uint64_t events = 0;
    std::vector<Ordinal> journals;
    std::vector<Lane> lanes;
    Track<Quorum> quorum;
    Track<Leader> leaders;
    // By their beginning, each as it was last seen. `to` is its end, if it has ended.
    std::vector<Period<Operation>> operations;
    std::vector<Entry> entries;      // in the order of time
    std::string parked;              // why an agent waits for a person at the end; empty: none does
    std::vector<std::string> notes;  // what is missing from the journals
};

// What is covered, what went wrong, whether there was a quorum, what Quorate did, how it ended.
std::array<std::string, 5> summary_of(const Incident& incident);

// One HTML file that loads nothing else. `with_names` may turn each "replica 1" of a text into the
// name of its server or pod.
std::string page_of(const Incident& incident,
                    const std::function<std::string(const std::string&)>& with_names = {});

}  // namespace quorate::incident
