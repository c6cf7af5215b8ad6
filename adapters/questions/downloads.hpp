// What is too large for one answer, and so is asked for in pieces.
#pragma once

#include <filesystem>
#include <memory>

#include "adapters/questions/line.hpp"
#include "adapters/questions/questions.hpp"

namespace quorate::questions {

// The journal at the other end of the line, which must outlive it. Its records are fetched while
// they are visited.
Result<std::unique_ptr<journal::Source>> open_journal(Line& line, const Journal& asked);

// The file appears only when it is whole.
Result<void> download(Line& line, const Salvaged& asked, const std::filesystem::path& to);

}  // namespace quorate::questions
