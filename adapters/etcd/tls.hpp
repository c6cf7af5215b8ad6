// The three files that a TLS client of etcd needs.
#pragma once

#include <filesystem>

namespace quorate::etcd {

struct Tls {
    std::filesystem::path ca;
    std::filesystem::path cert;  // empty, as `key`: the client shows no certificate
    std::filesystem::path key;
};

}  // namespace quorate::etcd
