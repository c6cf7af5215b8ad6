// Access to the API server of the host cluster from a pod, with its service account. Commands that
// people run use their kubectl instead (tools/quorate/kubernetes).
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"

namespace quorate::kube {

struct Access {
    std::string server;  // https://HOST:PORT, without a trailing slash
    std::filesystem::path ca;
    // Either a token, which is read again for every call because the kubelet renews it hourly, or a
    // certificate.
    std::filesystem::path token;
    std::filesystem::path certificate;
    std::filesystem::path key;
    std::string space;  // the namespace of the pod
};

// From KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT and the files that every pod gets. Refused
// outside a pod.
Result<Access> in_cluster();

}  // namespace quorate::kube
