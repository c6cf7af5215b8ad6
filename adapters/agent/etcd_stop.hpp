// Stops the local etcd so that its clients do not notice (docs/etcd-facts.md#stop):
//
// 1. If the member leads, leadership moves to another voter. etcd would do that only after step 3.
// 2. SIGTERM. etcd closes its client port and its clients send new requests elsewhere.
// 3. Requests in flight get a second to end. Watches and lease streams never end, and etcd would
//    wait 7 s for them. So if clients are still connected then, etcd is killed, and they continue
//    at another member. All that etcd has acknowledged is in its synced log.
//    An etcd with several addresses closes them in turn. Clients at the loopback address have no
//    other member, so while etcd still serves them there, the second does not begin.
// 4. Otherwise etcd has the grace period to end by itself.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "adapters/agent/members.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/process/child.hpp"
#include "core/model/command.hpp"

namespace quorate::agent {

// raft gives a transfer of the leadership up after one election timeout, by default 1 s.
inline constexpr Span transfer_limit = seconds(2);

class EtcdStop {
  public:
    EtcdStop(Loop& loop, const AgentConfig& config, Members& members);

    // `etcd` must live until exited() or abandon() is called. A second call changes nothing.
    // `last`: the newest probe of that etcd.
    void begin(process::Child& etcd, const StopEtcd& stop, const MemberStatus& last);
    // For a member that is about to be removed: only step 2, and `drained` is called when requests
    // in flight have ended. A watch of the agent keeps etcd voting for 7 s, as the removal may need
    // its vote. If it is not removed by then, etcd exits and is started again. `drained` is not
    // called when that watch cannot be opened; then nothing is changed.
    void drain(process::Child& etcd, std::function<void()> drained);
    // Ends the stop, if there is one. Returns the exit as the core is to see it.
    ChildExit exited(ChildExit exit);
    void abandon();

  private:
    void terminate(Span grace, bool still_leads);
    // `addresses`: how many sockets listened at the client port before SIGTERM.
    void cut_streams_at(Instant due, std::size_t addresses);
    void kill();

    Loop& loop_;
    const AgentConfig& config_;
    Members& members_;
    Tasks tasks_;  // its own, so that no slow command delays a stop
    Timer drain_timer_;
    Timer kill_timer_;
    Timer settle_timer_;
    process::Child* draining_ = nullptr;
    process::Child* etcd_ = nullptr;  // null: no stop is under way
    std::uint64_t stops_ = 0;
    bool streams_were_cut_ = false;
};

}  // namespace quorate::agent
