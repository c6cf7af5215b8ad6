// `quorate adopt add`: a unit whose etcd has no data yet founds a cluster, or joins an adopted one.
// The unit gives the member its name, its URLs, its certificates and all other options.
#pragma once

#include "tools/cli/failure.hpp"
#include "tools/quorate/server/start.hpp"
#include "tools/quorate/systemd/etcd_unit.hpp"

namespace quorate::cli {

// `server`: where and how to found or join. It may be repeated after it was killed. After a refusal
// the unit is as before.
Result<void> add_member(const EtcdUnit& unit, const agent::OwnersAccess& access,
                        ServerArguments server, Span timeout);

// The same for a machine that is to run `kubeadm join --control-plane`. It gets its unit and its
// certificates from the cluster. `server.options.etcd` names the release.
Result<void> add_kubeadm_node(const EtcdUnit& unit, const agent::OwnersAccess& access,
                              ServerArguments server, Span timeout);

// Only systemd knows what a unit's variables and specifiers come to. So add_member() starts the
// unit once with `quorate adopt run --describe`, which calls this and ends.
inline constexpr const char* describe_option = "--describe";
Result<void> describe_start(const agent::OwnersEtcd& etcd);

}  // namespace quorate::cli
