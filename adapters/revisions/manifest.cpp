#include "adapters/revisions/manifest.hpp"

#include <nlohmann/json.hpp>

#include "adapters/base/sha256.hpp"

namespace quorate::revisions {
namespace {

using Json = nlohmann::json;

constexpr int format = 2;
constexpr int format_without_hash = 1;

// Of all other fields. Without it a changed digit would go unnoticed.
constexpr const char* own_hash = "manifest_sha256";
std::string hash_of(Json json) {
    json.erase(own_hash);
    Sha256 hash;
    hash.add(json.dump());
    return hex_of(hash.finish());
}

}  // namespace

std::string to_json(const Manifest& manifest) {
    Json json = {{"format", format},
                 {"name", manifest.name},
                 {"taken_at_us", manifest.taken_at.us},
                 {"cluster", manifest.origin.lineage.value},
                 {"epoch", manifest.origin.epoch.value},
                 {"member", manifest.origin.member},
                 {"etcd_version", manifest.origin.etcd_version},
                 {"etcd_cluster_id", manifest.origin.etcd_cluster.value},
                 {"revision", manifest.content.revision.value},
                 {"keys", manifest.content.keys},
                 {"records", manifest.content.records},
                 {"db_bytes", manifest.db_size},
                 {"bytes", manifest.size},
                 {"sha256", manifest.sha256},
                 {"encrypted", manifest.encrypted}};
    if (manifest.proof)
        json["proof"] = {{"hash", manifest.proof->hash},
                         {"compact_revision", manifest.proof->compacted.value}};
    json[own_hash] = hash_of(json);
    return json.dump(2) + "\n";
}

Result<Manifest> parse_manifest(const std::string& text, const std::string& where) {
    const Json json = Json::parse(text, nullptr, false);
    if (!json.is_object()) return refused("is not a snapshot manifest", where);
    try {
        const int written = json.at("format").get<int>();
        if (written != format && written != format_without_hash)
            return refused("was written by a newer release of quorate", where);
        if (written == format && json.at(own_hash) != hash_of(json))
            return refused("is a damaged manifest", where);
        Manifest manifest;
        json.at("name").get_to(manifest.name);
        json.at("taken_at_us").get_to(manifest.taken_at.us);
        json.at("cluster").get_to(manifest.origin.lineage.value);
        json.at("epoch").get_to(manifest.origin.epoch.value);
        json.at("member").get_to(manifest.origin.member);
        json.at("etcd_version").get_to(manifest.origin.etcd_version);
        manifest.origin.etcd_cluster.value = json.value("etcd_cluster_id", std::uint64_t{0});
        json.at("revision").get_to(manifest.content.revision.value);
        json.at("keys").get_to(manifest.content.keys);
        json.at("records").get_to(manifest.content.records);
        json.at("db_bytes").get_to(manifest.db_size);
        json.at("bytes").get_to(manifest.size);
        json.at("sha256").get_to(manifest.sha256);
        manifest.encrypted = json.value("encrypted", false);
        if (json.contains("proof"))
            manifest.proof = Proof{json.at("proof").at("hash").get<std::uint32_t>(),
                                   Revision{json.at("proof").at("compact_revision")}};
        return manifest;
    } catch (const Json::exception& error) {
        return refused(std::string("is a damaged manifest: ") + error.what(), where);
    }
}

}  // namespace quorate::revisions
