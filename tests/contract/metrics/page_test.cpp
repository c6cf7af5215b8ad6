// The tables of docs/reference/metrics.md are generated from the table of metrics. After a change
// of that table, run this test with QUORATE_REWRITE=1.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <format>
#include <fstream>
#include <sstream>

#include "adapters/metrics/backup.hpp"
#include "adapters/metrics/catalog.hpp"
#include "adapters/metrics/metrics.hpp"
#include "tests/support/parked_cases.hpp"

namespace quorate::metrics {
namespace {

constexpr std::pair<Subject, const char*> sections[] = {
    {Subject::replica, "## The replica\n"},
    {Subject::cluster, "## The cluster, as this agent sees it\n"},
    {Subject::space, "## Space\n"},
    {Subject::agents, "## The work of the agents\n"},
    {Subject::backup, "## The remote backup\n"},
    {Subject::backup_program,
     "Only the agent that runs the backup serves the following metrics, and so does\n"
     "`quorate backup follow --metrics HOST:PORT`.\n"}};

// The text before the first section is kept as it is.
std::string reference_page(const std::string& written) {
    std::string page = written.substr(0, written.find("\n## "));
    for (const auto& [subject, head] : sections) {
        page += std::format("\n{}\n| metric | labels | meaning |\n|---|---|---|\n", head);
        for (const Metric& metric : catalog) {
            if (metric.subject != subject) continue;
            std::string labels(metric.labels);
            if (const std::size_t space = labels.find(' '); space != std::string::npos)
                labels.insert(space, ",");
            page += std::format("| `{}` | {} | {} |\n", metric.name, labels, metric.help);
        }
    }
    return page;
}

TEST(ReferenceOfMetrics, IsFresh) {
    std::ostringstream written;
    written << std::ifstream(QUORATE_METRICS_PAGE).rdbuf();
    const std::string fresh = reference_page(written.str());
    if (std::getenv("QUORATE_REWRITE") != nullptr)
        std::ofstream(QUORATE_METRICS_PAGE) << fresh;
    else
        EXPECT_EQ(written.str(), fresh) << "run this test with QUORATE_REWRITE=1";
}

std::string all_metrics() {
    Metrics metrics(Ordinal{0});
    Decision decision;
    decision.hits.emplace_back().rule = RuleId::H16;
    decision.commands.emplace_back().body = Compact{};
    metrics.decided(decision);
    metrics.state_is(test::state());
    metrics.etcd_metrics_are(true);
    metrics.disk_has_free(std::nullopt);
    metrics.claims_are({ClaimVerdict{}});
    metrics.losses_are(0);
    metrics.node_is("node");
    metrics.backup_is({});
    metrics.control_plane_is(true, 0);
    metrics.certificate_ends("peer", {});
    metrics.peer_reported(Ordinal{1});
    metrics.peer_refused("reason");
    return metrics.text() + BackupMetrics().text();
}

TEST(ReferenceOfMetrics, HasOnlyExportedMetricsWithTheirTypesAndLabels) {
    const std::string text = all_metrics();
    for (const Metric& metric : catalog) {
        const char* type = metric.name.ends_with("_total") ? "counter" : "gauge";
        const std::string head = std::format("# TYPE {} {}\n", metric.name, type);
        const std::size_t at = text.find(head);
        ASSERT_NE(at, std::string::npos) << head;
        const std::size_t begin = at + head.size();
        const std::string sample = text.substr(begin, text.find('\n', begin) - begin);
        std::istringstream labels{std::string(metric.labels)};
        std::ptrdiff_t count = 0;
        for (std::string label; labels >> label; ++count)
            EXPECT_THAT(sample, testing::HasSubstr(label + "=\""));
        EXPECT_EQ(std::ranges::count(sample, '='), count) << sample;
    }
}

}  // namespace
}  // namespace quorate::metrics
