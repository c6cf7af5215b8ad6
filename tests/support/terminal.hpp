// A terminal for a program under test.
#pragma once

#include <string>
#include <vector>

namespace quorate::test {

// script(1) gives its command a terminal, and prints the terminal's output.
inline std::vector<std::string> on_a_terminal(const std::vector<std::string>& words) {
    std::string command = "TERM=xterm exec";
    for (const std::string& word : words)
        command += " '" + word + "'";
    return {"script", "--quiet", "--flush", "--return", "--command", command, "/dev/null"};
}

}  // namespace quorate::test
