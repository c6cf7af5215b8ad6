// Finds the word that a person probably meant.
#pragma once

#include <algorithm>
#include <numeric>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorate {

// Levenshtein's distance, one row at a time.
inline std::size_t edit_distance(std::string_view word, std::string_view other) {
    std::vector<std::size_t> row(other.size() + 1);
    std::iota(row.begin(), row.end(), 0);
    for (std::size_t i = 0; i < word.size(); ++i) {
        std::size_t diagonal = std::exchange(row[0], i + 1);
        for (std::size_t j = 0; j < other.size(); ++j) {
            const std::size_t changed = diagonal + (word[i] == other[j] ? 0 : 1);
            diagonal = row[j + 1];
            row[j + 1] = std::min({changed, row[j] + 1, diagonal + 1});
        }
    }
    return row.back();
}

// The first of those with the least distance; empty: none is known.
inline std::string nearest(std::string_view word, const std::vector<std::string>& known) {
    const auto best = std::ranges::min_element(
        known, {}, [&](const std::string& one) { return edit_distance(word, one); });
    return best == known.end() ? "" : *best;
}

// The one of `known` that `word` probably misspells or abbreviates; empty: none is near.
inline std::string near_word(const std::string& word, const std::vector<std::string>& known) {
    const std::size_t letters = word.size() - std::min(word.size(), word.find_first_not_of('-'));
    const std::string best = nearest(word, known);
    if (!best.empty() && edit_distance(word, best) <= (letters >= 5 ? 2U : letters >= 3 ? 1U : 0U))
        return best;
    const auto is_longer = [&](const std::string& one) { return one.starts_with(word); };
    return letters >= 3 && std::ranges::count_if(known, is_longer) == 1
               ? *std::ranges::find_if(known, is_longer)
               : "";
}

}  // namespace quorate
