#include "adapters/backup/endorsement.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/packed.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "core/rules/backup/signers.hpp"

namespace quorate::backup {
namespace {

// In bytes. A month of changes after one snapshot fits.
constexpr std::uint64_t endorsement_stored_max = 64 << 20;
constexpr std::uint64_t endorsement_unpacked_max = 256 << 20;

std::string endorsement_object(const Manifest& snapshot, const std::string& key) {
    constexpr std::size_t digits = 16;
    return snapshot.name + "." + key.substr(key.find(':') + 1, digits) +
           std::string(endorsement_suffix);
}

// Not its signature: for a weak key that a thief has chosen, one signature fits every text.
std::string hash_as_written(Manifest snapshot) {
    snapshot.signer = snapshot.written_by();
    snapshot.replaced_keys.clear();  // an endorsement replaces them
    Sha256 hash;
    hash.add(to_json(snapshot));
    return hex_of(hash.finish());
}

bool has_endorsement(const Listed& listed, const Manifest& snapshot, const std::string& key) {
    return std::ranges::count(objects_of(snapshot.name, listed.objects),
                              endorsement_object(snapshot, key), &store::Object::name) > 0;
}

// Refused: it is damaged or forged, or was made for another manifest of this name.
Result<Endorsement> read_endorsement(store::ObjectStore& store, const Manifest& snapshot,
                                     const std::string& key) {
    const Packed packed{endorsement_object(snapshot, key),
                        false,
                        "",
                        endorsement_unpacked_max,
                        endorsement_stored_max,
                        key};
    std::string text;
    QUORATE_TRY(read_packed(store, packed, {}, [&](std::string_view bytes) {
        text += bytes;
        return Result<void>();
    }));
    const nlohmann::json json = json_in(text);
    if (text_field(json, "/manifest") != hash_as_written(snapshot))
        return refused("is a forged manifest: it has changed since the new key endorsed it",
                       manifest_object(snapshot.name));
    Endorsement endorsement{snapshot.signer, {}};
    for (const auto& [object, sha256] : field(json, "/pieces").items())
        if (sha256.is_string()) endorsement.pieces[object] = sha256.get<std::string>();
    return endorsement;
}

}  // namespace

Result<void> endorse(store::ObjectStore& store, const Listed& listed, const std::string& former,
                     const pki::SigningKey& key) {
    for (const Manifest& snapshot : listed.snapshots) {
        if (snapshot.signer != former || has_endorsement(listed, snapshot, key.public_key))
            continue;
        nlohmann::json json = {{"manifest", hash_as_written(snapshot)},
                               {"pieces", nlohmann::json::object()}};
        // Not only those in a row: one that covers others may be a forgery that fails here.
        for (const Piece& piece : all_pieces_of(listed.objects, snapshot)) {
            const auto sha256 = piece.sha256.empty() ? verify_stored(store, piece) : piece.sha256;
            if (sha256)
                json["pieces"][piece.object] = *sha256;
            else if (sha256.error().kind != FailureKind::refused)
                return std::unexpected(sha256.error());
        }
        const Give give = [&](const store::Sink& to) { return to(json_line(json)); };
        QUORATE_TRY(put_packed(store, endorsement_object(snapshot, key.public_key), {}, give, key));
    }
    return {};
}

Result<void> apply_endorsements(store::ObjectStore& store, const std::vector<std::string>& trusted,
                                Listed& listed) {
    if (std::ranges::none_of(listed.objects, [](const store::Object& object) {
            return object.name.ends_with(endorsement_suffix);
        }))
        return {};
    std::vector<std::string> keys = trusted;
    const std::vector<StoredBackup> as_written = stored_backups(listed);
    std::erase_if(keys, [&](const auto& key) { return is_replaced(key, as_written, trusted); });
    std::set<std::string> added_since;
    for (Manifest& snapshot : listed.snapshots) {
        const auto key = std::ranges::find_if(
            keys, [&](const std::string& one) { return has_endorsement(listed, snapshot, one); });
        if (key == keys.end()) continue;
        auto endorsement = read_endorsement(store, snapshot, *key);
        if (!endorsement) {
            if (endorsement.error().kind != FailureKind::refused)
                return std::unexpected(endorsement.error());
            listed.damaged.push_back(endorsement.error());
            continue;
        }
        snapshot.replaced_keys = {std::exchange(snapshot.signer, *key)};
        snapshot.endorsement = std::move(*endorsement);
        Revision reach = snapshot.content.revision;
        for (const auto& [object, sha256] : snapshot.endorsement->pieces)
            if (const auto piece = piece_of(object, snapshot.name))
                reach = std::max(reach, piece->last);
        for (const store::Object& object : objects_of(snapshot.name, listed.objects))
            if (const auto piece = piece_of(object.name, snapshot.name);
                piece && piece->last > reach)
                added_since.insert(object.name);
    }
    std::erase_if(listed.objects, [&](const auto& one) { return added_since.contains(one.name); });
    return {};
}

}  // namespace quorate::backup
