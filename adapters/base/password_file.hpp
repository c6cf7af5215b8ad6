// A password that a person has put in a file, so that no list of processes shows it.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/files.hpp"

namespace quorate {

// The first line of the file. Refused: there is no such file, or that line is empty.
inline Result<std::string> read_password(const std::filesystem::path& file) {
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return refused("no such file", file);
    std::string password = text->substr(0, text->find_first_of("\r\n"));
    if (password.empty()) return refused("has no password in its first line", file);
    return password;
}

}  // namespace quorate
