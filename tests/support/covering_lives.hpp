// Rare events happen in one of thousands of simulated lives, and a search for all of them takes
// minutes. The lives that added something new are kept in a file, one per line. The next search
// begins with them and ends when nothing is missing. An outdated file costs time but hides nothing.
// With QUORATE_SEARCH set the search writes the file again.
#pragma once

#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <string>
#include <vector>

#include "tests/support/environment.hpp"

namespace quorate::test {

inline std::vector<std::string> covering_lives(const std::filesystem::path& file) {
    std::vector<std::string> lives;
    std::ifstream in(file);
    for (std::string line; std::getline(in, line);)
        if (!line.empty() && line.front() != '#') lives.push_back(line);
    return lives;
}

// `missing_after` runs one life and returns how much is still missing. The last such number is
// returned; `missing` is the first one.
inline std::size_t search_lives(
    const std::filesystem::path& file, const std::vector<std::string>& all, std::size_t missing,
    const std::function<std::size_t(const std::string&)>& missing_after) {
    const bool anew = !variable("QUORATE_SEARCH").empty();
    std::ofstream out;
    if (anew) {
        out.open(file);
        out << "# Lives that covered something new (tests/support/covering_lives.hpp); written "
               "with "
               "QUORATE_SEARCH=1.\n";
    }
    std::size_t useful = 0;
    const auto search = [&](const std::vector<std::string>& lives) {
        for (const std::string& life : lives) {
            if (missing == 0) return;
            const std::size_t left = missing_after(life);
            if (left < missing) {
                ++useful;
                if (anew) out << life << std::endl;
            }
            missing = left;
        }
    };
    if (!anew) search(covering_lives(file));
    const std::size_t known = useful;
    search(all);
    if (!anew && useful > known)
        std::cout << file << " is out of date: " << useful - known
                  << " other lives covered something new. QUORATE_SEARCH=1 writes it anew.\n";
    return missing;
}

}  // namespace quorate::test
