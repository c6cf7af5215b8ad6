// The switches of all mutants. The generated copies of sources in core and sim read them. Nothing
// that is shipped includes this file or is linked with it.
#pragma once

#include <array>
#include <cstddef>

namespace quorate::mutants {

inline constexpr std::size_t most = 512;

// Set before the first life and never during one.
extern std::array<bool, most> live;

}  // namespace quorate::mutants
