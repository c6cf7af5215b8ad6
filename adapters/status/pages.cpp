#include "adapters/status/pages.hpp"

#include "core/rules/readiness.hpp"

namespace quorate::agent {
namespace {

http::Page readiness(const State& state, const MemberStatus& own, Beside beside) {
    if (is_ready(state, own) && beside == Beside::down)
        return {503, "etcd is ready, but the control plane is not running\n"};
    if (is_ready(state, own)) return {200, "ready\n"};
    // The first server founds alone, as the first of ordered pods does. But no controller waits for
    // a server, and a load balancer would send clients to a member without a quorum.
    const bool is_pod = !state.facts.settings.home.empty();
    if (is_pod && passes_readiness_probe(state, own))
        return {200, "waiting for replicas to be created\n"};
    if (state.facts.etcd_running && own.serves) return {503, std::string(content_in_doubt_page)};
    return {503, "not ready\n"};
}

}  // namespace

http::Page probe_page(std::string_view path, const State& state, const MemberStatus& own,
                      Beside beside) {
    if (path == "/livez" || path == "/startupz") return {200, "ok\n"};
    if (path == "/readyz") return readiness(state, own, beside);
    return {404, "available paths: /livez /readyz /startupz /metrics /status\n"};
}

}  // namespace quorate::agent
