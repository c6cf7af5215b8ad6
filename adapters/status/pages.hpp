// The pages for a kubelet's probes.
//
//     /livez     the agent's loop runs. Anything else heals by itself or waits for a person,
//                and a restart would only cost the member its cache
//     /startupz  the same: forming may wait for other replicas, which may need time to start
//     /readyz    this member serves linearizable reads and its content is not in doubt (S15). Under
//                OrderedReady also a member that has done its part and waits for pods that the
//                controller creates only then. A configured control plane must run as well;
//                whether it answers, only its own probes can check
#pragma once

#include <string_view>

#include "adapters/http/server.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

// The body of /readyz when etcd serves, but clients must not read from it.
inline constexpr std::string_view content_in_doubt_page =
    "not ready: the member's content may differ from that of the others\n";

// The control plane, if one is configured.
enum class Beside { nothing, running, down };

// 404 for any other path.
http::Page probe_page(std::string_view path, const State& state, const MemberStatus& own,
                      Beside beside);

}  // namespace quorate::agent
