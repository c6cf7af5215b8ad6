// Finds every state of the store that can be made from one volume: from etcd's data and from what
// was set aside, each database alone and with the readable part of its log. The volume's data is
// only read.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "core/rules/backup/salvage_ranking.hpp"

namespace quorate::agent {

struct SurveyedVolume {
    disk::Volume volume;
    // Set-aside data whose identity has another lineage or epoch is not read.
    Lineage lineage;
    Epoch epoch;
    process::EtcdBinary etcd;
    std::filesystem::path scratch;  // a private folder for copies, which need not exist yet
    std::string only_folder = {};   // not empty: reads only the set-aside data of this name
};

struct FoundSource {
    // Named "db", "db+log", "log", "0000000000000bb9.snap.db+log"; in set-aside data, after the
    // name of the folder and a slash.
    SalvageSource source;
    std::uint64_t keys = 0;
    std::string digest = {};  // SHA-256 of all that it is made from, in hex
    DataOrigin origin = {};
    std::uint64_t v2_keys = 0;  // which it lacks; 0 also if the log is damaged
};

struct FoundLog {
    DataOrigin origin;
    LogPosition last;  // of its readable entries
    LogIndex commit;
};

struct VolumeSurvey {
    std::vector<FoundSource> sources;
    std::vector<FoundLog> logs;
    std::vector<std::string> damage;  // a line for each database that is damaged
    // A line for each source whose files are sound, but which etcd failed to make.
    std::vector<std::string> failures;
};

// Takes about two seconds for each database that has a log, and the time to copy it three times. A
// Failure means that the volume's content is unknown: it may not be read, there is no room for the
// copies, or this etcd is older than the data.
Result<VolumeSurvey> survey_volume(const SurveyedVolume& place);

// Writes this source as a plain snapshot to `to`, on the file system of the scratch folder.
// Refused: the volume no longer has a source with this name and digest.
Result<void> write_source(const SurveyedVolume& place, const std::string& name,
                          const std::string& digest, const std::filesystem::path& to);

// SHA-256 of all records of a database or a snapshot, in hex.
Result<std::string> digest_of_database(const std::filesystem::path& db);

}  // namespace quorate::agent
