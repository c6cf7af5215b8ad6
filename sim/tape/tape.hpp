// One life as data: the world that it begins in, and each of its faults. A seed is only a way to
// write a tape. Any tape is valid, so it stays valid when something is left out. Its text is a
// scenario.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/faults/catalogue.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {

struct Tape {
    std::uint64_t seed = 1;  // for delays, elections and identities
    PlaceKind place = PlaceKind::pods;
    std::uint32_t replicas = 3;
    PodManagement policy = PodManagement::parallel;
    Version version;
    bool quick = true;  // true: policy `quick`; false: the default policy
    Retention volumes = Retention::retain;
    bool backs_up = false;  // continuously
    bool compacts = true;   // Policy::compacts
    bool adopts = false;    // Config::adopts, by a person who tries at random
    bool owner_removes = false;
    bool asks_first = false;  // Policy::asks_first, and Config::is_attended
    std::uint32_t sites = 0;  // Config::sites
    std::string leader_site;
    bool has_tiebreak = false;
    bool addresses_change =
        false;  // with each start, which etcd may take badly (Cluster::connected)
    bool misses_publications = false;  // Config::misses_publications
    std::optional<Span> idle_after;    // Config::idle_after
    std::optional<Span> pod_grace;     // Config::pod_grace
    Span faults_end;
    bool approves = true;           // an operator approves the rebuild of a parked cluster
    std::vector<Episode> episodes;  // by time; first those that wait for a command
    bool operator==(const Tape&) const = default;
};

struct TapeOptions {
    std::uint64_t seed = 1;
    Span until = seconds(300);       // faults end at 60 %
    std::uint32_t replicas = 0;      // 0: drawn
    std::optional<Version> version;  // else drawn
    std::vector<Fault> faults;       // empty: all may be drawn
    bool grows = false;  // a client that never compacts writes in every life, not in a fifth
    bool idles = false;  // clients never write, or stop before the faults end
    PlaceKind place = PlaceKind::pods;
    bool adopts = false;
    bool is_in_vcluster = false;  // pods are Parallel, and have 15 s to end
    bool asks_first = false;
    bool has_sites = false;     // and a site is cut off or lost
    bool has_tiebreak = false;  // and halves are cut off or lost; only on servers
};
Tape draw_tape(const TapeOptions& options);

// The world that the tape begins in.
Config config_of(const Tape& tape);

// The tape as a scenario, with `claim` in its first line.
std::string text_of(const Tape& tape, const std::string& claim);

// Reads a tape from a scenario that contains the word `tape`. nullopt: it is no such scenario, and
// `why` names the line.
std::optional<Tape> parse_tape(const std::string& text, std::string& why);

// The releases that simulated lives run.
const std::vector<Version>& simulated_versions();

}  // namespace quorate::sim
