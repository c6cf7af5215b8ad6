// Converts the directory of `quorate up` from format 1, in which the agents shared one folder, to
// format 2, in which each replica is a server.
//
// The members of format 2 have other addresses, and etcd has those in its log. So the servers begin
// with a copy of the newest volume, with all its revisions, leases and users. They get the CA, the
// named clients and the settings of the former cluster.
//
//     D/format-2.tmp   the new files while they are written; a repeated conversion deletes them
//     D/format-2       the same when they are complete. After that rename, files are only moved
//     D/format-1       all former files, unchanged
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"

namespace quorate::formats {

// For a directory that up_needs_conversion() (survey.hpp). `etcd`: as in process::find_etcd();
// empty: the one that the cluster ran. After a failure with the cause needs_consent, only a person
// can decide to go on with the data that is left.
Result<void> convert_up(const std::filesystem::path& home, const std::string& etcd);

}  // namespace quorate::formats
