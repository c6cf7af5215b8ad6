#include "tools/quorate/remote/forwarded_member.hpp"

#include <algorithm>
#include <utility>

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/pki/signing_key.hpp"
#include "tools/quorate/remote/owners_pods.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr std::uint16_t client_port = 2379;

bool is_ready(const Pod& pod) {
    const Json none = Json::array();
    const Json conditions =
        pod.object.is_object() ? pod.object.value("/status/conditions"_json_pointer, none) : none;
    return std::any_of(conditions.begin(), conditions.end(), [](const Json& condition) {
        return condition.value("type", "") == "Ready" && condition.value("status", "") == "True";
    });
}

Result<void> write_ca(const Cluster& cluster, const std::filesystem::path& to) {
    const std::string name = cluster.name() + "-etcd-certs";
    const auto secret = cluster.get({"secret", name});
    if (!secret) return std::unexpected(secret.error());
    const auto authority = kube::ca_in(*secret, "secret " + name);
    if (!authority) return std::unexpected(authority.error());
    if (auto written = replace_file(to / "ca.crt", authority->certificates); !written)
        return written;
    return replace_file(to / "ca.key", authority->key);
}

// The agents create it with the first backup; without it, a snapshot is not signed.
Result<void> write_signing_key(const Cluster& cluster, const std::filesystem::path& to) {
    const auto text = cluster.kubectl({"get", "secret", cluster.name() + "-backup-key",
                                       "--ignore-not-found", "--output", "json"});
    if (!text || text->empty()) return {};  // a user may have no right to it
    const auto key = from_base64(text_field(json_in(*text), "/data/backup-signing.key"));
    return key && !key->empty() ? replace_file(to / pki::signing_key_file, *key) : Result<void>();
}

// etcd itself knows neither the lineage nor the name of its cluster.
Result<void> name_origin(const Cluster& cluster, backup::Origin& origin) {
    const auto record = QUORATE_TRY(cluster.record());
    origin.name = cluster.space() + "/" + cluster.name();
    if (!record || record->cluster_id != origin.etcd_cluster) return {};
    origin.lineage = record->lineage;
    origin.epoch = record->epoch;
    return {};
}

struct Held {
    std::unique_ptr<Forward> way;
    std::optional<OwnersPods> owners_ways;
    std::shared_ptr<etcd::Client> client;  // ends before the ways
};

Result<ServingMember> reach_member(const Cluster& cluster, const Pod& pod,
                                   const std::filesystem::path& scratch, Held& held) {
    const std::filesystem::path keys = scratch / "authority";
    QUORATE_TRY(make_directory(keys));
    QUORATE_TRY(write_signing_key(cluster, keys));
    if (runs_owners_etcd(cluster)) {
        held.owners_ways.emplace(QUORATE_TRY(OwnersPods::of(cluster, "quorate", scratch)));
        ServingMember member = QUORATE_TRY(held.owners_ways->member(pod.ordinal));
        member.signing_key = keys / pki::signing_key_file;
        return member;
    }
    QUORATE_TRY(write_ca(cluster, keys));
    held.way = QUORATE_TRY(cluster.forward(pod, client_port));
    return backup::member_at("https://127.0.0.1:" + std::to_string(held.way->port()), {keys},
                             scratch / "client");
}

}  // namespace

Result<ServingMember> forwarded_member(const Cluster& cluster,
                                       const std::filesystem::path& scratch) {
    // The last one: replica 0 leads more often, since it starts first.
    const auto& pods = cluster.pods();
    const auto pod = std::find_if(pods.rbegin(), pods.rend(), is_ready);
    if (pod == pods.rend())
        return refused("no pod is ready; see " + cluster.command("status"), cluster.name());
    const auto held = std::make_shared<Held>();
    auto member = reach_member(cluster, *pod, scratch, *held);
    if (!member) return member;
    if (auto named = name_origin(cluster, member->origin); !named)
        return std::unexpected(named.error());
    held->client = std::move(member->client);
    member->client = std::shared_ptr<etcd::Client>(held, held->client.get());
    return member;
}

}  // namespace quorate::cli::kubectl
