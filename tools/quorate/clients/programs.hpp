// The programs that `quorate client add` knows: how each talks to etcd, which keys it needs, and
// the form of its settings.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tools/quorate/clients/clients.hpp"

namespace quorate::cli {

// Patroni's default for `namespace`.
inline constexpr const char* patroni_prefix = "/service/";

struct ClientProgram {
    const char* name;    // as --for takes it
    bool uses_gateway;   // pki::NamedClient
    bool needs_root;     // it compacts etcd, which only that role may do in new releases
    const char* prefix;  // of its keys by default; empty: it may use any
    // Lines that end with a newline. `user` is the client's name.
    std::string (*settings)(const std::string& user, const ClientAccess& access);
};

std::span<const ClientProgram> client_programs();
// etcdctl, if no program has this name.
const ClientProgram& program_named(std::string_view name);

}  // namespace quorate::cli
