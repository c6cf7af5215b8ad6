// An adopted etcd as its owner has it: the command line, the variables and the configuration file
// with which its unit starts it. Quorate passes all of it on, and never writes the owner's files.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/login.hpp"
#include "adapters/etcd/tls.hpp"
#include "adapters/machine/layout.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {

// How the agents get into etcd. The names are those of etcdctl; what is empty comes from the
// member's own options.
struct OwnersAccess {
    std::string cacert;
    std::string cert;
    std::string key;
    std::string user;
    std::string password_file;
};

struct OwnersStart {
    std::string unit;
    std::vector<std::string> command;      // the program first
    std::vector<std::string> environment;  // NAME=value
    std::filesystem::path directory;       // relative paths begin here
    OwnersAccess access = {};
};

// By the names of etcd's flags, without dashes.
using EtcdOptions = std::map<std::string, std::string>;

// Of arguments as Go reads them: "--name=a", "-name a", or a switch alone, which is "true".
EtcdOptions options_in(const std::vector<std::string>& arguments);
// Whether a switch is given, and not with one of the words for false of Go's flags or of YAML 1.1.
bool is_on(const EtcdOptions& options, const std::string& name);

// None for a port that has no TLS.
struct EtcdKeys {
    std::optional<etcd::Tls> client;
    std::optional<etcd::Tls> peer;
    std::optional<etcd::Login> login = {};
};

inline EtcdKeys with_server_name(EtcdKeys keys, const std::string& name) {
    if (keys.client) keys.client->server_name = name;
    if (keys.peer) keys.peer->server_name = name;
    return keys;
}

class OwnersEtcd {
  public:
    // Refused: the configuration file or the password cannot be read.
    static Result<OwnersEtcd> of(OwnersStart start);

    const OwnersStart& start() const { return start_; }
    const EtcdKeys& keys() const { return keys_; }
    const std::filesystem::path& config_file() const { return config_file_; }  // empty: none
    const EtcdOptions& options() const { return options_; }
    std::string option(const std::string& name, const std::string& otherwise = "") const;
    std::filesystem::path data_directory() const;
    std::filesystem::path wal_directory() const;  // empty: the log is in the data directory
    std::string client_url() const;
    Result<ReplicaAddress> address() const;  // that a new member gets; refused: it is not set
    std::set<std::filesystem::path> certificate_files() const;  // of etcd and of the agents

    // The options on which rules of the core depend, as arguments: the quota and the compaction.
    std::vector<std::string> storage_arguments() const;

    // Refused: etcd must not run with these options, or Quorate cannot run it with them.
    Result<void> check_options() const;

    bool peers_need_tls() const;
    // Refused: it lacks TLS on a port on which this etcd has it. It would be sent data or
    // passwords.
    Result<void> check_has_tls(const ReplicaAddress& member) const;

    struct Launch {
        std::vector<std::string> arguments;
        std::vector<std::string> environment;
        std::string config_text;  // not empty: it must be written to `config_copy` first
    };
    // The owner's start with these options changed. With a configuration file etcd ignores flags
    // and variables, so they go into a copy of that file.
    Result<Launch> launch(EtcdOptions changes, const std::filesystem::path& config_copy) const;

  private:
    std::filesystem::path path_of(const std::string& name) const;
    Result<void> find_keys();

    OwnersStart start_;
    std::filesystem::path config_file_;
    std::string config_text_;
    EtcdOptions options_;
    EtcdKeys keys_;
};

// The start that the server of this directory got from its unit; nullopt: it is no adopted one.
Result<std::optional<OwnersEtcd>> read_owners_etcd(const machine::Layout& layout);
Result<void> write_owners_start(const machine::Layout& layout, const OwnersStart& start);

// The member of a server that has just joined, until the other servers know it; nullopt: they do.
Result<std::optional<ReplicaAddress>> read_unpublished_member(const machine::Layout& layout);
Result<void> write_unpublished_member(const machine::Layout& layout,
                                      const std::optional<ReplicaAddress>& member);

Result<void> check_urls(const ReplicaAddress& member);

// As consensus::AdoptedMembers; none: the cluster is not an adopted one.
Result<std::vector<ReplicaAddress>> read_adopted_members(const machine::Layout& layout);
// The content of their file. `file` names it in a refusal.
Result<std::vector<ReplicaAddress>> parse_adopted_members(const std::string& text,
                                                          const std::filesystem::path& file);
std::string adopted_members_text(const std::vector<ReplicaAddress>& members);

}  // namespace quorate::agent
