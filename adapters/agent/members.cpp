#include "adapters/agent/members.hpp"

#include "adapters/etcd/peer_http.hpp"
#include "core/base/check.hpp"

namespace quorate::agent {

std::shared_ptr<etcd::Client> Members::client(Ordinal ordinal) {
    const std::lock_guard guard(mutex_);
    Ways& ways = ways_[ordinal.value];
    if (!ways.client) {
        const ReplicaAddress& address = addresses_.at(ordinal.value);
        const bool own = ordinal == self_;
        etcd::Endpoint endpoint =
            own ? own_
                : etcd::Endpoint{address.client_url, address.peer_url,
                                 ways.by_address ? ways.address : std::string()};
        endpoint.login = keys_.login;
        for (const ReplicaAddress& other : addresses_)
            if (endpoint.login && &other != &address)
                endpoint.login->other_members.push_back(other.client_url);
        const EtcdKeys keys = own ? with_server_name(keys_, own_name_) : keys_;
        auto made = etcd::Client::create(std::move(endpoint), keys.client, keys.peer);
        // Our own URLs are valid, and the certificates were checked when the agent started.
        QUORATE_REQUIRE(made.has_value());
        ways.client = std::move(*made);
    }
    return ways.client;
}

etcd::Answer<Done> Members::ask_to_campaign(Ordinal ordinal, const MemberStatus& follower,
                                            Version sender, Span deadline) const {
    const auto url = etcd::parse_url(addresses_.at(ordinal.value).peer_url);
    QUORATE_REQUIRE(url.has_value());  // as in client()
    return etcd::send_timeout_now(*url, keys_.peer ? keys_.peer : keys_.client, follower, sender,
                                  deadline);
}

void Members::came_from(Ordinal ordinal, const std::string& address) {
    const std::lock_guard guard(mutex_);
    Ways& ways = ways_[ordinal.value];
    if (address.empty() || !keys_.client || ordinal == self_ || ways.address == address) return;
    ways.address = address;
    if (ways.by_address) ways.client.reset();
}

bool Members::turn(Ordinal ordinal) {
    const std::lock_guard guard(mutex_);
    Ways& ways = ways_[ordinal.value];
    if (ways.address.empty()) return false;
    ways.by_address = !ways.by_address;
    ways.client.reset();
    return true;
}

}  // namespace quorate::agent
