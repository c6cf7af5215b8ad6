#include "adapters/config/vcluster/document.hpp"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <unordered_set>
#include <utility>

#include "adapters/base/number.hpp"
#include "adapters/config/yaml_reader.hpp"

namespace quorate::vcluster {
namespace {

// Each value is listed under its path, so a long key would be repeated for all values below it.
constexpr std::size_t path_bytes_max = 1024;

struct Reading {
    std::string_view where;
    Document document;
};

bool is_one_of(const std::string& word, std::initializer_list<const char*> words) {
    return std::find(words.begin(), words.end(), word) != words.end();
}

template <class Number>
std::optional<Number> number_in(const std::string& text) {
    return parse_number<Number>(text.substr(text.starts_with("+") ? 1 : 0));
}

// A plain scalar by YAML 1.1, which Helm uses: yes and on are true, too.
nlohmann::json plain(const std::string& text) {
    if (is_one_of(text, {"", "~", "null", "Null", "NULL"})) return nullptr;
    if (is_one_of(text, {"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON"}))
        return true;
    if (is_one_of(text, {"false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF"}))
        return false;
    if (const auto whole = number_in<std::int64_t>(text)) return *whole;
    const bool worded = text.find_first_of("0123456789") == std::string::npos;  // inf, nan
    if (const auto real = number_in<double>(text); real && !worded) return *real;
    return text;
}

nlohmann::json scalar(const YAML::Node& node) {
    // yaml-cpp: "?" is a plain scalar, "!" a quoted one.
    return node.Tag() == "?" ? plain(node.Scalar()) : nlohmann::json(node.Scalar());
}

Result<nlohmann::json> value_of(Reading& reading, const YAML::Node& node, const Path& path);

Result<nlohmann::json> mapping(Reading& reading, const YAML::Node& node, const Path& path) {
    nlohmann::json value = nlohmann::json::object();
    std::unordered_set<std::string> seen;
    for (const auto& entry : node) {
        const std::string at = agent::yaml_place(reading.where, entry.first.Mark());
        if (!entry.first.IsScalar()) return refused("a key is not a simple string", at);
        const std::string& key = entry.first.Scalar();
        const Path entry_path = below(path, key);
        if (entry_path.size() > path_bytes_max) return refused("a key is too long", at);
        if (!seen.insert(key).second) return refused(entry_path + ": appears twice; keep one", at);
        reading.document.lines.insert_or_assign(entry_path, entry.first.Mark().line + 1);
        auto inner = value_of(reading, entry.second, entry_path);
        if (!inner) return inner;
        if (!inner->is_null()) value[key] = *std::move(inner);
    }
    return value;
}

Result<nlohmann::json> list(Reading& reading, const YAML::Node& node, const Path& path) {
    nlohmann::json value = nlohmann::json::array();
    for (const YAML::Node& item : node) {
        const Path item_path = below(path, value.size());
        reading.document.lines.insert_or_assign(item_path, item.Mark().line + 1);
        auto inner = value_of(reading, item, item_path);
        if (!inner) return inner;
        value.push_back(*std::move(inner));
    }
    return value;
}

Result<nlohmann::json> value_of(Reading& reading, const YAML::Node& node, const Path& path) {
    if (node.IsMap()) return mapping(reading, node, path);
    if (node.IsSequence()) return list(reading, node, path);
    if (node.IsScalar()) return scalar(node);
    return nlohmann::json(nullptr);
}

void emit(YAML::Emitter& out, const nlohmann::json& value) {
    if (value.is_object() && !value.empty()) {
        out << YAML::BeginMap;
        for (const auto& [key, inner] : value.items()) {
            out << YAML::Key << key << YAML::Value;
            emit(out, inner);
        }
        out << YAML::EndMap;
    } else if (value.is_array() && !value.empty()) {
        out << YAML::BeginSeq;
        for (const nlohmann::json& inner : value)
            emit(out, inner);
        out << YAML::EndSeq;
    } else if (value.is_string()) {
        const std::string text = value;
        if (!plain(text).is_string()) out << YAML::DoubleQuoted;
        out << text;
    } else {
        out << YAML::Flow << agent::load_yaml(value.dump(), "").value_or(YAML::Node());
    }
}

}  // namespace

std::string to_yaml(const nlohmann::json& value) {
    YAML::Emitter out;
    emit(out, value);
    return std::string(out.c_str()) + "\n";
}

Path below(const Path& path, std::string_view key) {
    return path.empty() ? Path(key) : path + "." + std::string(key);
}

Path below(const Path& path, std::size_t item) { return path + "[" + std::to_string(item) + "]"; }

const nlohmann::json* Document::find(std::string_view path) const {
    const nlohmann::json* found = &value;
    while (!path.empty()) {
        const std::string key(path.substr(0, path.find('.')));
        path.remove_prefix(std::min(key.size() + 1, path.size()));
        if (!found->is_object() || !found->contains(key)) return nullptr;
        found = &(*found)[key];
    }
    return found;
}

Result<std::string> read_text(const std::filesystem::path& file) {
    std::error_code error;
    if (std::filesystem::is_directory(file, error)) return refused("is a directory", file);
    std::ifstream stream(file, std::ios::binary);
    if (!stream) return refused("cannot be read; check the path", file);
    // One byte more than the limit, so that parse_yaml() refuses a larger file.
    std::string text(agent::yaml_bytes_max + 1, '\0');
    stream.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(stream.gcount()));
    if (stream.bad()) return refused("cannot be read completely", file);
    return text;
}

Result<Document> parse_yaml(std::string_view text, std::string_view where) {
    const auto root = QUORATE_TRY(agent::load_yaml(std::string(text), where));
    if (root.IsNull()) return Document{};
    if (!root.IsMap()) return refused("is not a mapping of keys to values", std::string(where));
    Reading reading{where, {}};
    auto value = value_of(reading, root, {});
    if (!value) return std::unexpected(value.error());
    reading.document.value = *std::move(value);
    return std::move(reading.document);
}

}  // namespace quorate::vcluster
