#include "adapters/json/unknown_fields.hpp"

#include <algorithm>
#include <utility>

#include "adapters/json/text.hpp"

namespace quorate {

// The recursion ends at json_depth_max, since all three values come from parse_json() or a struct.
// NOLINTNEXTLINE(misc-no-recursion)
nlohmann::json with_unknown_fields(nlohmann::json next, const StoredJson& stored) {
    const auto& [whole, known] = stored;
    if (next.type() != whole.type() || next.type() != known.type()) return next;
    if (next.is_object())
        for (const auto& [key, value] : whole.items()) {
            if (!known.contains(key))
                next.emplace(key, value);
            else if (next.contains(key))
                next[key] = with_unknown_fields(std::move(next[key]), {value, known[key]});
        }
    if (next.is_array() && whole.size() == known.size())
        for (nlohmann::json& element : next)
            if (const auto same = std::find(known.begin(), known.end(), element);
                same != known.end())
                element = with_unknown_fields(std::move(element),
                                              {*(whole.begin() + (same - known.begin())), *same});
    return next;
}

std::string text_with_unknown_fields(const std::string& next, const StoredJson& stored) {
    const nlohmann::json plain = json_in(next);
    const nlohmann::json kept = with_unknown_fields(plain, stored);
    return kept == plain ? next : json_lines(kept) + "\n";
}

}  // namespace quorate
