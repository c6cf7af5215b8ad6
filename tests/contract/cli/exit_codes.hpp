// The exit codes that docs/reference/commands.md documents.
#pragma once

namespace quorate::test {

constexpr int usage = 2;
constexpr int unreachable = 3;
constexpr int journal = 6;

}  // namespace quorate::test
