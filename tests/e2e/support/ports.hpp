// A range of loopback ports for one cluster. Other tests on this machine cannot use it while
// the object exists.
#pragma once

#include <cstdint>
#include <optional>

#include "adapters/machine/file_lock.hpp"
#include "adapters/server/peers/network.hpp"

namespace quorate::e2e {

class Ports {
  public:
    Ports();
    std::uint16_t base() const { return base_; }

  private:
    std::uint16_t base_ = 0;
    std::optional<machine::FileLock> lock_;
};

}  // namespace quorate::e2e
