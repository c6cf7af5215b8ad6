#include "adapters/seed/former_identity.hpp"

#include <algorithm>

#include "adapters/base/wording.hpp"
#include "adapters/seed/consent.hpp"
#include "core/rules/backup/identity_choice.hpp"

namespace quorate::agent {

Result<std::optional<FormerIdentity>> fetch_identity(const RestoreSource& source) {
    if (is_a_file(source)) return std::nullopt;
    const auto store = QUORATE_TRY(store::open_store(source.place));
    const backup::Listed listed = QUORATE_TRY(list_for(*store, source));
    backup::Listed holding = listed;
    // The CA in an endorsed snapshot is the stolen one, or one that the thief has chosen.
    std::erase_if(holding.snapshots, [](const backup::Manifest& one) {
        return one.identity_sha256.empty() || one.endorsement;
    });
    if (holding.snapshots.empty()) return std::nullopt;
    const backup::Manifest restored = QUORATE_TRY(find_in_store(*store, listed, source)).snapshot;
    const auto newest = newest_identity(backup::stored_backups(holding),
                                        backup::owner_of(restored.origin, restored.signer));
    if (!newest) return std::nullopt;
    const backup::Manifest& snapshot = holding.snapshots[*newest];
    // In pods the CA is in place before the data is fetched and its losses are known.
    QUORATE_TRY(check_consent(loss_of_signature(snapshot.name, snapshot.signer),
                              source.accepted_losses, source.place));
    auto text = backup::fetch_identity_text(*store, snapshot, source.private_key);
    if (!text && text.error().kind == FailureKind::refused &&
        text.error().cause != FailureCause::needs_key)
        text.error().what +=
            "; to use the identity of an earlier snapshot, or else a new CA, "
            "restore from a copy of the store without this snapshot";
    if (!text) return tl::unexpected(text.error());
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
