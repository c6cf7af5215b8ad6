// A scenario that is played on real etcd processes and on the simulator's model of them.
// One file, one measured fact:
//
//     claim WHAT THE FACT IS                    the first line
//     source ITS SECTION OF docs/etcd-facts.md
//     real-only [on RELEASES:] WHY              the model is not asked; counted and printed
//     STEP [until OUTCOME]                      with `until`: repeated for a while, until it has
//                                               this outcome
//       = [on RELEASES:] OUTCOME                what real etcd did; several: any of them; `any`:
//                                               races decide, and only the model must allow it
//
// RELEASES are lines (3.5: every release of it) and releases (3.5.23). `#` begins a comment line.
// Members are a to i; VIA is the member whose client port is asked. The steps:
//
//     set FLAG VALUE          for each member that starts after this: strict off, initial-check on,
//                             corrupt-check SPAN, compact-check SPAN, snapshot-count N, quota MIB
//     boot X...               founders; returns when all serve and the first one leads
//     start X...              as existing members of the list that the operator knows; together
//     found X...              the same as state new
//     kill X...  stop X...    SIGKILL, SIGTERM
//     pause X... resume X...  SIGSTOP, SIGCONT
//     wipe X, copy X Y, save X, restore X      the data; from X to Y; restore is a rollback
//     damage X KIND           of one that does not run; sim/xv/stage.cpp lists the kinds
//     partition a b | c, heal
//     hold SPAN               only where the rule itself is about time
//     lead X                  makes X the leader, or the scenario cannot go on
//     note-term VIA           notes the term that VIA is in
//     reach-term VIA          makes other members lead until VIA is in the noted term; if it goes
//                             beyond that, the play is void and is repeated
//     pass-term VIA           the same, until VIA is in a later term than the noted one
//     add-learner VIA X, add-voter VIA X, promote VIA X, remove VIA X, move-leader VIA X
//     put VIA N               N keys, numbered through the scenario, one revision each
//     put-again VIA N         the first N keys once more
//     get VIA lin|ser N       the Nth key that was written: right, wrong, missing
//     table VIA               the member list as VIA knows it
//     state X...              down, paused, starting, up, learner, serves, or dead and why
//     exits X...              only those that are dead, and why; or none
//     leader VIA
//     content X...            revisions; members with the same hash at the lowest are joined by `=`
//     alarms VIA [kinds]      the members that each alarm names; or only the kinds
//     disarm VIA, compact VIA, defrag X
//     fill VIA                one MiB more
//
// Outcomes are normalised before they are compared: names for ids, fixed words for errors and for
// the reasons why a member ended. Times, terms and (unless asked) the leader are not compared.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/ids.hpp"

namespace quorate::sim::xv {

// Lines and releases, as written; empty: all.
struct Releases {
    std::vector<std::string> items;

    bool cover(Version version) const;
    bool operator==(const Releases&) const = default;
};

struct Expected {
    Releases on;
    std::string outcome;
};

struct Step {
    std::size_t line = 0;
    std::vector<std::string> words;
    std::string until;  // empty: the step is done once
    std::vector<Expected> expected;

    std::string text() const;
    bool observes() const;  // its outcome is compared
};

struct RealOnly {
    Releases on;
    std::string reason;
};

struct Scenario {
    std::string name;
    std::string claim;
    std::string source;
    std::vector<RealOnly> real_only;
    std::vector<Step> steps;
    std::string fault;  // not empty: why the file cannot be used

    const RealOnly* exempt(Version version) const;
};

Scenario parse(std::string name, const std::string& text);

// One outcome for each step that observes.
using Trace = std::vector<std::string>;

// The first step whose outcome is not one that the file allows for this release; empty: there is
// none.
std::string contradiction(const Scenario& scenario, Version version, const Trace& trace);

// The first outcome that the file does not allow is a request without an answer in time. Then the
// cause may be etcd or a slow machine, and this play proves nothing.
bool went_unanswered(const Scenario& scenario, Version version, const Trace& trace);

// The file's text with new `=` lines for the outcomes that were seen on each release.
struct Seen {
    Version version;
    Trace trace;
};
std::string rewritten(const std::string& text, const std::vector<Seen>& seen);

}  // namespace quorate::sim::xv
