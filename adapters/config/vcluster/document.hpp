// Converts YAML, as Helm reads it, to JSON, with the line of each value. A key without a value
// counts as missing, as in vCluster and Helm. Size and depth are limited.
#pragma once

#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "adapters/base/result.hpp"

namespace quorate::vcluster {

// "controlPlane.statefulSet", "extraArgs[0]"; empty for the whole document.
using Path = std::string;
Path below(const Path& path, std::string_view key);
Path below(const Path& path, std::size_t item);

struct Document {
    nlohmann::json value = nlohmann::json::object();
    std::map<Path, int> lines;

    // Keys are separated by dots; none of the keys that Quorate asks for has a dot. nullptr: not
    // found.
    const nlohmann::json* find(std::string_view path) const;
};

Result<std::string> read_text(const std::filesystem::path& file);
Result<Document> parse_yaml(std::string_view text, std::string_view where);

// parse_yaml() gives the same value again.
std::string to_yaml(const nlohmann::json& value);

}  // namespace quorate::vcluster
