// A real kube-apiserver on a free port of 127.0.0.1, with an etcd of its own: the release that
// tools/kube-versions built in QUORATE_KUBE_DIR. Both end with the object, and the directory is
// removed.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "adapters/kube/client.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::kube::test {

// The reason why tests that need an API server are skipped.
inline constexpr const char* no_api_server =
    "no kube-apiserver: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to what "
    "tools/kube-versions --dir says";

// The limit of one request. Only a hang reaches it.
inline constexpr Span patience = seconds(30);

class ApiServer : public quorate::test::Process {
  public:
    // The path of kube-apiserver; empty: it is not on this machine.
    static std::filesystem::path program();

    // Returns when it is ready; throws if that fails. `etcd_flags`: to use another etcd.
    explicit ApiServer(std::vector<std::string> etcd_flags = {});
    ~ApiServer() { kill(); }  // before its etcd

    // Access as an administrator, or as another user without any rights.
    Access access(const std::string& user = "admin") const;
    std::shared_ptr<const Client> client(const std::string& user = "admin") const;

    void start();  // again, on the same port and data

  private:
    quorate::test::TempDir dir_;
    etcd::test::Cluster etcd_;
    std::vector<std::string> etcd_flags_;
    std::string server_;
};

// One for the whole program, because it takes seconds to start. Tests use names of their own.
ApiServer& shared_server();
// A name that no other test of this program has.
std::string fresh_name();

}  // namespace quorate::kube::test
