// The form of an object in a container registry: an artifact whose tag is the object's name, and
// whose layers, joined in order, are its bytes.
//
// A list of tags has no sizes. So the manifest has a second tag, its summary:
//
//     summary.HASH.SIZE.DIGEST
//
// HASH is the first 16 digits of the SHA-256 of the name. DIGEST is the SHA-256 of the only layer;
// with several layers, it and its dot are left out. An object is valid without a summary.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::store {

inline constexpr const char* manifest_type = "application/vnd.oci.image.manifest.v1+json";
inline constexpr std::string_view artifact_config = "{}";  // a blob that every manifest must name

struct Layer {
    std::string digest;
    std::uint64_t size = 0;
};

struct ArtifactSummary {
    std::uint64_t size = 0;   // of all layers
    std::string only_digest;  // empty: there is not exactly one layer
};

// "sha256:" and 64 digits.
std::string digest_of(std::string_view bytes);

// The same arguments always give the same text, and so the same digest.
std::string artifact_manifest(const std::string& name, const std::vector<Layer>& layers);

// Empty: this is no manifest, or one of its layers lacks a digest or a size.
std::vector<Layer> layers_in(const std::string& manifest);

ArtifactSummary summary_of(const std::vector<Layer>& layers);

std::string summary_tag(const std::string& name, const ArtifactSummary& summary);

// The names of the objects among a repository's tags. nullopt: the object has no summary, or
// several.
std::map<std::string, std::optional<ArtifactSummary>> summaries_among(
    const std::vector<std::string>& tags);

}  // namespace quorate::store
