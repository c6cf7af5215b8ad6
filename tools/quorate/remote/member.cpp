#include "tools/quorate/remote/member.hpp"

#include <algorithm>
#include <optional>

#include "adapters/machine/record.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/status/merge.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {

namespace fs = std::filesystem;

namespace {

constexpr Span stall_max = seconds(10);

// A busy disk makes the only member unready for a moment, which is no reason to refuse a command.
Result<ClusterStatus> status_after_stall(Remote& target) {
    Result<ClusterStatus> status;
    Polling(target, stall_max).until([&] {
        status = target.status();
        return !status || std::ranges::any_of(status->members, agent::serves_quorate) ||
               std::ranges::none_of(status->members, agent::disk_stalls);
    });
    return status;
}

}  // namespace

BackupOwner former_owner(const machine::Layout& layout) {
    const auto record = machine::read_record(layout.record());
    if (!record || !*record) return {};
    return {(*record)->lineage, (*record)->epoch, (*record)->cluster_id, cluster_name(layout),
            pki::public_signing_key(layout.pki() / pki::signing_key_file).value_or("")};
}

Result<ServingMember> ready_member(Remote& target, MemberChoice choice, const fs::path& keys,
                                   const std::optional<std::string>& cluster,
                                   const std::optional<agent::EtcdKeys>& adopted) {
    const ClusterStatus status = QUORATE_TRY(status_after_stall(target));
    const auto answers = [](const MemberReport& member) { return member.agent.has_value(); };
    if (status.desired != 0U && std::ranges::none_of(status.members, answers))
        return unavailable("no agent answers, so it is not known which member serves; see " +
                               target.command("status"),
                           target.name());
    const MemberReport* found = nullptr;
    const auto is_preferred = [&](const MemberReport& member) {
        return choice == MemberChoice::leader ? member.leader
                                              : !target.data_of(member.ordinal).empty();
    };
    for (const MemberReport& member : status.members)
        if (serves_quorate(member) &&
            (found == nullptr || (is_preferred(member) && !is_preferred(*found))))
            found = &member;
    if (found == nullptr || !status.lineage || !status.epoch)
        return refused("no member is serving; see " + target.command("status"), target.name());
    const std::string& url = found->client_url;
    std::optional<etcd::Tls> tls;
    if (url.starts_with("https://"))
        tls = etcd::Tls{keys / "ca.crt", keys / "client.crt", keys / "client.key"};
    if (adopted) tls = adopted->client;
    auto client = etcd::Client::create({url, "", "", adopted ? adopted->login : std::nullopt}, tls);
    if (!client) return std::unexpected(client.error());
    const ClusterId timeline = (*client)->status(stall_max).cluster_id;
    return ServingMember{{*status.lineage, *status.epoch, found->name, found->etcd_version,
                          timeline, cluster.value_or(status.home)},
                         std::move(*client),
                         {},
                         keys / pki::signing_key_file,
                         etcd::ClientPort{url, tls},
                         target.data_of(found->ordinal)};
}

}  // namespace quorate::cli
