// What `quorate recover plan` shows when no replica has a usable volume: the sources that can be
// read, what stands in the way of a choice, and the token of each source. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "adapters/seed/volume_survey.hpp"
#include "adapters/status/merge.hpp"
#include "core/rules/backup/losses.hpp"
#include "core/rules/backup/salvage_ranking.hpp"

namespace quorate::cli {

inline constexpr const char* backup_source_name = "backup";

// How to get the content of a source.
struct SourceDetails {
    std::optional<Ordinal> replica;  // nullopt: the backup
    std::string name;                // in the replica's survey; of the backup: its title
    std::string digest;
    std::uint64_t keys = 0;
    std::vector<Loss> losses = {};  // what is lost besides later writes
};

// Something that may hold more than the best source, or bring the cluster back without a loss.
struct SalvageObstacle {
    std::string subject;  // "replica 1", "the backup"
    std::string cause;
    std::string next_step = {};  // empty: the cause names it
};

struct SalvagePlan {
    Lineage lineage;
    Epoch epoch;
    std::vector<RankedSource> ranking;
    std::map<std::string, SourceDetails> details;  // of each in the ranking, by its name
    std::vector<SalvageObstacle> obstacles;
    std::vector<std::string> left_out;  // a line for each file or source that is of no use
};

struct SurveyedReplica {
    Ordinal replica;
    Result<agent::VolumeSurvey> survey;
};

struct SurveyedBackup {
    SourceDetails details;
    Revision revision;
};

// `backup`: nullopt if none is known.
SalvagePlan plan_salvage(const ClusterRecord& record, const std::vector<SurveyedReplica>& replicas,
                         const std::optional<Result<SurveyedBackup>>& backup,
                         const agent::ClusterStatus& status);

// Of this choice among the contents of all sources, in this epoch. It is void as soon as a source
// appears, disappears or changes.
std::string token_of(const SalvagePlan& plan, const RankedSource& chosen);
// By its length: the token of a rebuild is shorter.
bool is_salvage_token(const std::string& token);

// The commands that a person may type next.
struct SalvageCommands {
    std::string plan;
    std::string apply;  // without its token
};

// `chosen`: one of the ranking; null: no source is offered.
std::string render(const SalvagePlan& plan, const RankedSource* chosen,
                   const SalvageCommands& commands);
nlohmann::json json_of(const SalvagePlan& plan, const RankedSource* chosen);

}  // namespace quorate::cli
