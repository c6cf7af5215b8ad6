#include "adapters/backup/default_retention.hpp"

#include <algorithm>

namespace quorate::backup {

Result<bool> default_retention_applies(store::ObjectStore& store, const Manifest& taken) {
    const std::string note = "quorate-retention-" + taken.origin.lineage.value;
    const Listed listed = QUORATE_TRY(list_snapshots(store));
    if (std::ranges::count(listed.objects, note, &store::Object::name) > 0) return true;
    const auto is_earlier = [&](const Manifest& one) {
        return one.origin.lineage == taken.origin.lineage && one.name != taken.name;
    };
    if (std::ranges::any_of(listed.snapshots, is_earlier)) return false;
    const auto upload = QUORATE_TRY(store.create(note));
    QUORATE_TRY(upload->write("This cluster's backup began here with the default retention.\n"));
    QUORATE_TRY(upload->finish());
    return true;
}

}  // namespace quorate::backup
