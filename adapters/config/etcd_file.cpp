#include "adapters/config/etcd_file.hpp"

#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <map>
#include <string_view>
#include <utility>

#include "adapters/base/number.hpp"
#include "adapters/base/typed_text.hpp"
#include "adapters/base/units.hpp"

namespace quorate::agent {
namespace {

// A YAML::Node that is assigned to changes the document, so entries are only added and erased.
using FileEntries = std::map<std::string, YAML::Node>;

constexpr const char* quoted_tag = "!";
constexpr const char* plain_tag = "?";
constexpr const char* client_section = "client-transport-security";
constexpr const char* peer_section = "peer-transport-security";

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
    return std::ranges::contains(words, word);
}

// Outside of the two sections for TLS, etcd ignores these (etcd's embed/config.go securityConfig).
bool belongs_into_section(std::string_view name) {
    if (name.starts_with("peer-")) name.remove_prefix(std::string_view("peer-").size());
    return is_among(name, {"cert-file", "key-file", "client-cert-file", "client-key-file",
                           "client-cert-auth", "trusted-ca-file", "auto-tls"});
}

void put_entry(FileEntries& entries, const std::string& name, const YAML::Node& value) {
    entries.erase(name);
    entries.emplace(name, value);
}

// Go matches a key in any case. A later entry prevails, also one that "<<" merges in; in a list of
// merged maps, the first prevails (go-yaml decode.go merge).
void add_entries(const YAML::Node& map, FileEntries& entries) {
    if (map.IsSequence())
        for (std::size_t i = map.size(); i-- > 0;)
            add_entries(map[i], entries);
    if (!map.IsMap()) return;
    for (const auto& entry : map)
        if (entry.first.Scalar() == "<<")
            add_entries(entry.second, entries);
        else
            put_entry(entries, lower_case(entry.first.Scalar()), entry.second);
}

FileEntries entries_in(const YAML::Node& map) {
    FileEntries entries;
    add_entries(map, entries);
    return entries;
}

// A number or a boolean that stands for a string is also read by its value: "name: no" is "false".
std::string text_of_scalar(const YAML::Node& node) {
    if (!node.IsScalar()) return {};
    const std::string& text = node.Scalar();
    if (node.Tag() != plain_tag) return text;
    if (is_among(text, {"y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "True", "TRUE"}))
        return "true";
    if (is_among(text, {"n", "N", "no", "No", "NO", "off", "Off", "OFF", "False", "FALSE"}))
        return "false";
    if (const auto whole = parse_go_integer(text)) return std::to_string(*whole);
    const auto real = parse_number<double>(text);
    if (real && std::abs(*real) < 0x1p63 && std::trunc(*real) == *real)
        return std::to_string(static_cast<std::int64_t>(*real));
    return text;
}

std::string flag_value_of(const YAML::Node& node) {
    if (!node.IsSequence()) return text_of_scalar(node);
    std::string list;
    for (const YAML::Node& item : node)
        list += (list.empty() ? "" : ",") + text_of_scalar(item);
    return list;
}

YAML::Node quoted_scalar(const std::string& text) {
    YAML::Node node(text);
    node.SetTag(quoted_tag);
    return node;
}

// The fields of embed.Config that are a bool, from 3.4 to 3.7. A flag may spell true as 1.
bool is_switch_of_etcd(std::string_view name) {
    if (name.starts_with("experimental-")) name.remove_prefix(name.find('-') + 1);
    return (name.contains("enable") && name != "enable-v2v3") || name.starts_with("socket-reuse") ||
           is_among(name,
                    {"initial-election-tick-advance", "strict-reconfig-check", "pre-vote", "debug",
                     "initial-corrupt-check", "memory-mlock", "txn-mode-write-with-shared-buffer",
                     "stop-grpc-service-on-defrag", "peer-skip-client-san-verification"});
}

// The file has a list where the flag has commas, and nanoseconds where the flag has a duration.
YAML::Node file_value_of(const std::string& name, const std::string& value) {
    if (is_among(name, {"log-outputs", "cipher-suites"})) {
        YAML::Node list(YAML::NodeType::Sequence);
        for (const std::string& item : words_between(value, ','))
            list.push_back(quoted_scalar(item));
        return list;
    }
    if (is_switch_of_etcd(name)) return YAML::Node(is_word_for_true(value));
    if (is_among(name, {"name", "data-dir", "initial-cluster-token", "auto-compaction-retention"}))
        return quoted_scalar(value);
    if (const auto whole = parse_go_integer(value)) return YAML::Node(*whole);
    const bool is_duration =
        is_among(name.substr(name.rfind('-') + 1), {"interval", "time", "timeout", "duration"});
    if (const auto span = parse_span(value); is_duration && span && span->us < INT64_MAX / 1000)
        return YAML::Node(span->us * 1000);
    return quoted_scalar(value);
}

struct PlaceInFile {
    std::string section;  // empty: at the top
    std::string key;
};

PlaceInFile place_of_flag(const std::string& name) {
    if (name.starts_with("socket-reuse-"))
        return {"socket-options", name.substr(name.find('-') + 1)};
    if (belongs_into_section(name))
        return name.starts_with("peer-")
                   ? PlaceInFile{peer_section, name.substr(name.find('-') + 1)}
                   : PlaceInFile{client_section, name};
    if (name == "experimental-snapshot-catchup-entries")
        return {"", "experimental-snapshot-catch-up-entries"};
    return {"", name};
}

YAML::Node map_of(const FileEntries& entries) {
    YAML::Node map(YAML::NodeType::Map);
    for (const auto& [name, value] : entries)
        map[name] = value;
    return map;
}

// The library would drop the quotes of "1", and etcd would then get a number.
void emit_with_quotes(const YAML::Node& node, YAML::Emitter& out) {
    if (node.IsMap()) {
        out << YAML::BeginMap;
        for (const auto& [name, value] : entries_in(node))
            emit_with_quotes(value, out << YAML::Key << name << YAML::Value);
        out << YAML::EndMap;
    } else if (node.IsSequence()) {
        out << YAML::BeginSeq;
        for (const YAML::Node& item : node)
            emit_with_quotes(item, out);
        out << YAML::EndSeq;
    } else if (node.Tag() == quoted_tag) {
        out << YAML::DoubleQuoted << node.Scalar();
    } else {
        out << node;
    }
}

}  // namespace

std::optional<std::int64_t> parse_go_integer(std::string text) {
    const bool is_negative = text.starts_with('-');
    if (is_negative || text.starts_with('+')) text.erase(0, 1);
    if (text.starts_with('_') || text.find_first_of("+-") != text.npos) return std::nullopt;
    std::erase(text, '_');
    int base = text.starts_with('0') ? 8 : 10;
    for (const auto& [prefix, its_base] : {std::pair("0x", 16), {"0o", 8}, {"0b", 2}})
        if (lower_case(text).starts_with(prefix)) {
            base = its_base;
            text.erase(0, 2);
            break;
        }
    const auto number = parse_number<std::int64_t>(text, base);
    return number && is_negative ? -*number : number;
}

bool is_word_for_true(const std::string& text) {
    return is_among(lower_case(text), {"1", "t", "true", "y", "yes", "on"});
}

EtcdOptions options_of_etcd_file(const YAML::Node& file) {
    EtcdOptions options;
    const auto add = [&](const std::string& name, const YAML::Node& node) {
        if (const std::string value = flag_value_of(node); !value.empty()) options[name] = value;
    };
    for (const auto& [name, value] : entries_in(file))
        if (name == client_section || name == peer_section)
            for (const auto& [inner_name, inner_value] : entries_in(value))
                add((name == peer_section ? "peer-" : "") + inner_name, inner_value);
        else if (!belongs_into_section(name))
            add(name, value);
    return options;
}

std::string changed_etcd_file(const YAML::Node& file, const EtcdOptions& changes) {
    FileEntries entries = entries_in(file);
    std::erase_if(entries, [](const auto& entry) { return entry.first.starts_with("discovery"); });
    for (const auto& [name, value] : changes) {
        const auto [section, key] = place_of_flag(name);
        if (section.empty()) {
            put_entry(entries, key, file_value_of(name, value));
            continue;
        }
        FileEntries inner =
            entries.contains(section) ? entries_in(entries.at(section)) : FileEntries();
        put_entry(inner, key, file_value_of(name, value));
        put_entry(entries, section, map_of(inner));
    }
    YAML::Emitter out;
    emit_with_quotes(map_of(entries), out);
    return std::string(out.c_str()) + "\n";
}

}  // namespace quorate::agent
