// Finds out which formats a directory has (adapters/formats/numbers.hpp). It changes nothing.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"

namespace quorate::formats {

// Each is refused if a part has a newer format.
//
// `dir` is what a person names with --dir. The volume of a running server is left out: its agent
// has checked it, and a command must also work while that disk hangs.
Result<void> refuse_newer_directory(const std::filesystem::path& dir);
Result<void> refuse_newer_volume_of(const machine::Layout& server);
Result<void> refuse_newer_volume(const std::filesystem::path& root);
// `folder`: as in migration::MigrationFiles.
Result<void> refuse_newer_migration(const std::filesystem::path& folder);
Result<void> refuse_newer_config(const std::filesystem::path& config_dir);

// Whether the directory has an older format, or its conversion has not ended.
bool server_needs_conversion(const machine::Layout& layout);
bool up_needs_conversion(const std::filesystem::path& home);
bool needs_conversion(const machine::Layout& layout);

// Writes the number of a directory that needs no conversion. A full disk goes without it, because a
// missing number means the same.
void note_current_format(const std::filesystem::path& file, std::uint64_t number);

inline std::filesystem::path server_number_file(const machine::Layout& layout) {
    return layout.cluster() / "format";
}
inline std::filesystem::path up_number_file(const std::filesystem::path& home) {
    return home / "format";
}
// Where a conversion keeps the files that it replaces in this folder.
inline std::filesystem::path former_files(const std::filesystem::path& folder) {
    return folder / "format-1";
}
// The complete new files of `quorate up`, until they are all in their places.
inline std::filesystem::path converted_files(const std::filesystem::path& home) {
    return home / "format-2";
}

}  // namespace quorate::formats
