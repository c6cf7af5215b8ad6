// The clients for etcd's members: one per replica, created when first needed. A name may still lead
// to the former address of a pod. Then the client connects to the address from which the replica's
// agent last reported. The server there must prove that it has the name.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "adapters/config/owners_etcd.hpp"
#include "adapters/etcd/client.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {

class Members {
  public:
    // `own`: how this agent connects to its own etcd. It connects to the others as they are
    // advertised.
    // `own_name`: Network::own_certified_name.
    Members(const Settings& settings, etcd::Endpoint own, EtcdKeys keys, std::string own_name = {})
        : addresses_(settings.addresses),
          self_(settings.self),
          own_(std::move(own)),
          keys_(std::move(keys)),
          own_name_(std::move(own_name)) {}

    // Never null for an ordinal of the settings. Any thread may call.
    std::shared_ptr<etcd::Client> client(Ordinal ordinal);

    // A new client. Refused: a URL is invalid, or differs from the cluster in its use of TLS.
    Result<std::unique_ptr<etcd::Client>> client_at(const ReplicaAddress& address) const {
        return etcd::Client::create({address.client_url, address.peer_url}, keys_.client,
                                    keys_.peer);
    }

    // etcd::send_timeout_now() to the member of this replica. Any thread may call.
    etcd::Answer<Done> ask_to_campaign(Ordinal ordinal, const MemberStatus& follower,
                                       Version sender, Span deadline) const;

    // The agent of this replica connected from this address and proved its identity. Any thread may
    // call.
    void came_from(Ordinal ordinal, const std::string& address);

    // The present client reached no server. Switches from the name to the known address, or back.
    // False: no address is known.
    bool turn(Ordinal ordinal);

    const std::optional<etcd::Tls>& tls() const { return keys_.client; }  // for client ports

  private:
    struct Ways {
        std::string address;  // empty: none is known
        bool by_address = false;
        std::shared_ptr<etcd::Client> client;  // null: not made yet
    };

    std::vector<ReplicaAddress> addresses_;
    Ordinal self_;
    etcd::Endpoint own_;
    EtcdKeys keys_;
    std::string own_name_;
    std::mutex mutex_;
    std::map<std::uint32_t, Ways> ways_;
};

}  // namespace quorate::agent
