#include "tools/quorate/remote/growth.hpp"

#include <algorithm>
#include <map>

#include "adapters/backup/member.hpp"
#include "adapters/revisions/kube_roots.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/revisions/usage.hpp"

namespace quorate::cli {
namespace {

// etcd reads all of them into its memory at once.
constexpr std::int64_t revisions_sampled = 300;
constexpr Span sampling_time = milliseconds(700);
constexpr Span roots_lookup_time = milliseconds(700);
constexpr std::size_t prefixes_named = 3;

std::vector<etcd::Change> newest_changes(etcd::Client& client) {
    const Revision newest = client.status(seconds(2)).revision;
    const auto answer = client.storage({}, newest, seconds(2));
    const auto* storage = std::get_if<StorageStatus>(&answer);
    if (storage == nullptr) return {};
    const Revision from{std::max(storage->compacted.value + 1, newest.value - revisions_sampled)};
    auto changes = client.changes(from, sampling_time);
    auto* list = std::get_if<std::vector<etcd::Change>>(&changes);
    return list != nullptr ? std::move(*list) : std::vector<etcd::Change>();
}

// The keys that these changes create and do not delete again, with the sizes of their records.
std::map<std::string, std::uint64_t> created_by(const std::vector<etcd::Change>& changes) {
    std::map<std::string, std::uint64_t> sizes;
    for (const etcd::Change& change : changes)
        if (change.deletes)
            sizes.erase(change.key);
        else if (revisions::version_of(change.record) == 1 || sizes.contains(change.key))
            sizes[change.key] = change.record.size();
    return sizes;
}

// The sample does not show whether there are other control planes, so one with a prefix of its own
// is always named by that.
std::string grower_of(std::string_view key, const KubeRoots& roots) {
    const std::string_view root = roots.split(key).root;
    return root.empty() || root == default_kube_root ? revisions::row_name_of(key, "", {})
                                                     : std::string(root);
}

}  // namespace

std::string describe_growth(Remote& target, const ClusterStatus& status) {
    const auto has_forecast = [](const auto& one) { return one.agent && one.agent->forecast; };
    if (std::ranges::none_of(status.members, has_forecast)) return {};
    const auto member = target.member(MemberChoice::any);
    if (!member) return {};
    const auto created = created_by(newest_changes(*member->client));
    std::vector<std::string_view> keys;
    for (const auto& [key, size] : created)
        keys.push_back(key);
    const KubeRoots roots = revisions::look_up_kube_roots(*member->client, keys, roots_lookup_time);
    std::map<std::string, std::uint64_t> by_prefix;
    std::uint64_t total = 0;
    for (const auto& [key, size] : created) {
        by_prefix[grower_of(key, roots)] += size;
        total += size;
    }
    std::string text;
    for (std::size_t i = 0; i < prefixes_named && !by_prefix.empty(); ++i) {
        const auto most =
            std::ranges::max_element(by_prefix, {}, [](const auto& one) { return one.second; });
        // A key could otherwise print a line of its own, or steer the terminal.
        std::string name = most->first.substr(0, 60);
        std::ranges::replace_if(
            name, [](char c) { return c < ' ' || c > '~'; }, '?');
        text += (i == 0 ? "the newest keys are in " : ", ") + name + " (" +
                std::to_string(most->second * 100 / total) + "%)";
        by_prefix.erase(most);
    }
    return text.empty() ? text : text + "\n";
}

}  // namespace quorate::cli
