// A port of a pod on this machine: runs `kubectl port-forward` as long as the object exists.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::cli::kubectl {

class Forward {
  public:
    // `command`: with a free port of this machine, as ":2379".
    static Result<std::unique_ptr<Forward>> start(std::vector<std::string> command, Span deadline);
    ~Forward();
    Forward(const Forward&) = delete;
    Forward& operator=(const Forward&) = delete;

    std::uint16_t port() const { return port_; }  // on 127.0.0.1

  private:
    Forward(pid_t pid, int out) : pid_(pid), out_(out) {}

    pid_t pid_;
    FileDescriptor out_;  // kubectl prints each connection, and ends when it cannot
    std::uint16_t port_ = 0;
};

}  // namespace quorate::cli::kubectl
