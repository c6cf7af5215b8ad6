#include "adapters/object_store/registry_artifact.hpp"

#include <cstddef>
#include <ranges>
#include <utility>

#include "adapters/base/number.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"

namespace quorate::store {
namespace {

constexpr const char* artifact_type = "application/vnd.quorate.backup.v1";
constexpr const char* empty_type = "application/vnd.oci.empty.v1+json";
constexpr std::string_view digest_prefix = "sha256:";
constexpr std::size_t digest_digits = 64;
constexpr std::size_t name_hash_digits = 16;  // A tag may have 128 characters.
constexpr int first_layer_suffix = 10'000;    // With as many digits each, titles sort in order.

std::string hash_of_name(const std::string& name) {
    return digest_of(name).substr(digest_prefix.size(), name_hash_digits);
}

// The hash of the name, and the summary. nullopt: this is another tag.
std::optional<std::pair<std::string, ArtifactSummary>> parse_summary_tag(const std::string& tag) {
    std::vector<std::string_view> words;
    for (const auto word : std::views::split(tag, '.'))
        words.emplace_back(word);
    const bool has_digest = words.size() == 4 && words[3].size() == digest_digits;
    if ((words.size() != 3 && !has_digest) || words[0] != "summary" ||
        words[1].size() != name_hash_digits)
        return std::nullopt;
    const auto size = parse_number<std::uint64_t>(words[2]);
    if (!size) return std::nullopt;
    return std::pair(
        std::string(words[1]),
        ArtifactSummary{*size, has_digest ? std::string(digest_prefix).append(words[3]) : ""});
}

}  // namespace

std::string digest_of(std::string_view bytes) {
    Sha256 hash;
    hash.add(bytes);
    return std::string(digest_prefix) + hex_of(hash.finish());
}

std::string artifact_manifest(const std::string& name, const std::vector<Layer>& layers) {
    nlohmann::json listed = nlohmann::json::array();
    int suffix = first_layer_suffix;
    for (const Layer& layer : layers) {
        // The title gives objects with the same bytes different manifests, so that each can be
        // deleted by itself. Tools such as oras take it for the name of a file.
        const std::string title = layers.size() == 1 ? name : name + "." + std::to_string(suffix++);
        listed.push_back({{"mediaType", "application/octet-stream"},
                          {"digest", layer.digest},
                          {"size", layer.size},
                          {"annotations", {{"org.opencontainers.image.title", title}}}});
    }
    const nlohmann::json manifest = {{"schemaVersion", 2},
                                     {"mediaType", manifest_type},
                                     {"artifactType", artifact_type},
                                     {"config",
                                      {{"mediaType", empty_type},
                                       {"digest", digest_of(artifact_config)},
                                       {"size", artifact_config.size()}}},
                                     {"layers", listed}};
    return manifest.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::vector<Layer> layers_in(const std::string& manifest) {
    const nlohmann::json json = parse_json(manifest);
    const nlohmann::json& listed = field(json, "/layers");
    if (!listed.is_array()) return {};
    std::vector<Layer> layers;
    for (const nlohmann::json& layer : listed) {
        const nlohmann::json& size = field(layer, "/size");
        std::string digest = text_field(layer, "/digest");
        if (digest.empty() || !size.is_number_unsigned()) return {};
        layers.push_back({std::move(digest), size.get<std::uint64_t>()});
    }
    return layers;
}

ArtifactSummary summary_of(const std::vector<Layer>& layers) {
    ArtifactSummary summary{0, layers.size() == 1 ? layers.front().digest : ""};
    for (const Layer& layer : layers)
        summary.size += layer.size;
    return summary;
}

std::string summary_tag(const std::string& name, const ArtifactSummary& summary) {
    const std::string& digest = summary.only_digest;
    return "summary." + hash_of_name(name) + "." + std::to_string(summary.size) +
           (digest.empty() ? "" : "." + digest.substr(digest_prefix.size()));
}

std::map<std::string, std::optional<ArtifactSummary>> summaries_among(
    const std::vector<std::string>& tags) {
    std::map<std::string, std::optional<ArtifactSummary>> by_name;
    std::map<std::string, std::optional<ArtifactSummary>> by_hash;
    for (const std::string& tag : tags) {
        const auto summary = parse_summary_tag(tag);
        if (!summary)
            by_name.try_emplace(tag);
        else if (const auto [known, is_new] = by_hash.insert(*summary); !is_new)
            known->second.reset();
    }
    for (auto& [name, summary] : by_name)
        if (const auto found = by_hash.find(hash_of_name(name)); found != by_hash.end())
            summary = found->second;
    return by_name;
}

}  // namespace quorate::store
