// The user and password with which a client logs in to an etcd whose authentication is on.
#pragma once

#include <string>

namespace quorate::etcd {

struct Login {
    std::string user;
    std::string password;
};

}  // namespace quorate::etcd
