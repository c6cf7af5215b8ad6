#include "tools/quorate/remote/last_words.hpp"

#include <signal.h>
#include <unistd.h>

#include <array>
#include <atomic>

#include "tools/quorate/print/terminal.hpp"

namespace quorate::cli {
namespace {

constexpr std::array ending_signals = {SIGINT, SIGTERM, SIGHUP};

// A signal handler has no arguments of its own.
std::array<struct sigaction, ending_signals.size()> former_actions;
std::atomic<const std::string*> last_words = nullptr;

void restore_former_actions() {
    for (std::size_t i = 0; i < ending_signals.size(); ++i)
        ::sigaction(ending_signals[i], &former_actions[i], nullptr);
}

void print_last_words(int number) {
    if (const std::string* text = last_words.exchange(nullptr)) {
        [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text->data(), text->size());
    }
    restore_former_actions();
    ::raise(number);
}

// A terminal may show a progress bar, and the ^C that it echoed.
std::string line_start() { return terminal_at(STDERR_FILENO) ? "\r\x1b[K" : ""; }

}  // namespace

LastWords::LastWords(const std::string& line) : text_(line_start() + "quorate: " + line + "\n") {
    if (last_words.exchange(&text_) != nullptr) return;  // the handlers are in place
    struct sigaction action {};
    action.sa_handler = print_last_words;
    for (std::size_t i = 0; i < ending_signals.size(); ++i)
        ::sigaction(ending_signals[i], nullptr, &former_actions[i]);
    for (std::size_t i = 0; i < ending_signals.size(); ++i)
        if (former_actions[i].sa_handler != SIG_IGN)
            ::sigaction(ending_signals[i], &action, nullptr);
}

LastWords::~LastWords() {
    if (last_words != &text_) return;
    restore_former_actions();
    last_words = nullptr;
}

}  // namespace quorate::cli
