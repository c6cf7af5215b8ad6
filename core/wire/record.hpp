// The cluster record as JSON, as it is stored in a file or in the Kubernetes object. People read it
// too: names are as in the code, and fields that are zero are written as well. 64-bit numbers are
// quoted, as in proto3 JSON.
#pragma once

#include <optional>
#include <string>

#include "core/model/record.hpp"

namespace quorate::wire {

// Fields that are only added leave the format as it is (core/model/features.hpp).
inline constexpr std::uint32_t record_format = 1;

// A byte that is not UTF-8 becomes '?'. Leaves out the UnknownFields.
std::string to_json(const ClusterRecord& record);

// nullopt, and the reason in `why`: no JSON, a newer format, a value that this release does not
// know, or a replica named twice. Skips unknown fields, so a store that writes the record again
// uses adapters/machine/record_json.hpp, which keeps them.
std::optional<ClusterRecord> from_json(const std::string& text, std::string& why);

// Carry the unknown fields of a JSON object through the core and its journal.
UnknownFields unknown_fields_of(const std::string& json);
std::string json_of(const UnknownFields& unknown);  // empty: they did not come from JSON

}  // namespace quorate::wire
