#include "adapters/seed/former_identity.hpp"

#include <algorithm>

#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/seed/consent.hpp"
#include "core/rules/backup/identity_choice.hpp"

namespace quorate::agent {

namespace {

struct IdentitySnapshot {
    backup::Manifest holder;
    backup::Manifest restored;  // the one that `source` means
};

Result<std::optional<IdentitySnapshot>> find_identity(store::ObjectStore& store,
                                                      const RestoreSource& source) {
    const backup::Listed listed = QUORATE_TRY(list_for(store, source));
    backup::Listed holding = listed;
    // The CA in an endorsed snapshot is the stolen one, or one that the thief has chosen.
    std::erase_if(holding.snapshots, [](const backup::Manifest& one) {
        return one.identity_sha256.empty() || one.endorsement;
    });
    if (holding.snapshots.empty()) return std::nullopt;
    const backup::Manifest restored = QUORATE_TRY(find_in_store(store, listed, source)).snapshot;
    const auto newest = newest_identity(backup::stored_backups(holding),
                                        backup::owner_of(restored.origin, restored.signer));
    if (!newest) return std::nullopt;
    return IdentitySnapshot{holding.snapshots[*newest], restored};
}

}  // namespace

Result<std::optional<revisions::Users>> fetch_users_of_identity(const RestoreSource& source,
                                                                const std::filesystem::path& work) {
    if (is_a_file(source)) return std::nullopt;
    const auto store = QUORATE_TRY(store::open_store(source.place));
    const auto found = QUORATE_TRY(find_identity(*store, source));
    if (!found || found->holder.name == found->restored.name ||
        (found->holder.origin.epoch == found->restored.origin.epoch &&
         found->holder.content.auth <= found->restored.content.auth))
        return std::nullopt;
    const Scratch newest(scratch_path(work, "users"));
    QUORATE_TRY(backup::fetch_snapshot(*store, found->holder, newest.path(), source.private_key));
    return QUORATE_TRY(revisions::read_users(newest.path()));
}

Result<std::optional<FormerIdentity>> fetch_identity(const RestoreSource& source) {
    if (is_a_file(source)) return std::nullopt;
    const auto store = QUORATE_TRY(store::open_store(source.place));
    const auto found = QUORATE_TRY(find_identity(*store, source));
    if (!found) return std::nullopt;
    const backup::Manifest& snapshot = found->holder;
    // In pods the CA is in place before the data is fetched and its losses are known.
    QUORATE_TRY(check_consent(loss_of_signature(snapshot.name, snapshot.signer),
                              source.accepted_losses, source.place));
    auto text = backup::fetch_identity_text(*store, snapshot, source.private_key);
    if (!text && text.error().kind == FailureKind::refused &&
        text.error().cause != FailureCause::needs_key)
        text.error().what +=
            "; to use the identity of an earlier snapshot, or else a new CA, "
            "restore from a copy of the store without this snapshot";
    if (!text) return std::unexpected(text.error());
    return FormerIdentity{QUORATE_TRY(pki::parse_identity(*text, snapshot.name)), snapshot.name};
}

std::vector<std::string> with_former_settings(const pki::ClusterIdentity& former,
                                              const std::vector<std::string>& given) {
    std::vector<std::string> all;
    for (const auto& [key, value] : former.settings) {
        const std::string start = key + "=";
        if (std::ranges::none_of(given, [&](const auto& one) { return one.starts_with(start); }))
            all.push_back(start + value);
    }
    all.insert(all.end(), given.begin(), given.end());
    return all;
}

std::string identity_in_words(const FormerIdentity& former) {
    std::string settings;
    for (const auto& [key, value] : former.identity.settings)
        settings += (settings.empty() ? "; its settings were " : " ") + as_word(key + "=" + value);
    return "the CA is that of snapshot " + former.snapshot +
           ", so clients keep their certificates" + settings;
}

}  // namespace quorate::agent
