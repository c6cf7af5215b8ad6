// Looks at kubeadm's files for the server of a control-plane node, keeps the node's certificates
// valid, and says why no agent runs. core/server/standing.cpp decides what follows from the files.
#pragma once

#include <functional>
#include <string>

#include "adapters/machine/layout.hpp"
#include "core/rules/kubeadm_node.hpp"

namespace quorate::servers {

class KubeadmWatch {
  public:
    KubeadmWatch(machine::Layout layout, std::function<void(const std::string&)> print_line);

    KubeadmNode look();  // each second
    void restart_control_plane(Epoch epoch) const;

  private:
    void renew_certificates();
    void report_held_agent(const std::string& why) const;

    const machine::Layout layout_;
    const std::function<void(const std::string&)> print_line_;
    Instant renews_at_;
};

}  // namespace quorate::servers
