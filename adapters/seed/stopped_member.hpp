// The files of a member that does not run, as a member to read from.
#pragma once

#include <filesystem>
#include <string>
#include <vector>
#include "adapters/backup/member.hpp"
#include "adapters/base/warn.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::agent {

// The data directory of an etcd that does not run, or a replica's volume, with all of its log: it
// is copied to `scratch`, and an etcd of one member runs there as long as the client exists.
// If that asks for a user, only the snapshot is returned. `etcd`: the program; empty: the one in
// PATH. Damaged data is salvaged (member_salvage.hpp), and `warn` gets a line about that. Refused:
// there is no data, an etcd uses it, or one of losses_of_files() or of the salvage lacks consent.
Result<backup::ServingMember> member_of_files(const std::filesystem::path& data,
                                              const std::string& etcd,
                                              const std::filesystem::path& scratch,
                                              const Consent& consent = {}, const Warn& warn = {});

// The same for a copy that is in `scratch`/data already. Its origin is not known.
Result<backup::ServingMember> member_of_copy(const std::string& etcd,
                                             const std::filesystem::path& scratch);

// What no snapshot of this data directory has.
Result<std::vector<Loss>> losses_of_files(const std::filesystem::path& data);

}  // namespace quorate::agent
