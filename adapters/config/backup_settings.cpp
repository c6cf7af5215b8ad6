#include "adapters/config/backup_settings.hpp"

#include <cerrno>
#include <cstdio>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"

template <>
struct quorate::JsonFields<quorate::agent::BackupSettings> {
    static void of(auto& field, auto& x) {
        field("enabled", x.enabled);
        field("store", x.store, may_be_missing);
        field("continuous", x.continuous, may_be_missing);
        field("schedule", x.schedule, may_be_missing);
        field("keep", x.keep, may_be_missing);
        field("drill", x.drill, may_be_missing);
        field("encrypt_to", x.encrypt_to, may_be_missing);
        field("environment", x.environment, may_be_missing);
        field("secret", x.secret, may_be_missing);
        field("pod", x.pod, may_be_missing);
        field("with_identity", x.with_identity, may_be_missing);
        field("kept_secrets", x.kept_secrets, may_be_missing);
        field("without_identity", x.without_identity, may_be_missing);
        field("keep_by_default", x.keep_by_default, may_be_missing);
        field("former_store", x.former_store, may_be_missing);
        field("former_keys", x.former_keys, may_be_missing);
    }
};

namespace quorate::agent {
namespace {

// The backup of an earlier release does not start with both `drill` and a key. So the schedule of
// an encrypted backup's drills is stored under a name that such a release skips.
constexpr const char* encrypted_drill = "encrypted_drill";

}  // namespace

bool is_encrypted(const BackupSettings& settings) {
    return !settings.encrypt_to.empty() && settings.encrypt_to.front() != "none";
}

bool is_same_store(std::string_view one, std::string_view other) {
    const auto plain = [](std::string_view store) {
        constexpr std::string_view scheme = "file://";
        if (store.starts_with(scheme)) store.remove_prefix(scheme.size());
        return std::filesystem::path(std::string(store) + "/").lexically_normal();
    };
    return !one.empty() && plain(one) == plain(other);
}

BackupSettings settings_for_store(const BackupSettings& own, const std::string& store) {
    if (store.empty() || store == own.store) return own;
    if (!is_encrypted(own)) return {.store = store};
    return {.store = store, .encrypt_to = own.encrypt_to, .with_identity = own.with_identity};
}

Result<BackupSettings> parse_backup_settings(std::string_view text, const std::string& where) {
    nlohmann::json json = parse_json(text, small_file_max);
    if (json.contains(encrypted_drill) && text_field(json, "/drill").empty())
        json["drill"] = nlohmann::json(json[encrypted_drill]);
    auto settings = QUORATE_TRY(decoded_strictly<BackupSettings>(json, where));
    if (settings.enabled && settings.store.empty())
        return refused("is damaged: it names no store", where);
    return settings;
}

Result<std::optional<BackupSettings>> read_backup_settings(const std::filesystem::path& file) {
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return std::optional<BackupSettings>();
    auto settings = QUORATE_TRY(parse_backup_settings(*text, file));
    return std::optional(std::move(settings));
}

std::string settings_text(const BackupSettings& settings) {
    nlohmann::json json = encoded(settings);
    json[encrypted_drill] = "";
    if (is_encrypted(settings)) json[encrypted_drill].swap(json["drill"]);
    return json_lines(json) + "\n";
}

Result<Variables> read_credentials(const std::filesystem::path& directory) {
    const auto names = QUORATE_TRY(names_in(directory));
    Variables found;
    for (const std::string& name : names) {
        if (name.ends_with(".tmp")) continue;  // replace_file is writing it
        if (std::error_code error; std::filesystem::is_directory(directory / name, error)) continue;
        const auto text = QUORATE_TRY(read_file(directory / name));
        if (text) found[name] = *text;
    }
    return found;
}

Result<void> write_credentials(const std::filesystem::path& directory, const Variables& wanted) {
    const auto before = QUORATE_TRY(read_credentials(directory));
    if (before == wanted) return {};
    QUORATE_TRY(make_directory(directory));
    for (const auto& [name, value] : wanted)
        if (const auto was = before.find(name); was == before.end() || was->second != value)
            QUORATE_TRY(replace_file(directory / name, value));
    for (const auto& [name, value] : before)
        if (!wanted.contains(name) && std::remove((directory / name).c_str()) != 0)
            return failed("delete", errno, directory / name);
    return {};
}

bool is_part_of_key(std::string_view name) {
    return name == "AWS_ACCESS_KEY_ID" || name == "AWS_SECRET_ACCESS_KEY" ||
           name == "AWS_SESSION_TOKEN";
}

bool is_cloud_variable(std::string_view name) {
    return name.starts_with("AZURE_") || name.starts_with("GOOGLE_");
}

bool is_store_variable(std::string_view name) {
    if (name.find('=') != name.npos) return false;  // the name would end there
    return name.starts_with("AWS_") || name.starts_with("RCLONE_") || name == "DOCKER_CONFIG" ||
           name == "SSL_CERT_FILE" || name == "QUORATE_STORE_SECRETS_DIR" ||
           name.ends_with("_PROXY") || name.ends_with("_proxy") || is_cloud_variable(name);
}

Result<Variables> store_variables(const BackupSettings& settings,
                                  const std::filesystem::path& directory) {
    const auto credentials = QUORATE_TRY(read_credentials(directory));
    Variables all = settings.environment;
    for (const auto& [name, value] : credentials) {
        const bool is_read_there = name.starts_with("AWS_") || name.starts_with("RCLONE_") ||
                                   is_cloud_variable(name) || name == "SSL_CERT_FILE" ||
                                   name.find('.') != std::string::npos;
        if (is_read_there)
            all["QUORATE_STORE_SECRETS_DIR"] = directory;
        else
            all.try_emplace(name, value);
    }
    // Any server can write the settings, and a variable such as LD_PRELOAD runs a program.
    std::erase_if(
        all, [](const auto& one) { return !is_store_variable(one.first) && one.first != "HOME"; });
    return all;
}

}  // namespace quorate::agent
