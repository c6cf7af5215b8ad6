// Small pieces of the sentences of a report.
#pragma once

#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate::incident {

inline std::string named(Ordinal replica) { return "replica " + std::to_string(replica.value); }

// "40 ms", "3.2 s", "2 min 5 s", "26 h 0 min".
inline std::string lasting(Span span) {
    using std::to_string;
    const std::int64_t ms = span.us / 1000;
    const std::int64_t s = ms / 1000;
    if (s < 1) return to_string(ms) + " ms";
    if (s < 60) return to_string(s) + "." + to_string(ms % 1000 / 100) + " s";
    if (s < 3600) return to_string(s / 60) + " min " + to_string(s % 60) + " s";
    return to_string(s / 3600) + " h " + to_string(s % 3600 / 60) + " min";
}

// "a, b and c".
inline std::string listed(const std::vector<std::string>& parts) {
    std::string text;
    for (std::size_t i = 0; i < parts.size(); ++i)
        text += (i == 0 ? "" : i + 1 == parts.size() ? " and " : ", ") + parts[i];
    return text;
}

// "replicas 0 and 2".
inline std::string named(const std::vector<Ordinal>& replicas) {
    std::vector<std::string> numbers;
    for (const Ordinal replica : replicas)
        numbers.push_back(std::to_string(replica.value));
    return (replicas.size() == 1 ? "replica " : "replicas ") + listed(numbers);
}

}  // namespace quorate::incident
