// The manifest of a snapshot as JSON, and the record in which a restored database keeps where its
// timeline began.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapters/backup/snapshot.hpp"

namespace quorate::backup {

std::string manifest_object(const std::string& snapshot);  // its name

// Whether Quorate writes an object of this name for the snapshot, or leaves one when it is killed.
bool belongs_to(std::string_view object, const std::string& snapshot);

std::string to_json(const Manifest& manifest);

// Sets `signer` and `signature`, which covers all other fields. An empty key changes nothing.
Result<void> sign(Manifest& manifest, const pki::SigningKey& key);

// A manifest that names a signer is returned only if the signature holds. Refused: the message
// names the field. `where`: the object that holds the text.
Result<Manifest> parse_manifest(const std::string& text, const std::string& where);

std::string to_json(const std::vector<Fork>& ancestry);
// Empty: the text is damaged. An ancestry is not worth a failed restore.
std::vector<Fork> parse_ancestry(const std::string& text);

// The value of the record `ancestry_key` for the timeline with this lineage and epoch.
std::string ancestry_record(const Lineage& lineage, Epoch epoch, const std::vector<Fork>& ancestry);
// Empty: the record is damaged, or is of another timeline because another tool moved the data.
std::vector<Fork> ancestry_in(const std::string& record, const Lineage& lineage, Epoch epoch);

}  // namespace quorate::backup
