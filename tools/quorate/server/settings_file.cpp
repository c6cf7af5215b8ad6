#include "tools/quorate/server/settings_file.hpp"

#include <algorithm>
#include <set>

#include "adapters/base/files.hpp"
#include "adapters/base/spelling.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/config/yaml_reader.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {
namespace {

using CommandWords = std::vector<std::string>;

enum class FileValue { flag, text, list, path };

struct FileOption {
    std::string_view key;
    FileValue value;
};

// The options that describe a server. Those for one occasion, such as --from and --start-over, are
// left out: a file would repeat them on every machine that is rebuilt.
constexpr FileOption file_options[] = {
    {"cluster_init", FileValue::flag}, {"server", FileValue::list},
    {"token_file", FileValue::path},   {"name", FileValue::text},
    {"dir", FileValue::path},          {"bind", FileValue::text},
    {"advertise", FileValue::text},    {"tls_san", FileValue::list},
    {"port_base", FileValue::text},    {"etcd", FileValue::text},
    {"site", FileValue::text}};

constexpr std::size_t file_key_max = 64;

std::string option_for_key(std::string key) {
    std::ranges::replace(key, '_', '-');
    return "--" + key;
}

bool has_option(const CommandWords& words, const std::string& option) {
    return std::ranges::any_of(words, [&](const std::string& word) {
        return word == option || word.starts_with(option + "=");
    });
}

bool has_setting(const CommandWords& words, const std::string& key) {
    return std::ranges::any_of(words, [&](const std::string& word) {
        return word.starts_with(key + "=") || word.starts_with("--set=" + key + "=");
    });
}

// One for a scalar.
Result<CommandWords> items_of_key(const std::string& key, const YAML::Node& value) {
    if (value.IsScalar()) return CommandWords{value.Scalar()};
    const auto is_scalar = [](const YAML::Node& item) { return item.IsScalar(); };
    if (!value.IsSequence() || !std::all_of(value.begin(), value.end(), is_scalar))
        return refused("the value of " + key + " is neither a simple value nor a list of them", "");
    CommandWords items;
    for (const YAML::Node& item : value)
        items.push_back(item.Scalar());
    return items;
}

Result<CommandWords> words_of_option(const FileOption& option, const YAML::Node& value) {
    const std::string key(option.key);
    if (option.value == FileValue::flag) {
        bool is_on = false;
        if (!YAML::convert<bool>::decode(value, is_on))
            return refused(key + " is neither true nor false", "");
        return is_on ? CommandWords{option_for_key(key)} : CommandWords{};
    }
    if (option.value != FileValue::list && value.IsSequence())
        return refused(key + " takes one value, and no list", "");
    CommandWords words = QUORATE_TRY(items_of_key(key, value));
    for (std::string& word : words) {
        if (word.empty()) return refused(key + " is empty; give it a value, or remove it", "");
        if (option.value == FileValue::path && !word.starts_with('/'))
            return refused(key + " is not an absolute path", "");
        word = option_for_key(key) + "=" + word;
    }
    return words;
}

Result<void> check_is_setting(const std::string& key) {
    if (key.starts_with("backup_"))
        return refused(key + " is not read here; use quorate backup enable", "");
    if (key == "token") return refused("a token is a secret; name its file with token_file", "");
    std::vector<std::string> known;
    for (const agent::KeyText& setting : agent::keys_of({}))
        known.push_back(setting.key);
    if (std::ranges::count(known, key) > 0) return {};
    for (const FileOption& option : file_options)
        known.emplace_back(option.key);
    const std::string meant = near_word(key, known);
    return refused("unknown key \"" + key + "\"" +
                       (meant.empty() ? "" : "; you may mean " + meant) +
                       "; see docs/servers/run.md#a-file-of-settings",
                   "");
}

Result<CommandWords> words_of_setting(const std::string& key, const YAML::Node& value) {
    QUORATE_TRY(check_is_setting(key));
    const CommandWords items = QUORATE_TRY(items_of_key(key, value));
    std::string text;
    for (const std::string& item : items)
        text += (text.empty() ? "" : " ") + item;
    agent::Choices tried;
    QUORATE_TRY(agent::set(tried, key, text));
    return CommandWords{"--set=" + key + "=" + text};
}

// A key is checked also if the command line overrides it.
Result<CommandWords> words_of_entry(const std::string& key, const YAML::Node& value,
                                    const CommandWords& typed) {
    const auto* option = std::ranges::find(file_options, key, &FileOption::key);
    const bool is_option = option != std::end(file_options);
    const CommandWords words =
        QUORATE_TRY(is_option ? words_of_option(*option, value) : words_of_setting(key, value));
    const bool is_typed = is_option ? has_option(typed, option_for_key(key)) ||
                                          (key == "token_file" && has_option(typed, "--token"))
                                    : has_setting(typed, key);
    return is_typed ? CommandWords{} : words;
}

}  // namespace

Result<std::vector<std::string>> with_settings_file(std::vector<std::string> words,
                                                    const std::filesystem::path& file) {
    if (words.size() < 2 || words[0] != "server" || words[1] != "install") return words;
    const auto text = read_file(file, agent::yaml_bytes_max);
    if (!text) return bad_input("cannot be read: " + text.error().what, file);
    const auto document =
        QUORATE_TRY(as_input(agent::load_yaml(text->value_or(""), file.string())));
    if (document.IsNull()) return words;
    if (!document.IsMap()) return bad_input("is not a mapping of keys to values", file);

    CommandWords added;
    std::set<std::string> seen;
    for (const auto& entry : document) {
        const std::string where = agent::yaml_place(file.string(), entry.first.Mark());
        if (!entry.first.IsScalar()) return bad_input("a key is not a simple string", where);
        // The options, and the file of k3s, have hyphens.
        std::string key = entry.first.Scalar().substr(0, file_key_max);
        std::ranges::replace(key, '-', '_');
        if (!seen.insert(key).second)
            return bad_input("key " + key + " appears twice; keep one", where);
        const auto more = words_of_entry(key, entry.second, words);
        if (!more) return bad_input(more.error().what, where);
        added.insert(added.end(), more->begin(), more->end());
    }
    words.insert(words.begin() + 2, added.begin(), added.end());
    return words;
}

}  // namespace quorate::cli
