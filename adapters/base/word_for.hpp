// The name of the value of an enum, in text and in JSON.
#pragma once

#include <algorithm>
#include <string>

#include "core/base/names.hpp"

namespace quorate {

// "quorum-lost" for `quorum_lost`.
template <class Enum>
std::string word_for(Enum value) {
    std::string word(name_of_enumerator(value));
    std::replace(word.begin(), word.end(), '_', '-');
    return word;
}

}  // namespace quorate
