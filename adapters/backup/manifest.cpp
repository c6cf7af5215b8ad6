#include "adapters/backup/manifest.hpp"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "adapters/base/base64.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/reader.hpp"

namespace quorate::backup {
namespace {

using Json = nlohmann::json;

constexpr int format = 2;

// Of all other fields. Without it a changed digit would go unnoticed where nothing is signed.
constexpr const char* own_hash = "manifest_sha256";
constexpr const char* own_signature = "signature";

std::string dump_of(const Json& json, int indent = -1) {
    return json.dump(indent, ' ', false, Json::error_handler_t::replace);
}

std::string hash_of(Json json) {
    json.erase(own_hash);
    Sha256 hash;
    hash.add(dump_of(json));
    return hex_of(hash.finish());
}

// The first line keeps a signature of a manifest from passing for one of anything else.
std::string signed_part_of(Json json) {
    json.erase(own_hash);
    json.erase(own_signature);
    return "quorate manifest\n" + dump_of(json);
}

Json json_of(const std::vector<Fork>& ancestry) {
    Json all = Json::array();
    for (const auto& [parent, at, end] : ancestry)
        all.push_back({{"cluster", parent.lineage.value},
                       {"cluster_name", parent.name},
                       {"epoch", parent.epoch.value},
                       {"timeline", timeline_text(parent.timeline)},
                       {"signer", parent.signer},
                       {"revision", at.value},
                       {"end_revision", end.value}});
    return all;
}

std::vector<Fork> forks_in(const Json& all) {
    std::vector<Fork> ancestry;
    for (const Json& one : all) {
        Fork& fork = ancestry.emplace_back();
        one.at("cluster").get_to(fork.parent.lineage.value);
        one.at("cluster_name").get_to(fork.parent.name);
        one.at("epoch").get_to(fork.parent.epoch.value);
        const std::string timeline = one.at("timeline");
        std::from_chars(timeline.data(), timeline.data() + timeline.size(),
                        fork.parent.timeline.value, 16);
        one.at("signer").get_to(fork.parent.signer);
        one.at("revision").get_to(fork.at.value);
        one.at("end_revision").get_to(fork.end.value);
    }
    return ancestry;
}

Json json_of(const Manifest& manifest) {
    Json json = {{"format", format},
                 {"name", manifest.name},
                 {"taken_at_us", manifest.taken_at.us},
                 {"cluster", manifest.origin.lineage.value},
                 {"cluster_name", manifest.origin.name},
                 {"epoch", manifest.origin.epoch.value},
                 {"timeline", timeline_text(manifest.origin.etcd_cluster)},
                 {"parents", json_of(manifest.ancestry)},
                 {"member", manifest.origin.member},
                 {"etcd_version", manifest.origin.etcd_version},
                 {"etcd_cluster_id", manifest.origin.etcd_cluster.value},
                 {"revision", manifest.content.revision.value},
                 {"keys", manifest.content.keys},
                 {"records", manifest.content.records},
                 {"auth_revision", manifest.content.auth.revision},
                 {"auth_enabled", manifest.content.auth.enabled},
                 {"db_bytes", manifest.db_size},
                 {"bytes", manifest.size},
                 {"sha256", manifest.sha256},
                 {"encrypted", manifest.encrypted}};
    if (manifest.proof)
        json["proof"] = {{"hash", manifest.proof->hash},
                         {"compact_revision", manifest.proof->compacted.value}};
    if (manifest.behind != HistoryPosition{})
        json["behind"] = {{"epoch", manifest.behind.epoch.value},
                          {"revision", manifest.behind.revision.value}};
    if (!manifest.identity_sha256.empty()) json["identity_sha256"] = manifest.identity_sha256;
    if (!manifest.replaced_keys.empty()) json["replaced_keys"] = manifest.replaced_keys;
    if (!manifest.signer.empty()) {
        json["signer"] = manifest.signer;
        json[own_signature] = manifest.signature;
    }
    return json;
}

// Throws what the JSON library throws.
Manifest manifest_in(const Json& json) {
    Manifest manifest;
    json.at("name").get_to(manifest.name);
    json.at("taken_at_us").get_to(manifest.taken_at.us);
    json.at("cluster").get_to(manifest.origin.lineage.value);
    manifest.origin.name = json.value("cluster_name", "");
    json.at("epoch").get_to(manifest.origin.epoch.value);
    manifest.ancestry = forks_in(json.value("parents", Json::array()));
    json.at("member").get_to(manifest.origin.member);
    json.at("etcd_version").get_to(manifest.origin.etcd_version);
    manifest.origin.etcd_cluster.value = json.value("etcd_cluster_id", std::uint64_t{0});
    json.at("revision").get_to(manifest.content.revision.value);
    json.at("keys").get_to(manifest.content.keys);
    json.at("records").get_to(manifest.content.records);
    manifest.content.auth = {json.value("auth_revision", std::uint64_t{0}),
                             json.value("auth_enabled", false)};
    json.at("db_bytes").get_to(manifest.db_size);
    json.at("bytes").get_to(manifest.size);
    json.at("sha256").get_to(manifest.sha256);
    manifest.encrypted = json.value("encrypted", false);
    manifest.identity_sha256 = json.value("identity_sha256", "");
    if (json.contains("proof"))
        manifest.proof = Proof{json.at("proof").at("hash").get<std::uint32_t>(),
                               Revision{json.at("proof").at("compact_revision")}};
    if (json.contains("behind"))
        manifest.behind = {Epoch{json.at("behind").at("epoch").get<std::uint64_t>()},
                           Revision{json.at("behind").at("revision").get<std::int64_t>()}};
    return manifest;
}

// The rules compute with these numbers, so they must not be near an overflow.
bool is_plausible(const Manifest& manifest) {
    constexpr std::int64_t number_max = std::int64_t{1} << 60;
    const auto fits = [](auto number) { return number >= 0 && number < number_max; };
    return fits(manifest.taken_at.us) && fits(manifest.content.revision.value) &&
           std::max(manifest.db_size, manifest.content.keys) < std::uint64_t{number_max} &&
           !manifest.sha256.empty();
}

}  // namespace

std::string to_json(const Manifest& manifest) {
    Json json = json_of(manifest);
    json[own_hash] = hash_of(json);
    return dump_of(json, 2) + "\n";
}

Result<void> sign(Manifest& manifest, const pki::SigningKey& key) {
    if (key.pem.empty()) return {};
    manifest.signer = key.public_key;
    manifest.replaced_keys = key.replaced_keys;
    const auto signature = QUORATE_TRY(pki::sign(key, signed_part_of(json_of(manifest))));
    manifest.signature = to_base64(signature);
    return {};
}

Result<Manifest> parse_manifest(const std::string& text, const std::string& where) {
    const Json json = parse_json(text);
    if (!json.is_object()) return refused("is not a snapshot manifest", where);
    try {
        if (const int found = json.at("format").get<int>(); found > format)
            return refused("has format " + std::to_string(found) +
                               " of a backup, and this Quorate knows none after " +
                               std::to_string(format) + "; install the newer Quorate that wrote it",
                           where);
        if (json.at(own_hash) != hash_of(json)) return refused("is a damaged manifest", where);
        const std::string signer = json.value("signer", "");
        const std::string signature = json.value(own_signature, "");
        if (!signer.empty() &&
            !pki::is_signed_by(signer, signed_part_of(json), from_base64(signature).value_or("")))
            return refused("is a forged manifest: its signature does not match", where);
        Manifest manifest = manifest_in(json);
        if (!is_plausible(manifest)) return refused("is a damaged manifest", where);
        manifest.signer = signer;
        manifest.signature = signer.empty() ? "" : signature;
        if (!signer.empty())
            manifest.replaced_keys = json.value("replaced_keys", std::vector<std::string>());
        if (!std::ranges::all_of(manifest.replaced_keys, pki::is_public_signing_key))
            return refused("is a damaged manifest", where);
        return manifest;
    } catch (const Json::exception& error) {
        return refused(std::string("is a damaged manifest: ") + error.what(), where);
    }
}

std::string to_json(const std::vector<Fork>& ancestry) { return dump_of(json_of(ancestry)); }

std::vector<Fork> parse_ancestry(const std::string& text) {
    const Json json = parse_json(text);
    try {
        return json.is_array() ? forks_in(json) : std::vector<Fork>();
    } catch (const Json::exception&) {
        return {};
    }
}

std::string ancestry_record(const Lineage& lineage, Epoch epoch,
                            const std::vector<Fork>& ancestry) {
    return dump_of(
        {{"cluster", lineage.value}, {"epoch", epoch.value}, {"parents", json_of(ancestry)}});
}

std::vector<Fork> ancestry_in(const std::string& record, const Lineage& lineage, Epoch epoch) {
    Json json = parse_json(record);
    if (!json.is_object() || json["cluster"] != lineage.value || json["epoch"] != epoch.value)
        return {};
    return parse_ancestry(dump_of(json["parents"]));
}

}  // namespace quorate::backup
