// A line for stderr that is printed if a signal, such as Ctrl-C, ends the program.
#pragma once

#include <string>

namespace quorate::cli {

// While this object lives, SIGINT, SIGTERM and SIGHUP print the line and then do what they did
// before. A newer one replaces an older one for good.
class LastWords {
  public:
    explicit LastWords(const std::string& line);
    LastWords(const LastWords&) = delete;
    LastWords& operator=(const LastWords&) = delete;
    ~LastWords();

  private:
    std::string text_;
};

}  // namespace quorate::cli
