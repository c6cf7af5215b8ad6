// quorate migrate plan, and what `apply` and `abort` share with it.
#pragma once

#include "adapters/machine/layout.hpp"
#include "adapters/migration/source_files.hpp"
#include "adapters/status/merge.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

void add_migrate_plan(const Verb& migrate);

// Of all members, with commas, as an API server takes them.
std::string endpoints_of(const agent::ClusterStatus& status);

struct SourceArguments {
    migration::MigrationSource source;
    bool reads_secrets = false;  // from the standard input
};

// The argument that names a source, and its options.
void add_source(const Verb& verb, SourceArguments& arguments);

struct GivenSource {
    migration::MigrationSource source;
    std::optional<migration::SourceSecrets> secrets;  // in a pod, which keeps a copy of them
};
// In a pod, this writes the secrets to `folder`, and a missing address is that of the chart's
// values.
Result<GivenSource> given_source(const SourceArguments& arguments, const machine::Layout& layout,
                                 const std::filesystem::path& folder);

}  // namespace quorate::cli
