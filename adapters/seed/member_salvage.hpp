// Salvages the data directory of any etcd as `quorate recover` salvages a volume: it reads each
// database with what is left of the log (volume_survey.hpp), and takes the state that ranks first
// (core/rules/backup/salvage_ranking.hpp). The directory is only read.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/disk/member_log.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::agent {

// Why etcd would not start on this directory, or would serve less than its files hold. Empty: it is
// sound, or its log adds nothing to its database. `log`: of that directory.
Result<std::string> damage_to_salvage(const std::filesystem::path& data,
                                      const disk::MemberLog& log);

struct SalvagedMember {
    std::filesystem::path snapshot;  // a plain one, in the scratch folder
    ClusterId cluster;               // 0: the log no longer says it
    Version etcd_version;            // that has applied the log
    std::vector<Loss> losses;        // of entries that the log is known to have had
};

// `etcd`: as in process::find_etcd(). `scratch`: a private folder with room for three copies of the
// database. Refused: nothing can be read, or etcd fails to make a state that may be the best.
Result<SalvagedMember> salvage_member(const std::filesystem::path& data, const std::string& etcd,
                                      const std::filesystem::path& scratch);

}  // namespace quorate::agent
