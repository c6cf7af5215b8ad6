// The cluster record as a store keeps it: the JSON of core/wire/record.hpp, together with the
// fields that a newer build has added. Such a field stays with the part of the record that has it,
// so the field ends when an entry, an order to rebuild or an operation is replaced.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "core/model/record.hpp"

namespace quorate::machine {

std::string record_text(const ClusterRecord& record);

// nullopt, with the reason in `why`, as wire::from_json().
std::optional<ClusterRecord> record_in(const nlohmann::json& json, std::string& why);

}  // namespace quorate::machine
