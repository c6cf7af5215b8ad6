#include "adapters/seed/member_salvage.hpp"

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/seed/volume_survey.hpp"

namespace quorate::agent {
namespace {

// The directory as the only data of a volume without an identity.
Result<disk::Volume> volume_linking_to(const std::filesystem::path& data,
                                       const std::filesystem::path& root) {
    QUORATE_TRY(make_directory(root));
    std::error_code error;
    const std::filesystem::path target = std::filesystem::absolute(data, error);
    if (!error) std::filesystem::create_directory_symlink(target, root / "etcd", error);
    if (error) return failed("create a symlink", error.value(), root / "etcd");
    return disk::Volume{root};
}

std::vector<RankedSource> ranking_of(const VolumeSurvey& survey) {
    std::vector<SalvageSource> sources;
    sources.reserve(survey.sources.size());
    for (const FoundSource& found : survey.sources)
        sources.push_back(found.source);
    std::vector<LogPosition> reached;
    for (const FoundLog& log : survey.logs)
        reached.insert(reached.end(), {log.last, LogPosition{.term = {}, .index = log.commit}});
    return rank_sources(sources, std::move(reached), {});
}

}  // namespace

Result<std::string> damage_to_salvage(const std::filesystem::path& data,
                                      const disk::MemberLog& log) {
    // Such a log can be read, and ends before the database.
    if (!log.fault.empty() && log.cluster != ClusterId{}) return "";
    DiskReport report;
    QUORATE_TRY(disk::examine_etcd(data, report));
    return report.fault;
}

Result<SalvagedMember> salvage_member(const std::filesystem::path& data, const std::string& etcd,
                                      const std::filesystem::path& scratch) {
    QUORATE_TRY(make_directory(scratch));
    const SurveyedVolume place{.volume = QUORATE_TRY(volume_linking_to(data, scratch / "volume")),
                               .lineage = {},
                               .epoch = {},
                               .etcd = QUORATE_TRY(process::find_etcd(etcd)),
                               .scratch = scratch / "salvage"};
    const VolumeSurvey survey = QUORATE_TRY(survey_volume(place));
    const std::vector<RankedSource> ranking = ranking_of(survey);
    const RankedSource* const best = offered_source(ranking, "", survey.failures.size());
    if (!survey.failures.empty())
        return refused("is damaged, and its log could not be applied (" + survey.failures.front() +
                           "); name the release of etcd that wrote it with --etcd PATH",
                       data);
    if (best == nullptr)
        return refused("is damaged, and neither a database nor the whole log can be read" +
                           (survey.damage.empty() ? "" : " (" + survey.damage.front() + ")") +
                           "; use the directory of another member, or a backup",
                       data);
    const FoundSource& found =
        *std::ranges::find(survey.sources, best->source, &FoundSource::source);
    SalvagedMember salvaged{.snapshot = place.scratch / "salvaged.db",
                            .cluster = found.origin.cluster_id,
                            .etcd_version = place.etcd.version,
                            .losses = {}};
    QUORATE_TRY(write_source(place, found.source.name, found.digest, salvaged.snapshot));
    if (best->missing_entries > 0)
        salvaged.losses.push_back(
            {.kind = LossKind::log,
             .text = "is damaged, and can be read up to revision " +
                     std::to_string(found.source.revision.value) + ", so up to " +
                     std::to_string(best->missing_entries) +
                     " later entries of its log are lost, which another member may have"});
    return salvaged;
}

}  // namespace quorate::agent
