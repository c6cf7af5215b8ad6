// The formats of what Quorate keeps in directories, and their numbers (docs/compatibility.md).
//
// A number rises only when the release before would misread the files. A new field needs no new
// number (adapters/json/unknown_fields.hpp). Each number stays in its place in all later formats,
// so that every release can refuse a newer format by name. adapters/formats/conversion brings the
// older formats up to these, and no other code knows them.
//
// Files without a number are from before there were numbers. They have the format that is listed
// here, unless adapters/formats/conversion recognizes an older one by its layout.
#pragma once

#include <cstdint>
#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"

namespace quorate::formats {

struct Format {
    const char* of;
    std::uint64_t number;
};

// In a file of its own: cluster/format of a server, and format in the directory of `quorate up`.
inline constexpr Format server_directory{"a server's directory", 2};
inline constexpr Format up_directory{"the directory of quorate up", 2};
// In the field "format" of a JSON file.
inline constexpr Format config_directory{"a server's config directory", 2};
inline constexpr Format settings{"the settings", 1};
inline constexpr Format migration_state{"the state of a migration", 1};
// In the first line of its identity (adapters/disk/identity.hpp).
inline constexpr Format volume{"a volume", 1};

// Refused, with the next step: `found` is the number of a newer format.
Result<void> refuse_newer(const Format& format, std::optional<std::uint64_t> found,
                          const std::string& where);

// Each returns nullopt if there is no number, or none can be read. What else is wrong with such
// files is for their readers to report.
std::optional<std::uint64_t> number_in_file(const std::filesystem::path& file);
std::optional<std::uint64_t> number_in_json(const nlohmann::json& json);

Result<void> write_number(const std::filesystem::path& file, std::uint64_t number);
// The JSON object with the field that number_in_json() reads.
nlohmann::json with_number(nlohmann::json object, const Format& format);

}  // namespace quorate::formats
