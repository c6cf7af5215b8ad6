// The part of a Remote that gives named clients their certificates. The agents renew these: on a
// machine in a directory for each client, in Kubernetes in a Secret.
#pragma once

#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/pki/clients.hpp"

namespace quorate::cli {

struct ClientRow {
    pki::NamedClient client;  // its directory is where its program finds the files
    std::string kept_in;      // for people: that directory, or "Secret NAME"
};

struct ClientAccess {
    std::filesystem::path directory;
    std::vector<std::string> endpoints;  // https://HOST:PORT
    std::vector<std::string> notes;      // sentences: what else the client needs in this place
    std::string own_endpoint = {};  // of the member on the client's machine; empty: there is none
};

class Clients {
  public:
    virtual ~Clients() = default;

    virtual Result<std::vector<ClientRow>> list() const = 0;
    // As pki::add_client(). Without a directory, the client keeps its own or gets the usual one.
    virtual Result<ClientAccess> add(pki::NamedClient client, const std::string& group) = 0;
    // Returns a sentence about what is left of the client.
    virtual Result<std::string> remove(const ClientRow& row) = 0;
};

}  // namespace quorate::cli
