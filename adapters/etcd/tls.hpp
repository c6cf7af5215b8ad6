// What a TLS client of etcd needs.
#pragma once

#include <filesystem>
#include <string>

namespace quorate::etcd {

struct Tls {
    std::filesystem::path ca;
    std::filesystem::path cert;  // empty, as `key`: the client shows no certificate
    std::filesystem::path key;
    // The name that the server must prove, if the URL leads to it by another; otherwise empty.
    std::string server_name = {};
};

}  // namespace quorate::etcd
