#include <iostream>
#include <iterator>

#include "core/rules/etcd_versions.hpp"
#include "tools/cli/commit.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

void add_version(const Verb& program) {
    const Verb verb = program.add_verb("version", "prints the version");
    verb.runs([]() -> Result<void> {
        std::cout << "quorate " << QUORATE_VERSION << "\nsupports etcd " << to_text(version_floor)
                  << " to " << minor_text(std::prev(end_of_upgrade_floors())->to) << ".x\n"
                  << "built from commit " << commit() << "\n";
        return {};
    });
}

}  // namespace quorate::cli
