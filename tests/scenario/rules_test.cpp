// Every rule answers in some scenario. A rule that no scenario can reach is listed in
// out_of_reach.txt with the reason. A line there that is no longer needed is an error too.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "core/explain.hpp"
#include "core/rules/recovery_table.hpp"
#include "core/rules/volume_table.hpp"
#include "sim/script/script.hpp"
#include "tests/scenario/answered.hpp"
#include "tests/scenario/scenarios.hpp"
#include "tests/support/covering_lives.hpp"

namespace quorate::sim {
namespace {

using Names = std::set<std::string>;
using Reasons = std::map<std::string, std::string>;

// Rules outside any table are numbered without gaps. The first number without a reason ends them.
void add_from(RuleId first, Names& names) {
    const std::string unknown = because_of(RuleId{});
    for (auto number = static_cast<std::uint16_t>(first);; ++number) {
        const auto rule = static_cast<RuleId>(number);
        if (because_of(rule) == unknown) return;
        names.insert(rule_name(rule));
    }
}

Names all_names() {
    Names names;
    for (const LifecycleRules& lifecycle : all_rules())
        for (const RuleText& row : lifecycle.rows)
            if (row.id) names.insert(rule_name(*row.id));
    for (const VolumeRowText& row : volume_table())
        if (row.rule != RuleId{}) names.insert(rule_name(row.rule));
    for (const auto* row = begin_of_recovery_table(); row != end_of_recovery_table(); ++row)
        names.insert(rule_name(row->id));
    add_from(RuleId::N01, names);
    add_from(RuleId::E01, names);
    add_from(RuleId::U01, names);
    return names;
}

// Puts the seed after the claim. A scenario that names a seed itself keeps it.
std::string with_seed(const std::string& text, const std::string& seed) {
    const std::size_t claim = text.find('\n') + 1;
    return text.substr(0, claim) + "seed " + seed + "\n" + text.substr(claim);
}

// Delays are drawn from the seed, and some rules are for races. scenario_test.cpp runs each
// scenario with its own seed. Here the same scenarios run with several seeds, "7 repair/x.scn",
// until every rule has answered.
Lines lives_with_several_seeds(const std::vector<std::string>& scenarios) {
    Lines lives;
    for (int seed = 1; seed <= 40; ++seed)
        for (const std::string& name : scenarios)
            lives.push_back(std::to_string(seed) + " " + name);
    return lives;
}

void run_life(const std::string& life) {
    const std::size_t space = life.find(' ');
    run_script(with_seed(text_of_scenario(life.substr(space + 1)), life.substr(0, space)));
}

Names answered_by_name() {
    Names names;
    for (const RuleId rule : answered())
        names.insert(rule_name(rule));
    return names;
}

std::size_t unanswered(const Names& wanted) {
    const Names names = answered_by_name();
    return static_cast<std::size_t>(
        std::count_if(wanted.begin(), wanted.end(),
                      [&](const std::string& rule) { return names.count(rule) == 0; }));
}

// A line "H25 reason"; `#` begins a comment.
Reasons reasons_in(std::istream& in) {
    Reasons reasons;
    for (std::string line; std::getline(in, line);) {
        if (line.empty() || line.front() == '#') continue;
        std::string reason;
        const std::size_t space = line.find(' ');
        if (space != std::string::npos) reason = line.substr(space + 1);
        reasons[line.substr(0, space)] = reason;
    }
    return reasons;
}

std::vector<std::string> problems(const Names& all, const Names& answering,
                                  const Reasons& out_of_reach) {
    std::vector<std::string> found;
    for (const std::string& rule : all)
        if (!answering.count(rule) && !out_of_reach.count(rule))
            found.push_back(rule + " answers in no scenario");
    for (const auto& [rule, reason] : out_of_reach) {
        if (!all.count(rule)) found.push_back(rule + " is out of reach, but there is no such rule");
        if (answering.count(rule))
            found.push_back(rule + " answers in a scenario, so it is not out of reach any more");
        if (reason.empty()) found.push_back(rule + " is out of reach without a reason");
    }
    return found;
}

TEST(Rules, EachAnswersInSomeScenario) {
    const char* file = std::getenv("QUORATE_OUT_OF_REACH");
    ASSERT_NE(file, nullptr);
    std::ifstream in(file);
    ASSERT_TRUE(in) << file;
    const Names all = all_names();
    const Reasons out_of_reach = reasons_in(in);
    Names wanted;
    for (const std::string& rule : all)
        if (!out_of_reach.count(rule)) wanted.insert(rule);
    answered().clear();
    test::search_lives(test::variable("QUORATE_COVERING_SCENARIOS"),
                       lives_with_several_seeds(all_scenarios()), wanted.size(),
                       [&](const std::string& life) {
                           run_life(life);
                           return unanswered(wanted);
                       });
    for (const std::string& problem : problems(all, answered_by_name(), out_of_reach))
        ADD_FAILURE() << problem;
}

TEST(Rules, OneThatNoScenarioReachesIsFound) {
    const Names all = all_names();
    EXPECT_GT(all.size(), 150U);
    answered().clear();
    run_life("1 repair/a-wiped-replica-joins-afresh.scn");
    const Names few = answered_by_name();
    for (const char* rule : {"X03", "D04", "N10", "E01", "H16"})
        EXPECT_TRUE(few.count(rule)) << rule;
    EXPECT_EQ(problems(all, few, {}).size(), all.size() - few.size());
    Names but_one = all;
    but_one.erase("H16");
    EXPECT_EQ(problems(all, but_one, {}), std::vector<std::string>{"H16 answers in no scenario"});
}

TEST(Rules, ALineOfNoUseIsFound) {
    const Names all = all_names();
    std::istringstream lines(
        "# comment\n\nH16 no learner is promoted here\nX99 what is that\nH17\n");
    Names answering = all;
    answering.erase("H17");
    EXPECT_EQ(
        problems(all, answering, reasons_in(lines)),
        (std::vector<std::string>{"H16 answers in a scenario, so it is not out of reach any more",
                                  "H17 is out of reach without a reason",
                                  "X99 is out of reach, but there is no such rule"}));
}

}  // namespace
}  // namespace quorate::sim
