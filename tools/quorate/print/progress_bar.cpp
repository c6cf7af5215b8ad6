#include "tools/quorate/print/progress_bar.hpp"

#include <unistd.h>

#include <algorithm>

#include "adapters/base/transfer.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/object_store/retrying_client.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/print/kubectl_words.hpp"
#include "tools/quorate/print/terminal.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t bar_cells = 20;
constexpr Span first_drawing_after = seconds(1);
constexpr Span drawing_period = milliseconds(200);

}  // namespace

std::string render_bar(const std::string& title, const WorkDone& work, std::size_t columns) {
    const auto total = static_cast<double>(std::max<std::uint64_t>(work.total, 1));
    const double done = std::min(static_cast<double>(work.done), total);
    const auto filled = static_cast<std::size_t>(done / total * bar_cells);
    std::string bar = " [" + std::string(filled, '#') + std::string(bar_cells - filled, '-') +
                      "] " + std::to_string(static_cast<int>(done * 100 / total)) + "%";
    if (work.timed > 0 && done < total) {
        const double left =
            static_cast<double>(work.took.us) / static_cast<double>(work.timed) * (total - done);
        const Span rounded = std::max(Span{static_cast<std::int64_t>(left)}, seconds(1));
        bar += ", about " + kubectl::age_text(rounded) + " left";
    }
    const std::size_t room = std::max<std::size_t>(columns, 1) - 1;
    return (title.substr(0, room - std::min(room, bar.size())) + bar).substr(0, room);
}

ProgressBar::~ProgressBar() {
    if (!title_.empty()) erase_transient_line();
}

void ProgressBar::show(const std::string& title, std::uint64_t done, std::uint64_t total) {
    const Instant now = clock::since_boot();
    if (title != title_ || done < work_.done) {
        title_ = title;
        began_ = now;
        next_drawing_ = now + first_drawing_after;
        work_ = {done};
    }
    // The time of a step that is still under way would make all others look slower.
    if (done > work_.done) work_ = {done, total, work_.timed + done - work_.done, now - began_};
    work_.total = total;
    if (now < next_drawing_) return;
    next_drawing_ = now + drawing_period;
    if (const auto terminal = terminal_at(STDERR_FILENO))
        show_transient_line(render_bar(title_, work_, terminal->columns));
}

void show_transfers() {
    if (!terminal_at(STDERR_FILENO)) return;
    Transfer::watch_with([](const char* what, std::uint64_t done, std::uint64_t total) {
        thread_local std::optional<ProgressBar> bar;
        if (total == 0) return bar.reset();
        if (!bar) bar.emplace();
        bar->show(what, done, total);
    });
    store::RetryingClient::watch_with([](const std::string& line) {
        const std::size_t columns = terminal_at(STDERR_FILENO).value_or(TerminalSize{}).columns;
        show_transient_line(line.substr(0, std::max<std::size_t>(columns, 1) - 1));
    });
}

}  // namespace quorate::cli
