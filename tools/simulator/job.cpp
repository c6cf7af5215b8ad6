#include "tools/simulator/job.hpp"

#include <cstdio>

#include "adapters/json/reader.hpp"

namespace quorate::sim {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ExcuseTally, lives, in_a_gap, excused, lives_by_row, uses)
}

namespace quorate::cli {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(JobPart, index, count)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PartReport, part, job, lives, exit_code, failures, scenarios,
                                   gaps, excuses)

namespace {

using Json = nlohmann::json;

constexpr std::string_view report_mark = "report of a part: ";

bool exists(JobPart part) { return part.index < part.count && part.count <= job_pods_max; }

// nullopt: the line was cut, or names a file outside the folder of the failures.
std::optional<PartReport> report_in(const std::string& text) {
    try {
        auto report = parse_json(text).get<PartReport>();
        for (const auto& [name, scenario] : report.scenarios)
            if (name.find('/') != name.npos || !name.ends_with(".scn")) return std::nullopt;
        return exists(report.part) ? std::optional(std::move(report)) : std::nullopt;
    } catch (const Json::exception&) {
        return std::nullopt;
    }
}

}  // namespace

std::optional<JobPart> parse_part(const std::string& text) {
    JobPart part;
    char more = 0;
    if (std::sscanf(text.c_str(), "%5u/%5u%c", &part.index, &part.count, &more) != 2)
        return std::nullopt;
    return exists(part) ? std::optional(part) : std::nullopt;
}

SeedRange seeds_of(JobPart part, SeedRange all) {
    __extension__ using Wide = unsigned __int128;
    const Wide seeds = Wide{all.last - all.first} + 1;
    const auto begin_of = [&](unsigned index) {
        return all.first + static_cast<std::uint64_t>(seeds * index / part.count);
    };
    return {begin_of(part.index), begin_of(part.index + 1) - 1};
}

std::string job_manifest(const std::string& image, unsigned pods,
                         const std::vector<std::string>& swarm) {
    Json arguments = {"swarm",        "--part", "$(JOB_COMPLETION_INDEX)/" + std::to_string(pods),
                      "--jobs",       "1",      "--failures",
                      "/tmp/failures"};
    for (const std::string& word : swarm)
        arguments.push_back(word);
    Json job = parse_json(R"({
      "apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "quorate-sim"},
      "spec": {"completionMode": "Indexed", "template": {"spec": {
        "restartPolicy": "Never", "automountServiceAccountToken": false,
        "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumes": [{"name": "tmp", "emptyDir": {}}],
        "containers": [{
          "name": "simulator",
          "resources": {"requests": {"cpu": "1", "memory": "256Mi"}},
          "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}],
          "securityContext": {"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                              "capabilities": {"drop": ["ALL"]}}}]}}}})");
    job["spec"].update({{"completions", pods}, {"parallelism", pods}});
    job["spec"]["template"]["spec"]["containers"][0].update(
        {{"image", image}, {"args", arguments}});
    return job.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

std::string line_of(const PartReport& report) {
    return std::string(report_mark) +
           Json(report).dump(-1, ' ', true, Json::error_handler_t::replace) + "\n";
}

Gathered gather(std::istream& logs) {
    std::map<unsigned, PartReport> reports;
    Gathered all;
    PartReport& sum = all.sum;
    for (std::string line; std::getline(logs, line);) {
        const std::size_t mark = line.find(report_mark);  // kubectl may put the pod's name first
        const auto report =
            mark == line.npos ? std::nullopt : report_in(line.substr(mark + report_mark.size()));
        if (!report) continue;
        if (reports.empty()) sum = {report->part, report->job};
        if (report->job != sum.job || report->part.count != sum.part.count)
            all.trouble = "has reports of two Jobs (" + sum.job + ", and " + report->job + ")";
        reports[report->part.index] = *report;
    }
    if (reports.empty()) all.trouble = "has no report of a pod";
    for (unsigned index = 0; index < sum.part.count; ++index)
        if (!reports.contains(index)) all.missing.push_back(index);
    for (auto& [index, report] : reports) {
        sum.lives += report.lives;
        if (report.exit_code != 0 && (sum.exit_code == 0 || report.exit_code < sum.exit_code))
            sum.exit_code = report.exit_code;
        sum.failures.insert(sum.failures.end(), report.failures.begin(), report.failures.end());
        sum.scenarios.merge(report.scenarios);
        sum.gaps.insert(sum.gaps.end(), report.gaps.begin(), report.gaps.end());
        sim::add(sum.excuses, report.excuses);
    }
    return all;
}

}  // namespace quorate::cli
