// Each rule has its own id and a reason, and decisions are explained with both.
#include "core/explain.hpp"

#include <gtest/gtest.h>

#include <set>

#include "core/rules/volume_table.hpp"

namespace quorate {
namespace {

using enum RuleId;

void expect_new(std::set<RuleId>& seen, RuleId rule, std::string_view because) {
    EXPECT_TRUE(seen.insert(rule).second) << rule_name(rule) << " names two rows";
    EXPECT_FALSE(because.empty()) << rule_name(rule);
}

TEST(Rules, EachHasItsOwnIdAndAReason) {
    std::set<RuleId> seen;
    for (const LifecycleRules& lifecycle : all_rules())
        for (const RuleText& row : lifecycle.rows)
            if (row.id) expect_new(seen, *row.id, row.because);
    for (const VolumeRowText& row : volume_table())
        if (row.rule != RuleId{}) expect_new(seen, row.rule, row.because);
}

TEST(Explain, AMoveNamesItsPhases) {
    const RuleHit hit{X25, Machine::replica, Verdict::taken, 0, 4, Ordinal{1}, "rolled-back"};
    EXPECT_EQ(
        "replica 1: the volume does not hold this replica's latest data; sets the data aside: "
        "rolled-back (X25 examining -> setting_aside)",
        explain(hit));
}

TEST(Explain, ARefusalNamesItsRule) {
    const RuleHit hit{H03, Machine::membership_change, Verdict::refused, 1, 1, Ordinal{2}, ""};
    EXPECT_EQ("replica 2: refused: removes the member; quorum is preserved (H03)", explain(hit));
}

}  // namespace
}  // namespace quorate
