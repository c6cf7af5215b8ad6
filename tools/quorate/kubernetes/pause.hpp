// A cluster whose replicas are all stopped.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

namespace quorate::cli::kubectl {

// The annotation of the StatefulSet that keeps the number for `resume`.
inline constexpr const char* replicas_before_pause = "quorate/replicas-before-pause";

// The number in that annotation; nullopt: there is none.
std::optional<std::uint32_t> remembered_in(const nlohmann::json& statefulset);

// Why scaling to zero would delete the data; empty: the data stays.
std::string loses_data(const nlohmann::json& statefulset);

}  // namespace quorate::cli::kubectl
