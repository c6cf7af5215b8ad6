// A TCP proxy on the loopback address of etcd's client port. It listens only while this replica's
// member is replaced, and passes the clients of this machine on to the leader. Without it they
// would wait, and then reach a learner, which fails their requests
// (docs/development/decisions/endpoints-of-api-servers.md).
#pragma once

#include <memory>
#include <optional>

#include "adapters/base/files.hpp"
#include "adapters/etcd/url.hpp"

namespace quorate::agent {

// All calls come from one thread. The bytes are copied by another, and TLS ends at the leader.
class LoopbackProxy {
  public:
    explicit LoopbackProxy(etcd::Url address);  // its host is an IP address
    LoopbackProxy(const LoopbackProxy&) = delete;
    LoopbackProxy& operator=(const LoopbackProxy&) = delete;
    ~LoopbackProxy();  // cuts its connections

    // Takes all new connections from now on. Does nothing if a program has the port without
    // SO_REUSEPORT. `etcd_listens`: an etcd has the port already.
    void listen(bool etcd_listens);
    // Call it before each start of etcd. True: that etcd needs --socket-reuse-port.
    bool shares_port_with_next_etcd();
    // nullopt: new connections wait. Those to a former leader end at a pause, as after close().
    void forward_to(std::optional<etcd::Url> leader);
    // New connections reach etcd from now on. Each open one ends at a pause after an answer, so
    // that its client connects again without a request in flight. After a minute, any moment is a
    // pause.
    void close();

    bool listens() const { return static_cast<bool>(listener_); }

  private:
    struct Forwarding;
    etcd::Url address_;
    FileDescriptor listener_;
    std::optional<etcd::Url> leader_;
    std::unique_ptr<Forwarding> forwarding_;  // null until the first listen()
};

}  // namespace quorate::agent
