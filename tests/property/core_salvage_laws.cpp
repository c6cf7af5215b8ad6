// The ranking of a salvage, against a history that the law knows and the ranking does not.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>

#include "core/rules/backup/salvage_ranking.hpp"
#include "tests/property/law.hpp"

namespace quorate {
namespace {

using test::below;
using test::classify;
using test::coin;
using test::one_in;

struct Remains {
    std::vector<SalvageSource> sources;
    // For each source: the revision up to which it has the committed history, and the one up to
    // which its files prove that.
    std::map<std::string, std::int64_t> holds;
    std::map<std::string, std::int64_t> proves;
    LogPosition end;  // of the committed history
};

// Each source is a part of one committed history. Where a leader was replaced, a source may go on
// with entries that were never committed.
Remains any_remains() {
    std::vector<std::uint64_t> terms{1};
    std::vector<std::int64_t> revisions{1};
    for (std::uint32_t left = 1 + below(20); left > 0; --left) {
        terms.push_back(terms.back() + (one_in(4) ? 1 : 0));
        revisions.push_back(revisions.back() + (one_in(3) ? 0 : 1));
    }
    const auto size = static_cast<std::uint32_t>(terms.size());
    Remains remains{{}, {}, {}, {Term{terms.back()}, LogIndex{size - 1}}};
    for (std::uint32_t left = 1 + below(6); left > 0; --left) {
        const std::uint32_t index = below(size);
        const std::uint32_t committed = index - below(index + 1);
        const bool may_diverge = index + 1 < size && terms[index + 1] > terms[index];
        const std::uint32_t tail = may_diverge ? below(10) : 0;
        const bool is_backup = one_in(5);
        SalvageSource source{std::to_string(left), Revision{revisions[index]}};
        if (!is_backup)
            source = {source.name, Revision{revisions[index] + tail},
                      LogPosition{Term{terms[index]}, LogIndex{index + tail}}, LogIndex{committed}};
        remains.holds[source.name] = revisions[index];
        const bool is_proven = is_backup || terms[index] == terms.back();
        remains.proves[source.name] =
            revisions[index] - (is_proven ? 0 : std::int64_t{index - committed});
        remains.sources.push_back(source);
    }
    return remains;
}

RC_GTEST_PROP(SalvageLaw, TheBestHoldsAllThatAnySourceProvesToHold, ()) {
    const Remains remains = any_remains();
    const auto ranking = rank_sources(remains.sources, {remains.end}, {});
    const auto highest = std::ranges::max(remains.sources, {}, &SalvageSource::revision);
    classify(ranking.front().source.revision < highest.revision, "not the highest revision");
    classify(!ranking.front().source.position, "the backup is best");
    for (const auto& [name, revision] : remains.proves)
        RC_ASSERT(remains.holds.at(ranking.front().source.name) >= revision);
}

RC_GTEST_PROP(SalvageLaw, NoSourceLacksMoreThanItSays, ()) {
    const Remains remains = any_remains();
    std::int64_t most = 0;
    for (const auto& [name, revision] : remains.holds)
        most = std::max(most, revision);
    for (const RankedSource& one : rank_sources(remains.sources, {remains.end}, {})) {
        if (!one.source.position) continue;
        const auto lacks = static_cast<std::uint64_t>(most - remains.holds.at(one.source.name));
        RC_ASSERT(lacks <= one.missing_entries);
    }
}

RC_GTEST_PROP(SalvageLaw, TheOrderOfTheSourcesDoesNotMatter, ()) {
    Remains remains = any_remains();
    const auto ranking = rank_sources(remains.sources, {}, {});
    const auto size = static_cast<std::uint32_t>(remains.sources.size());
    std::swap(remains.sources.front(), remains.sources[below(size)]);
    if (coin()) std::ranges::reverse(remains.sources);
    const bool is_same = rank_sources(remains.sources, {}, {}) == ranking;
    RC_ASSERT(is_same);
}

}  // namespace
}  // namespace quorate
