// Checks whether a TCP port of a loopback address is free, and finds the process that uses it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorate::cli {

struct PortHolder {
    std::string name;            // "etcd (pid 4711)"
    bool is_connection = false;  // nothing listens: the kernel gave the port to a connection
};

// nullopt: the port is free.
std::optional<PortHolder> holder_of_port(std::uint16_t port, const std::string& host = "127.0.0.1");

// A port stays free between its check and the start of etcd, so two clusters could both pass the
// check. A claim excludes the second one. It is an abstract unix socket: like a port, it belongs to
// the network namespace and is released when the process ends.
class PortClaims {
  public:
    PortClaims() = default;
    PortClaims(const PortClaims&) = delete;
    PortClaims& operator=(const PortClaims&) = delete;
    ~PortClaims();

    // nullopt: the port is free, and claimed while this object exists.
    std::optional<PortHolder> claim(const std::string& host, std::uint16_t port);

  private:
    std::vector<int> sockets_;
};

}  // namespace quorate::cli
