#include "tools/quorate/restore/first_snapshot.hpp"

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/files.hpp"

namespace quorate::cli {

Result<std::string> take_first_snapshot(const backup::ServingMember& member,
                                        const std::filesystem::path& folder) {
    QUORATE_TRY(make_directory(folder));
    const std::string url = "file://" + folder.string();
    const auto store = QUORATE_TRY(store::open_store(url));
    const auto taken = backup::take_snapshot(*member.client, member.origin, *store, folder);
    if (!taken) return refused(text_of(taken.error()), "the snapshot");
    if (!taken->manifest.proof && taken->manifest.content.keys > 0)
        return unavailable("the member gave no hash to compare it with; try again", "the snapshot");
    return url;
}

}  // namespace quorate::cli
