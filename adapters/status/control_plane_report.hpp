// What people see of the control plane beside etcd.
#pragma once

#include <cstdint>
#include <string>

namespace quorate::agent {

struct ControlPlaneReport {
    bool running = false;  // false while it is being stopped
    std::int32_t pid = 0;  // 0: there is no process
    // Exits by itself and failed starts, since the agent started.
    std::uint32_t exits = 0;
    std::string last_exit = {};  // the last of them as text: "ended by itself, signal 9"

    bool operator==(const ControlPlaneReport&) const = default;
};

}  // namespace quorate::agent
