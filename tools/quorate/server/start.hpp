// What `quorate server` and `quorate server install` share: their options, and the act of founding
// or joining a cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/config/owners_etcd.hpp"
#include "adapters/server/joining.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

struct ServerArguments {
    std::string dir;
    servers::ServerOptions options;
    std::uint32_t port_base = 0;  // 0: not given
    bool founds = false;
    bool starts_over = false;
    std::string token;
    std::string token_file;
    std::vector<std::string> settings;
    std::string datastore;
    std::string replaces;
    Source from;
    MomentArguments moment;
    Duration timeout = "5m";
    std::string hosts_file;
    // Only for `quorate adopt add`, as in ServerStart.
    std::optional<ReplicaAddress> new_member;
    decltype(servers::ServerStart::check_members) check_members;
    // Only for `quorate adopt run`.
    std::optional<agent::OwnersEtcd> adopted;
    std::vector<std::string> own_words;  // its command line, to run again
};

void add_start_options(const Verb& verb, ServerArguments& arguments);

// Founds or joins, unless the directory already holds a server.
Result<servers::StartOutcome> start_server(const ServerArguments& arguments);

// `quorate server`. Returns when the server is stopped or removed.
Result<void> serve(ServerArguments arguments);

struct Invitation {
    Span valid_for = hours(1);
    std::uint32_t machines = 2;  // with the founder they are three, of which one may fail
};

// Each call gives another token.
Result<servers::Token> join_token_of(const machine::Layout& layout, const Invitation& invitation);
// Prints the command with which another machine joins through this server until the token expires.
// `options`: further ones for that command, each after a space. Returns the token.
Result<servers::Token> print_invitation(const machine::Layout& layout, const Invitation& invitation,
                                        const std::string& options = "");

// The path under which this program is installed; a newer one may be there later.
std::filesystem::path installed_program();

}  // namespace quorate::cli
