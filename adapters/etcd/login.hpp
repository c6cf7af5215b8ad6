// The user and password with which a client logs in to an etcd whose authentication is on.
#pragma once

#include <string>
#include <vector>

namespace quorate::etcd {

struct Login {
    std::string user;
    std::string password;
    // The client URLs of other members. A learner gives no token, but takes theirs.
    std::vector<std::string> other_members = {};
};

}  // namespace quorate::etcd
