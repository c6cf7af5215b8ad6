// quorate usage: what takes the space in a cluster, in any etcd, or in a snapshot. It only reads.
#pragma once

#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

void add_usage(const Verb& program, NewLocator new_locator);
void add_usage_also_of_any_etcd(const Verb& program, NewLocator new_locator);

}  // namespace quorate::cli
