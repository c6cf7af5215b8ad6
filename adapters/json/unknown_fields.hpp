// A later release may add fields to a file without a new format number, and a person may then go
// back to this release for a while. So whatever rewrites such a file keeps the fields that this
// release does not know.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace quorate {

struct StoredJson {
    nlohmann::json whole;  // as it is in the file
    nlohmann::json known;  // as this release would write what it has read there
};

// `next` with all fields that `stored.whole` has beyond `stored.known`, at any depth. An element of
// a list keeps such fields for as long as its known fields stay the same.
nlohmann::json with_unknown_fields(nlohmann::json next, const StoredJson& stored);

// The same for texts. Returns `next` unchanged if there is no such field, or if it is not JSON.
std::string text_with_unknown_fields(const std::string& next, const StoredJson& stored);

}  // namespace quorate
