// Makes a machine a server: it founds a cluster, or joins one, as core/consensus/joining.hpp
// decides. The directory changes only after every check has passed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "adapters/pki/identity.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/token.hpp"
#include "adapters/server/setup/shared_config.hpp"
#include "core/model/policy.hpp"

namespace quorate::servers {

struct ServerStart {
    ServerOptions given;                // what is empty stays as it was, or gets its default
    std::vector<std::string> settings;  // KEY=VALUE
    std::optional<Token> token;
    bool founds = false;
    bool starts_over = false;
    Span patience;  // for other machines that are to found the cluster, or to answer
    // Called for a new cluster before its directory is in place, to give it data.
    WriteDirectory stage_data = {};
    std::optional<ReplicaAddress> member = {};  // if the unit of its owner configures etcd
    // Called with the members of an adopted cluster before it is asked to list this one. Blocks.
    std::function<Result<void>(const std::vector<ReplicaAddress>&)> check_members = {};
    // Called for a new cluster before `stage_data`: the identity of the one that it replaces.
    std::function<Result<std::optional<pki::ClusterIdentity>>()> former_identity = {};
    std::optional<agent::BackupSettings> backup = {};  // of a new cluster
};

enum class StartOutcome { was_a_server, founded, joined };

// Refused: the input is wrong, or the cluster refuses this machine. Unavailable: it may work later.
// `print_line` gets what the call waits for, once that takes long.
Result<StartOutcome> become_server(const machine::Layout& layout, const ServerStart& start,
                                   const std::function<void(const std::string&)>& print_line);

// The parts of that which an adoption needs as well.

// Asks the first of `options.doors` that knows the token. The reply is no refusal. Blocks.
Result<consensus::JoinReply> ask_any_door(const ServerOptions& options, const Token& token,
                                          const pki::ServerIdentity& own,
                                          const consensus::JoinRequest& request);
// Of a new cluster. With an empty token it gets a random one. It takes the CA and the names of
// `former`.
Result<machine::SharedConfig> first_config(const ServerOptions& options, const Token& token,
                                           const machine::Setup& setup,
                                           const std::optional<pki::ClusterIdentity>& former = {});
// The files of a server, and its copies of what the acceptor has accepted.
Result<void> write_server(const machine::Layout& layout, LocalServer server,
                          const pki::ServerIdentity& identity, const consensus::Acceptor& acceptor);
// `key`: PEM of the private key that `reply` lists.
Result<void> write_joined_server(const machine::Layout& layout, const consensus::ServerName& self,
                                 const std::string& key, const ServerOptions& options,
                                 const consensus::JoinReply& reply);

}  // namespace quorate::servers
