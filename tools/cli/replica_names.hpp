// The names under which a person knows the replicas: those of their servers or pods. The core and
// the journals know only numbers, and write "replica 1" and "replicas 0, 2". Text for people passes
// through with_names() before it is printed.
#pragma once

#include <map>
#include <string>

#include "core/base/ids.hpp"

namespace quorate::cli {

struct ReplicaNames {
    std::string kind;  // "server" or "pod"
    std::map<Ordinal, std::string> names;
    std::string caveat = {};  // for a reader of journals; empty: the names were always these
};

// For all later output of this process, which is about one cluster. From any thread.
void use_replica_names(ReplicaNames names);
ReplicaNames replica_names();

// "replicas 0 and 2" becomes "servers a and c". A replica without a name keeps its number, and so
// does an option such as "--replica 1".
std::string with_names(const std::string& text, const ReplicaNames& names = replica_names());

}  // namespace quorate::cli
