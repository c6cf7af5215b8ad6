#include "adapters/kube/backup_secrets.hpp"

#include <algorithm>

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/own_secret.hpp"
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

Resource backup_key_secret_of(const Names& names) {
    return {"v1", "secrets", names.space, names.statefulset + "-backup-key"};
}

std::string signing_key_in(const Json& secret) {
    return decoded_data(secret)[pki::signing_key_file];
}

Json data_of(const pki::SigningKey& key) { return {{pki::signing_key_file, to_base64(key.pem)}}; }

Result<void> ensure_backup_key(const Client& client, const Names& names,
                               const std::filesystem::path& file, MissingKey missing, Span deadline,
                               ObjectCache* cache) {
    const Resource resource = backup_key_secret_of(names);
    // A file that is damaged is replaced like a missing one.
    const pki::SigningKey own = pki::read_signing_key(file).value_or(pki::SigningKey());
    auto answer = read_through(cache, client, resource, deadline);
    if (answer && lacks_data(*answer)) {
        if (own.pem.empty() && missing == MissingKey::leave) return {};
        // A person has created it in the place of a lost one, whose key other volumes may have.
        if (own.pem.empty() && answer->ok() && !is_own_secret(answer->body, names))
            return unavailable(
                "has no key; an agent that has one fills it within a minute. For a new key, delete "
                "the Secret and run helm upgrade",
                to_text(resource));
        const auto key =
            QUORATE_TRY(own.pem.empty() ? pki::new_signing_key() : Result<pki::SigningKey>(own));
        answer = fill_secret(client, resource, names, *answer, {{"data", data_of(key)}}, deadline);
    }
    if ((!answer || !answer->ok()) && !own.pem.empty()) return {};
    if (!answer) return std::unexpected(answer.error());
    if (answer->status == 404) return std::unexpected(missing_secret(resource));
    if (!answer->ok()) return std::unexpected(failure_of(*answer, resource));
    const auto shared =
        QUORATE_TRY(pki::parse_signing_key(signing_key_in(answer->body), to_text(resource)));
    // The Secret is an old copy, or was filled from a volume that has missed a lock-out.
    if (std::ranges::count(own.replaced_keys, shared.public_key) > 0) {
        answer->body["data"] = data_of(own);
        std::ignore =
            client.replace(resource, answer->body, deadline);  // the next call tries again
        return {};
    }
    return shared.pem == own.pem ? Result<void>() : replace_file(file, shared.pem);
}

Result<std::map<std::string, std::string>> read_secret(ObjectCache& cache, const Names& names,
                                                       const std::string& name, Span deadline) {
    const Resource resource{"v1", "secrets", names.space, name};
    const auto answer = QUORATE_TRY(cache.get(resource, deadline));
    if (answer.status == 404)
        return refused("does not exist; create it, or correct quorate.backup.credentials",
                       to_text(resource));
    if (!answer.ok()) return std::unexpected(failure_of(answer, resource));
    return decoded_data(answer.body);
}

}  // namespace quorate::kube
