// quorate migrate values: a values file of vCluster 0.19 or older in today's syntax.
#include <iostream>

#include "adapters/config/vcluster/former.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

void add_migrate_values(const Verb& migrate) {
    const Verb convert = migrate.add_verb(
        "values", "converts a values file of vCluster 0.19 or older to the current syntax");
    auto file = std::make_shared<std::string>();
    convert.add_option("file", *file, "values file for the old chart").required();
    convert.runs([file]() -> Result<void> {
        const auto text = QUORATE_TRY(as_input(vcluster::read_text(*file)));
        const auto converted = QUORATE_TRY(as_input(vcluster::convert(text, *file)));
        for (const std::string& line : converted.remarks)
            warn(line);
        std::cout << converted.text << std::flush;
        return {};
    });
}

}  // namespace quorate::cli
