// Clusters on one machine that begin, or go on, with a snapshot (restored_volume.hpp).
#pragma once

#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/places/machine/layout.hpp"
#include "adapters/seed/staged_source.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/restored_volume.hpp"
#include "tools/quorate/setup.hpp"

namespace quorate::cli {

// Options for a moment of a continuous backup.
struct MomentArguments {
    std::optional<std::string> time;
    std::optional<std::int64_t> revision;
    std::optional<std::string> deleted_key;
};
// The options that say whose backup is meant and which key it needs: --cluster, --timeline,
// --signed-by and --identity. `needs`: an option without which they mean nothing; empty: none.
void add_choice_options(const Verb& verb, Source& source, const std::string& needs = {});
// Those, and the options for a moment.
void add_source_options(const Verb& verb, Source& source, MomentArguments& moment,
                        const std::string& time_option, const std::string& needs = {});
// The same as words, for a command that is printed or run elsewhere.
std::vector<std::string> choice_words(const Source& source);
// Refused: a value is empty or not possible, such as a time in the future.
Result<revisions::Moment> moment_of(const MomentArguments& arguments);

// Prints why a snapshot was not used. Damage has a code of its own, so that a script can go on with
// an older one.
Exit unusable(const Failure& failure);

// The state in a store that `source` means. Refused: there is none, or a person must choose.
Result<revisions::Point> find_in_store(store::ObjectStore& store, const revisions::Listed& listed,
                                       const Source& source);

// A new, empty cluster is about to use this store for its backups. Refused: the store holds the
// data of another cluster, which this one may be meant to get, or it cannot be listed; the message
// lists the candidates and ends with `next_step`.
Result<void> check_new_cluster_beside(const std::string& store, const std::string& next_step);

// The size of its database. Refused: there is no such snapshot, or a person must choose.
Result<Bytes> check_source(const Source& source);

// With what a fetch must know of the cluster in this directory.
Result<Source> source_for(const machine::Layout& layout, Source source);

// Fetches the source and commits it for the replica with this volume. `served`: the newest revision
// that clients may have seen. Returns its title.
Result<std::string> stage(const agent::Staging& staging, const disk::Volume& volume,
                          const Source& source, Revision served);

Result<RestorePlace> place_on_one_machine(const machine::Layout& layout, const Setup& setup);

}  // namespace quorate::cli
