// Journals, statuses of other agents and etcd's last lines hold text that other programs wrote.
// Control characters in it could change what a terminal shows, or what it sends back.
#pragma once

#include <ostream>
#include <string>
#include <string_view>
#include "adapters/base/wording.hpp"

namespace quorate::cli {

// Prints '?' for each control character but the line end, the tab, and the colours that quorate
// itself uses. Text may come in pieces.
class Printable {
  public:
    std::string next(std::string_view piece);

  private:
    std::string escape_;  // the beginning of an escape sequence
    bool is_c1_ = false;  // the last byte was the first one of a control character in UTF-8
};

// All that this stream prints from now on passes through a Printable.
void print_only_text(std::ostream& stream);
// The way around it, for a file that is written to standard output.
std::streambuf* unfiltered(const std::ostream& stream);

// Shows a line on stderr, which must be a terminal, until such a stream prints anything or until
// the next call. An empty one only takes the last away.
void show_transient_line(std::string_view line);
// Does nothing if none is shown. A signal handler may call it.
void erase_transient_line();

}  // namespace quorate::cli
