#include "adapters/config/backup_settings.hpp"

#include <cerrno>
#include <cstdio>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/json/reader.hpp"

namespace quorate::agent {

bool is_encrypted(const BackupSettings& settings) {
    return !settings.encrypt_to.empty() && settings.encrypt_to.front() != "none";
}

Result<BackupSettings> parse_backup_settings(std::string_view text, const std::string& where) {
    const nlohmann::json json = parse_json(text, small_file_max);
    if (!json.is_object()) return refused("is damaged: it is not a JSON object", where);
    try {
        BackupSettings settings{.enabled = json.at("enabled").get<bool>()};
        settings.store = json.value("store", "");
        settings.continuous = json.value("continuous", true);
        settings.schedule = json.value("schedule", "");
        settings.keep = json.value("keep", "");
        settings.drill = json.value("drill", "");
        settings.encrypt_to = json.value("encrypt_to", std::vector<std::string>());
        settings.environment = json.value("environment", Variables());
        settings.secret = json.value("secret", "");
        settings.pod = json.value("pod", "");
        if (settings.enabled && settings.store.empty())
            return refused("is damaged: it names no store", where);
        return settings;
    } catch (const nlohmann::json::exception& error) {
        return refused(std::string("is damaged: ") + error.what(), where);
    }
}

Result<std::optional<BackupSettings>> read_backup_settings(const std::filesystem::path& file) {
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return std::optional<BackupSettings>();
    auto settings = QUORATE_TRY(parse_backup_settings(*text, file));
    return std::optional(std::move(settings));
}

Result<void> write_backup_settings(const std::filesystem::path& file,
                                   const BackupSettings& settings) {
    const nlohmann::json json = {{"enabled", settings.enabled},
                                 {"store", settings.store},
                                 {"continuous", settings.continuous},
                                 {"schedule", settings.schedule},
                                 {"keep", settings.keep},
                                 {"drill", settings.drill},
                                 {"encrypt_to", settings.encrypt_to},
                                 {"environment", settings.environment}};
    QUORATE_TRY(make_directory(file.parent_path()));
    return replace_file(file,
                        json.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

Result<Variables> read_credentials(const std::filesystem::path& directory) {
    const auto names = QUORATE_TRY(names_in(directory));
    Variables found;
    for (const std::string& name : names) {
        if (name.ends_with(".tmp")) continue;  // replace_file is writing it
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

Result<Variables> store_variables(const BackupSettings& settings,
                                  const std::filesystem::path& directory) {
    const auto credentials = QUORATE_TRY(read_credentials(directory));
    Variables all = settings.environment;
    for (const auto& [name, value] : credentials) {
        const bool is_read_there = name.starts_with("AWS_") || name.starts_with("RCLONE_") ||
                                   name == "SSL_CERT_FILE" || name.find('.') != std::string::npos;
        if (is_read_there)
            all["QUORATE_STORE_SECRETS_DIR"] = directory;
        else
            all.try_emplace(name, value);
    }
    return all;
}

}  // namespace quorate::agent
