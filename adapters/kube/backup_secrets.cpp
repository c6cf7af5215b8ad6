#include "adapters/kube/backup_secrets.hpp"

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/json/field.hpp"
#include "adapters/pki/signing_key.hpp"

namespace quorate::kube {
namespace {

std::map<std::string, std::string> decoded_data(const Json& secret) {
    std::map<std::string, std::string> all;
    const Json& data = field(secret, "/data");
    if (!data.is_object()) return all;
    for (const auto& [key, value] : data.items())
        // The keys become names of files.
        if (value.is_string() && key.find('/') == std::string::npos && !key.starts_with(".."))
            all[key] = from_base64(value.get<std::string>()).value_or("");
    return all;
}

}  // namespace

Result<void> ensure_backup_key(const Client& client, const Names& names,
                               const std::filesystem::path& file, MissingKey missing, Span deadline,
                               ObjectCache* cache) {
    const Resource resource{"v1", "secrets", names.space, names.statefulset + "-backup-key"};
    // A file that is damaged is replaced like a missing one.
    const pki::SigningKey own = pki::read_signing_key(file).value_or(pki::SigningKey());
    auto answer = read_through(cache, client, resource, deadline);
    if (answer && answer->status == 404) {
        if (own.pem.empty() && missing == MissingKey::leave) return {};
        const auto key =
            QUORATE_TRY(own.pem.empty() ? pki::new_signing_key() : Result<pki::SigningKey>(own));
        const Json secret =
            new_secret(resource, names, "Opaque", {{pki::signing_key_file, to_base64(key.pem)}});
        answer = client.create(resource, secret, deadline);
        if (answer && answer->status == 409) answer = client.get(resource, Read::quorum, deadline);
    }
    if ((!answer || !answer->ok()) && !own.pem.empty()) return {};
    if (!answer) return tl::unexpected(answer.error());
    if (!answer->ok()) return tl::unexpected(failure_of(*answer, resource));
    const auto shared = QUORATE_TRY(pki::parse_signing_key(
        decoded_data(answer->body)[pki::signing_key_file], to_text(resource)));
    return shared.pem == own.pem ? Result<void>() : replace_file(file, shared.pem);
}

Result<std::map<std::string, std::string>> read_secret(ObjectCache& cache, const Names& names,
                                                       const std::string& name, Span deadline) {
    const Resource resource{"v1", "secrets", names.space, name};
    const auto answer = QUORATE_TRY(cache.get(resource, deadline));
    if (answer.status == 404)
        return refused("does not exist; create it, or correct quorate.backup.credentials",
                       to_text(resource));
    if (!answer.ok()) return tl::unexpected(failure_of(answer, resource));
    return decoded_data(answer.body);
}

}  // namespace quorate::kube
