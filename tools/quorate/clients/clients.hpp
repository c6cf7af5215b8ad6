// The part of a Remote that gives named clients their certificates. The agents renew these: on a
// machine in a directory for each client, in Kubernetes in a Secret.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/v2_keys.hpp"
#include "adapters/pki/client_files.hpp"
#include "adapters/pki/client_users.hpp"
#include "adapters/pki/clients.hpp"
#include "core/base/ids.hpp"

namespace quorate::cli {

struct ClientRow {
    // It is named after its etcd user. Its directory is where its program finds the files.
    pki::NamedClient client;
    std::string kept_in;  // for people: that directory, or "Secret NAME"

    const std::string& user() const { return client.name; }
    std::string name() const { return pki::client_of_user(client.name); }
};

// One set of a client's files.
struct ClientCopy {
    pki::ClientFiles files;    // in Kubernetes, its directory is "Secret NAME"
    std::string server = {};   // that has the directory; empty in Kubernetes
    std::string archive = {};  // not empty: it is the file of this name, made from that directory
    bool operator==(const ClientCopy&) const = default;

    std::string name() const { return pki::client_of_user(files.user); }
};

// The files that the agents renew, as the servers or the Secrets have them now.
struct Holdings {
    std::vector<ClientCopy> renewed = {};
    std::vector<std::string> cas = {};  // fingerprints of the trusted ones; empty: unknown
    // These are empty in Kubernetes.
    std::string here = {};  // the server on which add() makes files
    std::vector<std::string> servers = {};
    std::vector<std::string> silent = {};
    bool lists_all_servers = true;

    bool has_left(const std::string& server) const {
        return lists_all_servers && std::ranges::count(servers, server) == 0;
    }
    // It may renew files that `renewed` lacks.
    bool may_have_more(const std::string& server) const {
        return std::ranges::count(silent, server) > 0 ||
               (!lists_all_servers && std::ranges::count(servers, server) == 0);
    }
};

struct ClientAccess {
    std::filesystem::path directory;
    std::vector<std::string> endpoints;  // https://HOST:PORT
    std::vector<std::string> notes;      // sentences: what else the client needs in this place
    std::string own_endpoint = {};  // of the member on the client's machine; empty: there is none
    bool has_changed = false;       // add() has made or changed the files
};

class Clients {
  public:
    virtual ~Clients() = default;

    // Those of this server, or of the release.
    virtual Result<std::vector<ClientRow>> list() const = 0;
    // Those of all servers. The servers in `unasked` count as silent.
    virtual Result<Holdings> holdings(const std::vector<std::string>& unasked) const = 0;
    // A question about users is an entry in etcd's log, which a cluster without clients is spared.
    virtual bool etcd_may_know_some() const = 0;
    // Those that are no longer renewed, as far as their certificates can still be found.
    virtual Result<std::vector<ClientRow>> unlisted() const = 0;
    // As pki::add_client(). Without a directory, the client keeps its own or gets the usual one. It
    // takes the place of the row that has an earlier user of the same client.
    virtual Result<ClientAccess> add(pki::NamedClient client, const std::string& group) = 0;
    // Returns a sentence about what is left of the client.
    virtual Result<std::string> remove(const ClientRow& row) = 0;

    // The way from here to a member that advertises `url`. It works as long as this object exists.
    virtual Result<std::string> reach(Ordinal replica, const std::string& url) = 0;
    // One at a time, which ends the connections of all clients. Prints its steps.
    virtual Result<void> restart_members(const std::string& title, Span timeout) = 0;
};

}  // namespace quorate::cli
