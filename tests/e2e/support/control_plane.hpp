// A real API server with a controller-manager. Both are ended with the object.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/http/client.hpp"
#include "tests/e2e/support/cluster.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"

namespace quorate::e2e {

class ControlPlane {
  public:
    // The programs of the newest Kubernetes on this machine; empty: there is none.
    static std::filesystem::path programs();

    explicit ControlPlane(std::filesystem::path dir);

    // Starts the API server anew and returns when it is ready. `store`: its arguments.
    void start_api_server(const std::vector<std::string>& store);
    void start_api_server(const Cluster& cluster, std::vector<std::string> more = {});
    void kill_api_server() { server_.kill(); }
    enum class Election { off, on };
    // `names`: as for the flag --controllers of kube-controller-manager.
    void start_controllers(const std::string& names = "deployment,replicaset,serviceaccount",
                           Election election = Election::off);
    Process& controllers() { return controllers_; }

    http::Request request(const std::string& path) const;  // a GET by the administrator
    Ran kubectl(std::vector<std::string> words) const;
    // The test fails when it does not come to that number.
    void await_pods(std::size_t count) const;

  private:
    std::filesystem::path dir_;
    int port_ = free_port();
    Process server_;
    Process controllers_;
};

}  // namespace quorate::e2e
