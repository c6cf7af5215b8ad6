// Looks at kubeadm's files for the server of a control-plane node, and carries out what
// core/rules/kubeadm_node.hpp decides.
#pragma once

#include <functional>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/machine/layout.hpp"
#include "core/consensus/protocol.hpp"

namespace quorate::servers {

class KubeadmWatch {
  public:
    KubeadmWatch(Loop& loop, machine::Layout layout, consensus::ServerName self,
                 std::function<void(const std::string&)> print_line);

    // Call it each second, and before the agent first starts. False: no agent may run.
    bool look();
    // `serving`: the voter that serves on this node; 0: none.
    void follow(const ClusterRecord& record, MemberId serving);

  private:
    void renew_certificates();
    void leave();
    void report_held_agent(const std::string& why) const;

    const machine::Layout layout_;
    const consensus::ServerName self_;
    const std::function<void(const std::string&)> print_line_;
    Epoch epoch_of_control_plane_;
    Instant renews_at_;
    bool is_asking_to_leave_ = false;
    Tasks tasks_;
};

}  // namespace quorate::servers
