#include "adapters/migration/source_files.hpp"

#include <cstdlib>

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/system_ca.hpp"
#include "adapters/base/url.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"

namespace quorate::migration {
namespace {

struct SecretPart {
    const char* file;
    std::string SourceSecrets::*content;
    const char* chart_value;
};
constexpr SecretPart password_part{"password", &SourceSecrets::password, ""};
constexpr SecretPart tls_parts[] = {{"ca.crt", &SourceSecrets::ca, "caFile"},
                                    {"client.crt", &SourceSecrets::certificate, "certFile"},
                                    {"client.key", &SourceSecrets::key, "keyFile"}};
constexpr SecretPart secret_parts[] = {password_part, tls_parts[0], tls_parts[1], tls_parts[2]};

std::string password_in_environment(const std::string& place) {
    const char* value = place.starts_with("postgres") ? std::getenv("PGPASSWORD")
                        : place.starts_with("mysql")  ? std::getenv("MYSQL_PWD")
                                                      : nullptr;
    return value == nullptr ? "" : value;
}

bool has_tls(const SourceSecrets& secrets) {
    return !secrets.ca.empty() || !secrets.certificate.empty();
}

}  // namespace

Result<SourceSecrets> secrets_of(const MigrationSource& source) {
    if (has_password(source.place) || source.place.find("password=") != std::string::npos)
        return refused("contains a password, which the API server may log; use --password-file",
                       without_secrets(source.place));
    SourceSecrets secrets;
    secrets.password = source.password_file.empty()
                           ? password_in_environment(source.place)
                           : QUORATE_TRY(read_password(source.password_file));
    if (source.keys.empty()) return secrets;
    const std::filesystem::path keys = source.keys;
    for (const SecretPart& part : tls_parts)
        secrets.*part.content = QUORATE_TRY(read_file(keys / part.file)).value_or("");
    // As k3s names it.
    if (secrets.ca.empty())
        secrets.ca = QUORATE_TRY(read_file(keys / "server-ca.crt")).value_or("");
    if (!has_tls(secrets) || secrets.certificate.empty() != secrets.key.empty())
        return refused(
            "must have ca.crt, or client.crt with client.key, or all three; name another folder "
            "with --cert-dir",
            keys);
    return secrets;
}

std::string secrets_text(const SourceSecrets& secrets) {
    nlohmann::json json;
    for (const SecretPart& part : secret_parts)
        json[part.file] = to_base64(secrets.*part.content);
    return json_line(json) + "\n";
}

Result<SourceSecrets> parse_secrets(const std::string& text) {
    const nlohmann::json json = json_in(text);
    SourceSecrets secrets;
    for (const SecretPart& part : secret_parts) {
        const nlohmann::json& value = field(json, (std::string("/") + part.file).c_str());
        const auto content =
            value.is_string() ? from_base64(value.get<std::string>()) : std::nullopt;
        if (!content)
            return refused("have not arrived whole; repeat the command",
                           "the source's credentials");
        secrets.*part.content = *content;
    }
    return secrets;
}

Result<void> take_store_of_values(const std::filesystem::path& file, MigrationSource& source,
                                  SourceSecrets& secrets) {
    const nlohmann::json stores = json_in(QUORATE_TRY(read_file(file)).value_or("[]"));
    if (!stores.is_array() || stores.size() != 1)
        return refused(
            "is missing; give it, or set exactly one of etcd.external.endpoint and "
            "database.external.dataSource under controlPlane.backingStore",
            "SOURCE");
    const nlohmann::json& store = stores.front();
    source.place = text_field(store, "/address");
    if (has_tls(secrets)) return {};
    for (const SecretPart& part : tls_parts) {
        const std::string path = text_field(store, (std::string("/") + part.chart_value).c_str());
        if (path.empty()) continue;
        const auto content = QUORATE_TRY(read_file(path));
        if (!content)
            return refused(std::string("is the ") + part.chart_value +
                               " of the values, and is not in this pod; mount it with addVolumes "
                               "and addVolumeMounts, or give --cert-dir",
                           path);
        secrets.*part.content = *content;
    }
    return {};
}

Result<void> keep_secrets(const SourceSecrets& secrets, const std::filesystem::path& folder,
                          MigrationSource& source) {
    SourceSecrets kept = secrets;
    // The client of etcd has no default for it.
    if (kept.ca.empty() && source.place.starts_with("https://"))
        kept.ca = QUORATE_TRY(read_file(system_ca_file())).value_or("");
    QUORATE_TRY(remove_tree(folder));
    QUORATE_TRY(make_directory(folder));
    for (const SecretPart& part : secret_parts)
        if (!(kept.*part.content).empty())
            QUORATE_TRY(replace_file(folder / part.file, kept.*part.content));
    source.keys = has_tls(kept) ? folder : "";
    source.password_file = kept.password.empty() ? "" : folder / password_part.file;
    return {};
}

}  // namespace quorate::migration
