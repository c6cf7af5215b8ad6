// The verbs below `backup` that take a snapshot, or copy one.
#pragma once

#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

inline constexpr const char* store_help =
    "file:///path, s3://bucket/prefix, oci://registry/repository, rclone:REMOTE:path, or "
    "container:///path in a pod";

void add_create(const Verb& backup, NewLocator new_locator);
void add_create_also_of_any_etcd(const Verb& backup, NewLocator new_locator);
void add_copy(const Verb& backup, NewLocator new_locator);

}  // namespace quorate::cli
