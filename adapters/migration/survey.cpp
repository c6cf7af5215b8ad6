#include "adapters/migration/survey.hpp"

#include <cctype>
#include <map>
#include <system_error>

#include "adapters/disk/bbolt.hpp"
#include "adapters/migration/source.hpp"
#include "adapters/revisions/record.hpp"
#include "core/rules/backup/kube_keys.hpp"

namespace quorate::migration {
namespace {

constexpr std::size_t request_max = 1536 << 10;  // in bytes, unless --max-request-bytes is set

// Each API server renews a key here every ten seconds [kubernetes
// pkg/controlplane/reconcilers/lease.go UpdateLease].
constexpr std::string_view api_servers_path = "masterleases/";

std::string folded(std::string name) {
    name.erase(name.find_last_not_of(' ') + 1);
    for (char& c : name)
        c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    return name;
}

}  // namespace

Result<Survey> survey(const std::filesystem::path& copy) {
    const auto content = revisions::read_content(copy);
    if (!content) return std::unexpected(content.error());
    Survey found;
    found.content = *content;
    std::error_code error;
    found.size = std::filesystem::file_size(copy, error);
    std::set<std::string> too_large;
    auto walked = disk::walk_db(copy, [&](const disk::DbRecord& record) {
        if (record.bucket == "lease") {
            ++found.leases;
            if (revisions::granted_lease(record.value).time < short_lease) ++found.short_leases;
        }
        if (record.bucket != "key") return;
        const std::string_view key = revisions::user_key(record.value);
        if (!revisions::RecordKey(record.key).deletes && record.value.size() > request_max)
            too_large.emplace(key);
        else if (!too_large.empty())
            too_large.erase(std::string(key));
    });
    if (!walked) return std::unexpected(walked.error());
    found.too_large.assign(too_large.begin(), too_large.end());
    return found;
}

Result<Names> survey_names(const std::filesystem::path& copy) {
    std::map<std::string, std::set<std::string>> live;  // by their folded name
    KubeRoots roots;
    const auto walked = disk::walk_db(copy, [&](const disk::DbRecord& record) {
        if (record.bucket != "key") return;
        const std::string key(revisions::user_key(record.value));
        roots.note(key);
        if (revisions::RecordKey(record.key).deletes)
            live[folded(key)].erase(key);
        else
            live[folded(key)].insert(key);
    });
    if (!walked) return std::unexpected(walked.error());
    Names names;
    for (const auto& [name, keys] : live) {
        names.has_reserved |= keys.contains(unused_revision_key);
        if (keys.size() > 1) names.alike.emplace_back(keys.begin(), keys.end());
        if (keys.empty()) continue;
        names.is_of_k3s |= name.starts_with("/bootstrap/");
        if (const KubeKey key = roots.split(*keys.begin()); key.path.starts_with(api_servers_path))
            names.api_servers.emplace_back(key.path.substr(api_servers_path.size()));
    }
    return names;
}

}  // namespace quorate::migration
