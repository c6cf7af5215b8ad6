#include "adapters/places/pod/certificates.hpp"
#include <chrono>
#include <sstream>
#include <thread>
#include <utility>
#include "adapters/agent/certificates.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/kube/client_secret.hpp"
#include "adapters/kube/own_secret.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/pod_paths.hpp"

namespace quorate::pod {

namespace {

constexpr std::chrono::seconds ask_again{2};
constexpr Span secret_call_deadline = seconds(5);

// The kubelet puts svc.DOMAIN among the search domains of every pod that uses the cluster's DNS.
std::string cluster_domain() {
    std::istringstream words(read_file("/etc/resolv.conf").value_or(std::nullopt).value_or(""));
    for (std::string word; words >> word;) {
        if (word.ends_with('.')) word.pop_back();
        if (word.starts_with("svc.")) return word.substr(4);
    }
    return "cluster.local";
}

// All names that other programs may use for this pod, and those of the services, through which
// clients connect.
std::vector<std::string> certificate_names(const Pod& pod) {
    std::vector<std::string> names{"localhost", "127.0.0.1", "::1"};
    const std::string own = pod.name() + "." + pod.service;
    const std::string domain = cluster_domain();
    for (const std::string& host : {own, pod.names.statefulset, pod.service})
        for (const std::string& suffix :
             {std::string(), "." + pod.names.space, "." + pod.names.space + ".svc",
              "." + pod.names.space + ".svc." + domain})
            names.push_back(host + suffix);
    return names;
}

}  // namespace

agent::CertificatesSpec certificates_of(const Pod& pod,
                                        std::shared_ptr<const kube::Client> client) {
    agent::CertificatesSpec certificates =
        agent::certificates_of(kube::pod_pki_dir, certificate_names(pod), pod.self);
    certificates.period = minutes(1);
    const auto cache = std::make_shared<kube::ObjectCache>(client);
    certificates.renew = [client = std::move(client), cache, names = pod.names,
                          dir = certificates.dir,
                          renew = std::move(certificates.renew)]() -> Result<void> {
        const auto kept = kube::ensure_ca(*client, names, dir, secret_call_deadline, cache.get());
        QUORATE_TRY(renew());
        // Without the API server, the files on the volume stay in use.
        if (!kept && kept.error().kind == FailureKind::refused)
            return std::unexpected(kept.error());
        if (kept == kube::CaPlace::only_on_volumes)
            return std::unexpected(kube::missing_secret(kube::ca_secret_of(names)));
        return {};
    };
    return certificates;
}

Result<void> await_certificates(const kube::Client& client, const Pod& pod,
                                const agent::CertificatesSpec& wanted,
                                const std::function<bool()>& in_vain, const Warn& warn) {
    for (std::string last_printed;;) {
        auto ca = kube::ensure_ca(client, pod.names, wanted.dir);
        if (ca) return wanted.renew();
        if (ca.error().kind == FailureKind::refused || in_vain())
            return std::unexpected(ca.error());
        // Without a CA nothing can be started, so nothing is lost by waiting.
        const std::string line = text_of(ca.error());
        if (std::exchange(last_printed, line) != line) warn(line + "; retrying");
        std::this_thread::sleep_for(ask_again);  // no event says that the API server is back
    }
}

void keep_client_secrets(std::shared_ptr<const kube::Client> client, const kube::Names& names,
                         const std::filesystem::path& config_map,
                         agent::CertificatesSpec& certificates) {
    const auto cache = std::make_shared<kube::ObjectCache>(client);
    certificates.renew = [client = std::move(client), cache, names, config_map,
                          dir = certificates.dir,
                          renew = std::move(certificates.renew)]() -> Result<void> {
        Result<void> result = renew();
        const auto ca = pki::read_ca(dir);
        if (!result || !ca || !*ca) return result;
        for (const bool uses_gateway : {false, true}) {
            const auto list =
                read_file(config_map / (uses_gateway ? "gateway-clients" : "clients"));
            std::istringstream clients(list.value_or(std::nullopt).value_or(""));
            for (std::string name; clients >> name;) {
                const auto kept = kube::ensure_client_secret(
                    *client, names, name, **ca, clock::wall(), secret_call_deadline,
                    uses_gateway ? std::nullopt : std::optional(name), cache.get());
                // Without the API server, the next check tries again.
                if (!kept && kept.error().kind != FailureKind::refused) return result;
                if (!kept) result = kept;
            }
        }
        return result;
    };
}

Result<void> take_ca(const std::filesystem::path& dir) {
    const Pod pod = QUORATE_TRY(this_pod());
    const auto client = QUORATE_TRY(api_client());
    return kube::take_ca(*client, pod.names, dir);
}

}  // namespace quorate::pod
