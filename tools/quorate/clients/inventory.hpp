// All clients of a cluster, with their files. It is the same on every server: what the servers
// answer now, then what etcd's notes say of other files, then the clients of which only an etcd
// user is left.
#pragma once

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/quorate/clients/session.hpp"

namespace quorate::cli {

enum class Renewal {
    by_agents,
    unknown,  // a server that may have the files does not answer
    none,
};

struct KnownFiles {
    ClientCopy copy;  // without a directory: only the etcd user is known
    Renewal renewal = Renewal::none;
};

// Sorted by client. Those of removed users are left out, unless this server still renews them.
std::vector<KnownFiles> known_files(const Holdings& holdings, const std::set<std::string>& roles);

// For the checks before authentication is turned on.
Result<std::vector<ClientRow>> rows_of_cluster(const ClientSession& session);

// It must not outlive its Remote.
struct Inventory {
    std::unique_ptr<Clients> clients = {};  // null: the cluster can have no named clients
    std::optional<ServingMember> member = {};
    std::optional<etcd::UserAdmin> users = {};
    // etcd has not listed its roles, so `files` has only those that are renewed.
    std::optional<Failure> gap = {};
    bool is_authentication_on = false;
    std::set<std::string> roles = {};
    Holdings holdings = {};
    std::vector<KnownFiles> files = {};
};

struct InventoryOptions {
    // For a command that must also work in an outage. It waits only briefly for etcd.
    bool is_urgent = false;
    // Asks no server if etcd knows no client, since all files are renewed then.
    bool is_for_findings = false;
    std::vector<std::string> unasked = {};  // servers that are not trusted
};

// Changes nothing.
Result<Inventory> take_inventory(Remote& target, const InventoryOptions& options);
Result<Inventory> inventory_of(ClientSession session);

// For tables: "b:/srv/shop" or "archive shop.tar"; "server b" or "no server"; a date.
std::string place_text(const KnownFiles& known);
std::string renewal_text(const KnownFiles& known);
std::string end_text(const KnownFiles& known);
nlohmann::json files_json(const KnownFiles& known);

}  // namespace quorate::cli
