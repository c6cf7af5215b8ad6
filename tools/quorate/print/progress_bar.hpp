// One line on a terminal that shows how far long work is. It gives way to all other output, and
// nothing of it stays. Where stderr is no terminal, there is none.
//
//     fetching the snapshot [#########-----------] 45%, about 12s left
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/instant.hpp"

namespace quorate::cli {

// In any unit.
struct WorkDone {
    std::uint64_t done = 0;
    std::uint64_t total = 0;
    std::uint64_t timed = 0;  // the part of `done` whose time is known
    Span took = {};           // that time
};

// Narrower than `columns`; the title is cut first. Without a timed part it names no time.
std::string render_bar(const std::string& title, const WorkDone& work, std::size_t columns);

class ProgressBar {
  public:
    ProgressBar() = default;
    ProgressBar(const ProgressBar&) = delete;
    ProgressBar& operator=(const ProgressBar&) = delete;
    ~ProgressBar();

    // Work that ends within a second is not shown. Another title begins a new estimate.
    void show(const std::string& title, std::uint64_t done, std::uint64_t total);

  private:
    std::string title_;
    Instant began_;
    Instant next_drawing_;
    WorkDone work_;
};

// From now on each Transfer (adapters/base/transfer.hpp) has a bar, and a request to a store that
// is being repeated has a line.
void show_transfers();

}  // namespace quorate::cli
