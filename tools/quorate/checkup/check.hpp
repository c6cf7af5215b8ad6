// quorate check: finds what may become an outage, and only reads.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/rules/checkup/checkup.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

nlohmann::json findings_json(const std::vector<checkup::Finding>& findings);

void add_check(const Verb& program, NewLocator new_locator);
void add_check_also_of_any_etcd(const Verb& program, NewLocator new_locator);

}  // namespace quorate::cli
