#include "tools/quorate/remote/member.hpp"

#include <algorithm>
#include <optional>

#include "adapters/machine/record.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/status/merge.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/local.hpp"

namespace quorate::cli {

namespace fs = std::filesystem;

namespace {

constexpr Span stall_max = seconds(10);

// A busy disk makes the only member unready for a moment, which is no reason to refuse a command.
ClusterStatus after_a_stall(const machine::Layout& layout, ClusterStatus status) {
    const LocalRemote target(layout);
    for (Polling polling(target, stall_max);
         std::ranges::none_of(status.members, agent::serves_quorate) &&
         std::ranges::any_of(status.members, agent::disk_stalls) && polling.next();)
        status = cluster_status(layout);
    return status;
}

Result<ServingMember> ready_member(const machine::Layout& layout, const ClusterStatus& first_seen,
                                   bool leads) {
    const ClusterStatus status = after_a_stall(layout, first_seen);
    const MemberReport* found = nullptr;
    for (const MemberReport& member : status.members)
        if (serves_quorate(member) && (found == nullptr || (leads && member.leader)))
            found = &member;
    if (found == nullptr || !status.lineage || !status.epoch)
        return refused("no member is serving; see quorate status", layout.root());
    const std::string& url = found->client_url;
    const fs::path keys = is_pod(layout) ? fs::path(kube::pod_pki_dir) : layout.pki();
    std::optional<etcd::Tls> tls;
    if (url.starts_with("https://"))
        tls = etcd::Tls{keys / "ca.crt", keys / "client.crt", keys / "client.key"};
    auto client = etcd::Client::create({url, ""}, tls);
    if (!client) return tl::unexpected(client.error());
    const ClusterId timeline = (*client)->status(stall_max).cluster_id;
    return ServingMember{{*status.lineage, *status.epoch, found->name, found->etcd_version,
                          timeline, is_pod(layout) ? status.home : cluster_name(layout)},
                         std::move(*client),
                         {},
                         keys / pki::signing_key_file,
                         etcd::ClientPort{url, tls}};
}

}  // namespace

BackupOwner former_owner(const machine::Layout& layout) {
    const auto record = machine::read_record(layout.record());
    if (!record || !*record) return {};
    return {(*record)->lineage, (*record)->epoch, (*record)->cluster_id, cluster_name(layout),
            pki::public_signing_key(layout.pki() / pki::signing_key_file).value_or("")};
}

Result<ServingMember> serving_member(const machine::Layout& layout, const ClusterStatus& status) {
    return ready_member(layout, status, false);
}

Result<ServingMember> leading_member(const machine::Layout& layout, const ClusterStatus& status) {
    return ready_member(layout, status, true);
}

}  // namespace quorate::cli
