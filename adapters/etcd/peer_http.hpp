// One HTTP exchange with a member's peer port, which also answers on learners and without quorum
// (docs/etcd-facts.md#peer-port). With TLS it requires the client certificate of a peer.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/etcd/errors.hpp"
#include "adapters/etcd/tls.hpp"
#include "adapters/etcd/url.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/members.hpp"

namespace quorate::etcd {

struct PeerRequest {
    std::string target;    // "/members/hashkv"
    std::string body;      // JSON
    ClusterId cluster_id;  // sent with the request; 0: not known, any cluster may answer
    // Of an etcd whose way to its peers is to be taken: Go's programs use the proxy named there.
    std::vector<std::string> environment = {};
    std::size_t padding = 0;  // bytes of a header that etcd ignores
};

struct PeerReply {
    unsigned status = 0;
    std::string body;
    ClusterId cluster_id;  // from the reply; 0: not given
};

// Blocks until the reply is complete or `deadline` has passed. Only a DNS lookup may take longer,
// as long as the system's resolver takes.
Answer<PeerReply> peer_get(const Url& url, const std::optional<Tls>& tls,
                           const PeerRequest& request, Span deadline);

// Sends what a leader sends to hand over, in the name of the leader that `follower` names, and for
// the term of `follower`. That member starts an election at once, unless it has a later term by now
// (docs/etcd-facts.md#a-crashed-leader). `sender`: the etcd release of that leader.
Answer<Done> send_timeout_now(const Url& url, const std::optional<Tls>& tls,
                              const MemberStatus& follower, Version sender, Span deadline);

}  // namespace quorate::etcd
