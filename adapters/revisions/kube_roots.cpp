#include "adapters/revisions/kube_roots.hpp"

#include <set>

#include "adapters/clock/clock.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {

Result<KubeRoots> read_kube_roots(const std::filesystem::path& db) {
    KubeRoots roots;
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "key") roots.note(user_key(record.value));
    }));
    return roots;
}

KubeRoots look_up_kube_roots(etcd::Client& member, const std::vector<std::string_view>& keys,
                             Span during, KubeRoots known) {
    const Instant end = clock::since_boot() + during;
    // Level by level, so that deep keys of other programs do not use up the time.
    for (std::size_t depth = 0; depth < KubeRoots::depth_max; ++depth) {
        std::set<std::string> markers;
        for (const std::string_view key : keys)
            if (const auto all = KubeRoots::markers_for(key);
                depth < all.size() && !known.has_found_root_of(key))
                markers.insert(all[depth]);
        for (const std::string& marker : markers) {
            const Instant now = clock::since_boot();
            if (now >= end) return known;
            const auto answer = member.get(marker, end - now);
            const auto* value = std::get_if<std::optional<std::string>>(&answer);
            if (value != nullptr && value->has_value()) known.note(marker);
        }
    }
    return known;
}

}  // namespace quorate::revisions
