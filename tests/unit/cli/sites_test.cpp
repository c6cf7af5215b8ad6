// What `status` and `check` say about sites.
#include "adapters/status/sites.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/checkup/cluster.hpp"
#include "adapters/status/status_json.hpp"
#include "tests/unit/cli/healthy_agents.hpp"

namespace quorate::test::sites {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// One letter for each voter is its site. Replica 1 leads, and replica N is N * 30 ms from it.
agent::ClusterStatus cluster_in(const std::string& letters) {
    const auto voters = static_cast<std::uint32_t>(letters.size());
    std::vector<agent::AgentStatus> answers;
    for (agent::AgentStatus& one : healthy_agents(voters)) {
        one.self.site = letters.substr(one.self.ordinal.value, 1);
        for (std::uint32_t to = 0; one.self.leader && to < voters; ++to)
            one.self.agent->round_trips.push_back({Ordinal{to}, milliseconds(30) * to});
        answers.push_back(agent::status_in(agent::status_text(one)).value());
    }
    return agent::merge({.desired = voters}, answers);
}

std::vector<std::string> findings_on_layout(const std::string& letters) {
    std::vector<std::string> found;
    for (const checkup::Finding& finding : checkup::judge(cluster_in(letters)).findings)
        if (finding.check == "site" || finding.check == "even-voters")
            found.push_back(finding.evidence);
    return found;
}

TEST(StatusOfSites, HasTheRoundTripToTheNearestVoterOfTheOtherSite) {
    EXPECT_THAT(agent::render_sites(cluster_in("nnss")),
                testing::EndsWith("lost\na round trip from the leader to s takes 60 ms\n"));
}

TEST(CheckOfSites, NamesTheSiteThatMayHoldWritesAlone) {
    EXPECT_THAT(findings_on_layout("nns"),
                ElementsAre("if n is lost, writes stop until you take over; the last writes may be "
                            "lost"));
}

TEST(CheckOfSites, DoesNotAskEqualHalvesForAnOddNumber) {
    EXPECT_THAT(findings_on_layout("nnss"),
                ElementsAre(HasSubstr("no acknowledged write is lost")));
}

TEST(CheckOfSites, FindsNothingInThreeSitesOrInOne) {
    EXPECT_THAT(findings_on_layout("nsw"), IsEmpty());
    EXPECT_THAT(findings_on_layout("nnn"), IsEmpty());
}

}  // namespace quorate::test::sites
