// What a server keeps for itself, and shares with no other:
//
//     D/cluster/server.json    its name, its options, and where the others were
//     D/cluster/acceptor       its part in the consensus
//     D/cluster/server.key     its identity, with server.crt
//     D/cluster/server-keys.json   the keys that it takes for those of the other servers
//     CONFIG/server.json       outside of D: how to join again when D is empty
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/peer/files.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/pki/server_key.hpp"
#include "core/consensus/contacts.hpp"

namespace quorate::servers {

// They may differ between the servers. Each stays as it is until a person gives it again.
struct ServerOptions {
    std::string name;
    std::string bind;       // empty: all interfaces
    std::string advertise;  // empty: `bind`, or else the address that the others see
    std::vector<std::string> tls_names;
    std::string etcd;                // absolute
    std::vector<std::string> doors;  // https://HOST:PORT of other servers
    std::string config_dir;          // empty: it has none
    std::uint16_t port_base = 0;
    bool is_adopted = false;      // etcd has the names and ports of its owner
    bool is_on_loopback = false;  // of `quorate up`: members are named by loopback_address()
    std::string site = {};        // empty: it has none
    bool operator==(const ServerOptions&) const = default;
};

// The port for the reports of other agents, and etcd's ports unless the member is adopted.
std::vector<std::uint16_t> ports_of_replica(const ServerOptions& options);

// etcd has Quorate's certificates. `shared`: Setup::tls, which any server can write. So it counts
// only under `quorate up`.
inline bool has_own_tls(const ServerOptions& options, bool shared) {
    return options.is_on_loopback ? shared : !options.is_adopted;
}

// As in a Greeting.
inline const std::string& advertised_address(const ServerOptions& options) {
    return options.advertise.empty() ? options.bind : options.advertise;
}

struct LocalServer {
    consensus::ServerName self;
    ServerOptions options;
    consensus::Addresses addresses = {};
    bool stands_alone = false;               // it has once met the other side of a split
    consensus::ServerName given_up_by = {};  // consensus::is_given_up_by(); id 0: by none
    bool operator==(const LocalServer&) const = default;
};

// A server that is locked out keeps its address for as long as it has a member, but not its key.
bool is_of_listed_server(const std::string& address, const consensus::Addresses& known,
                         const consensus::KeyList& list);

Result<LocalServer> read_local_server(const machine::Layout& layout);
Result<void> write_local_server(const machine::Layout& layout, const LocalServer& server);

// nullopt: the file is missing or damaged, so the server needs a new acceptor. Refused: a newer
// release has written it.
Result<std::optional<consensus::Acceptor>> read_acceptor(const machine::Layout& layout);
// Also calls write_key_list().
Result<void> write_acceptor(const machine::Layout& layout, const consensus::Acceptor& acceptor);
// The list is a file of its own, so a server whose acceptor is damaged still knows the others. It
// stays as it is if the acceptor has accepted nothing.
Result<void> write_key_list(const machine::Layout& layout, const consensus::Acceptor& acceptor);
// Reads the list again whenever its file has changed.
peer::ServerKeys server_keys_of(const machine::Layout& layout);

// Refused: a file is missing or damaged. No other machine has a copy of it.
Result<pki::ServerIdentity> read_identity(const machine::Layout& layout);
Result<void> write_identity(const machine::Layout& layout, const pki::ServerIdentity& identity);

struct Membership {
    ServerOptions options;                  // its doors include the addresses of all other servers
    std::string token;                      // the long-lived one
    std::string mount;                      // mount_of() the server's directory
    std::vector<pki::NamedClient> clients;  // whose certificates this server renews
    bool operator==(const Membership&) const = default;
};

std::filesystem::path membership_file(const std::filesystem::path& config_dir);
// nullopt: there is none, or `config_dir` is empty.
Result<std::optional<Membership>> read_membership(const std::filesystem::path& config_dir);
Result<void> write_membership(const Membership& membership);
Result<void> forget_membership(const std::filesystem::path& config_dir);

// Where the file system of this path, which need not exist, is mounted.
std::filesystem::path mount_of(std::filesystem::path path);

}  // namespace quorate::servers
