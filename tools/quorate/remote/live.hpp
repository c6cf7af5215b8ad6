// The display of `quorate up` and `status --watch`. On a terminal it shows the members and what has
// happened to them, redrawn in place; otherwise it prints plain lines: decisions, and what
// `up` did. It asks the agents and reads their journals like any verb, and delays nothing.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "tools/quorate/print/live_frame.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/accounts.hpp"

namespace quorate::cli {

// The terminal's second screen, as long as this object exists. stdout must be a terminal.
class LiveScreen {
  public:
    explicit LiveScreen(std::string title);
    LiveScreen(const LiveScreen&) = delete;
    LiveScreen& operator=(const LiveScreen&) = delete;
    ~LiveScreen();  // prints the last events again, on the first screen

    void draw(const std::string& status, std::vector<LiveEvent> events);

  private:
    std::string title_;
    std::vector<std::string> event_lines_;
};

// The live view of a cluster whose journals are not on this machine, until Ctrl-C. Its events are
// the headlines of `poll`, each when it appears.
struct PolledStatus {
    std::string text;
    std::vector<std::string> headlines;
};
void show_polled_status(const std::string& title, const std::function<PolledStatus()>& poll);

class Live {
  public:
    // `hint` says what Ctrl-C does. The functions are called on a thread of this object. Without
    // `fetch_journals` it reads those on this machine.
    Live(machine::Layout layout, std::string hint,
         std::function<agent::ClusterStatus()> read_status,
         std::function<void(Accounts&)> fetch_journals = {});
    Live(const Live&) = delete;
    Live& operator=(const Live&) = delete;
    ~Live();  // ends its threads; the terminal is left as it was

    void print_line(const std::string& line);  // from any thread
    // Members that stop on request are no problem, so the status is no longer shown.
    void note_stop() { is_stopping_ = true; }

  private:
    struct DecisionStream {
        std::thread thread;
        EventSeq last;  // shown
        std::atomic<bool> over = false;
    };

    void draw_until_ended();
    void follow_those_that_are_there();
    void follow(DecisionStream& self, Ordinal replica);
    void read_journals();
    void draw(const std::string& status);

    machine::Layout layout_;
    std::function<agent::ClusterStatus()> read_status_;
    std::function<void(Accounts&)> fetch_journals_;
    std::optional<LiveScreen> screen_;  // nullopt: stdout is no terminal
    bool colour_ = false;
    std::mutex mutex_;
    std::condition_variable ending_changed_;
    std::atomic<bool> ending_ = false;
    std::vector<LiveEvent> own_events_;  // of print_line()
    std::atomic<bool> has_news_ = false;
    std::atomic<bool> is_stopping_ = false;
    // Only the drawing thread changes these three.
    std::vector<LiveEvent> journal_events_;
    Instant events_since_;
    Instant next_reading_;
    std::map<std::uint32_t, std::unique_ptr<DecisionStream>> streams_;
    std::thread drawer_;
};

}  // namespace quorate::cli
