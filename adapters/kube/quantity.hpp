// Sizes as Kubernetes writes them: 20Gi, 1.5G, 1073741824.
#pragma once

#include <charconv>
#include <cmath>
#include <optional>
#include <string_view>

#include "core/base/ids.hpp"

namespace quorate::kube {

// nullopt: not a size above zero.
inline std::optional<Bytes> parse_quantity(std::string_view text) {
    double size = 0;
    const char* last = text.data() + text.size();
    const auto [end, error] = std::from_chars(text.data(), last, size);
    if (error != std::errc()) return std::nullopt;
    if (const std::string_view unit(end, last); unit == "m") {
        size /= 1000;  // the API server turns 1.1Gi into 1181116006400m
    } else if (!unit.empty()) {
        const bool binary = unit.substr(1) == "i";
        const std::size_t power = std::string_view(binary ? "KMGTPE" : "kMGTPE").find(unit[0]);
        if (power == std::string_view::npos || (!binary && unit.size() > 1)) return std::nullopt;
        size *= std::pow(binary ? 1024.0 : 1000.0, static_cast<double>(power + 1));
    }
    if (!(size >= 1 && size < 0x1p63)) return std::nullopt;
    return Bytes{static_cast<std::uint64_t>(std::llround(size))};
}

}  // namespace quorate::kube
