// The options by which a person names the source of a restore.
#pragma once

#include <string>
#include <vector>
#include "adapters/seed/restore_source.hpp"
#include "adapters/server/setup/beginning.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {

using Source = agent::RestoreSource;
using agent::Fetched;
using agent::MomentArguments;

inline constexpr const char* identity_help =
    "private key file (age or SSH), for an encrypted snapshot";

// The options that say whose backup is meant and which key it needs: --cluster, --timeline,
// --signed-by and --identity. `needs`: an option without which they mean nothing; empty: none.
void add_choice_options(const Verb& verb, Source& source, const std::string& needs = {});
// Those, and the options for a moment.
void add_source_options(const Verb& verb, Source& source, MomentArguments& moment,
                        const std::string& needs = {});
// The same as words, for a command that is printed or run elsewhere.
std::vector<std::string> choice_words(const Source& source);

// "10m" as the time that it means now, so that a plan and the command that it prints mean the same
// moment. Any other text stays as it is.
std::string as_absolute(const std::string& time);

// check_source() for a caller that fetches next. A search for a deletion reads the backup, so that
// is left to the fetch.
Result<void> check_before_fetch(const Source& source);

// The whole past of the cluster and the timeline that `source` means, the newest stretch first.
Result<std::vector<backup::Point>> past_in_store(store::ObjectStore& store,
                                                 const backup::Listed& listed,
                                                 const Source& source);

// Why a snapshot was not used. Damage has an exit code of its own, so that a script can go on with
// an older one.
std::unexpected<Failure> unusable(const Failure& failure);

}  // namespace quorate::cli
