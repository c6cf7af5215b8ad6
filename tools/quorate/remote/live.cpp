#include "tools/quorate/remote/live.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>

#include "adapters/base/files.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/questions/agent_socket.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/accounts.hpp"
#include "tools/quorate/remote/agents.hpp"

namespace quorate::cli {
namespace {

constexpr auto frame_period = std::chrono::milliseconds(500);
constexpr std::size_t events_kept = 50;
// Journals grow to 64 MiB. Reading them may take one part in so many of the time.
constexpr int reading_pause_factor = 20;

constexpr const char* cursor_home = "\x1b[H";
constexpr const char* clear_to_line_end = "\x1b[K";
constexpr const char* clear_below = "\x1b[J";
// Without a cursor, and a word that is wider than the screen is cut.
constexpr const char* other_screen = "\x1b[?1049h\x1b[?25l\x1b[?7l";
constexpr const char* first_screen = "\x1b[?7h\x1b[?25h\x1b[?1049l";

// Writes a whole frame at once, so that no half-drawn one is visible.
void put(const std::string& text) {
    std::size_t done = 0;
    while (done < text.size()) {
        const ssize_t n = ::write(STDOUT_FILENO, text.data() + done, text.size() - done);
        if (n <= 0) return;
        done += static_cast<std::size_t>(n);
    }
}

void keep_newest(std::vector<LiveEvent>& events) {
    if (events.size() > events_kept) events.erase(events.begin(), events.end() - events_kept);
}

}  // namespace

LiveScreen::LiveScreen(std::string title) : title_(std::move(title)) { put(other_screen); }

LiveScreen::~LiveScreen() {
    put(first_screen);
    for (const std::string& line : event_lines_)
        put(Printable().next(line) + "\n");
}

void LiveScreen::draw(const std::string& status, std::vector<LiveEvent> events) {
    event_lines_ = render_events(std::move(events));
    const TerminalSize size = terminal_at(STDOUT_FILENO).value_or(TerminalSize{});
    std::string text = cursor_home;
    // Clears first, because after a full line the cursor is still on its last character.
    for (const std::string& line : render_frame(title_, status, event_lines_, size))
        text += clear_to_line_end + line + "\n";
    put(text + clear_below);
}

void show_polled_status(const std::string& title, const std::function<PolledStatus()>& poll) {
    Loop loop;
    Signals signals(loop, {SIGINT, SIGTERM, SIGHUP});
    bool is_ended = false;
    signals.listen([&](int) { is_ended = true; });
    LiveScreen screen(title + "  (Ctrl-C ends only this view)");
    std::vector<LiveEvent> events;
    for (PolledStatus shown; !is_ended; loop.run_one(seconds(1))) {
        PolledStatus now = poll();
        // Ctrl-C may have ended the programs that were asking, which says nothing of the cluster.
        loop.run_for(milliseconds(10));
        if (is_ended) return;
        for (const std::string& headline : now.headlines)
            if (std::ranges::count(shown.headlines, headline) == 0)
                events.push_back({clock::wall(), headline});
        keep_newest(events);
        shown = std::move(now);
        screen.draw(shown.text, events);
    }
}

Live::Live(machine::Layout layout, std::string hint, std::function<ClusterStatus()> read_status,
           std::function<void(Accounts&)> fetch_journals)
    : layout_(std::move(layout)),
      read_status_(std::move(read_status)),
      fetch_journals_(std::move(fetch_journals)),
      events_since_(clock::wall()) {
    if (terminal_at(STDOUT_FILENO))
        screen_.emplace("quorate " + layout_.home().string() + "  (" + hint + ")");
    const char* plain = std::getenv("NO_COLOR");  // no-color.org: set and not empty
    colour_ = screen_ && (plain == nullptr || *plain == '\0');
    drawer_ = std::thread([this] { draw_until_ended(); });
}

Live::~Live() {
    {
        const std::lock_guard lock(mutex_);
        ending_ = true;
    }
    ending_changed_.notify_all();
    drawer_.join();
    for (auto& [ordinal, one] : streams_)
        one->thread.join();
    if (screen_) draw("");  // with the events since the last frame
}

void Live::print_line(const std::string& line) {
    const std::lock_guard lock(mutex_);
    if (!screen_) return put(render_time(clock::wall()) + " " + line + "\n");
    own_events_.push_back({clock::wall(), line});
    keep_newest(own_events_);
}

void Live::follow(DecisionStream& self, Ordinal replica) {
    questions::AgentLine line(layout_.of_replica(replica).socket(replica));
    while (!ending_) {
        const auto decisions = ask(line, questions::DecisionsAfter{self.last});
        // The reason does not matter: draw_until_ended() asks again those agents that run.
        if (!decisions) break;
        for (const Explained& decision : *decisions) {
            self.last = decision.seq;
            has_news_ = true;
            const std::lock_guard lock(mutex_);
            if (!screen_) put(render_line(decision, replica) + "\n");
        }
    }
    self.over = true;
}

void Live::follow_those_that_are_there() {
    for (const Ordinal ordinal : reachable(layout_)) {
        std::unique_ptr<DecisionStream>& one = streams_[ordinal.value];
        if (one && !one->over) continue;
        EventSeq last;
        if (one) {
            one->thread.join();
            last = one->last;
        }
        one = std::make_unique<DecisionStream>();
        one->last = last;
        one->thread = std::thread([this, self = one.get(), ordinal] { follow(*self, ordinal); });
    }
}

void Live::read_journals() {
    const Instant began = clock::since_boot();
    if (began < next_reading_ || !has_news_.exchange(false)) return;
    Accounts accounts{events_since_};
    if (fetch_journals_) fetch_journals_(accounts);
    for (std::uint32_t replica = 0; !fetch_journals_ && replica < limits::replicas_max; ++replica)
        if (const auto journal = layout_.of_replica({replica}).journal({replica}); present(journal))
            accounts.read(journal);
    journal_events_ = events_of(accounts.incident());
    keep_newest(journal_events_);
    if (journal_events_.size() == events_kept) events_since_ = journal_events_.front().at;
    next_reading_ = began + (clock::since_boot() - began) * reading_pause_factor;
}

void Live::draw(const std::string& status) {
    std::vector<LiveEvent> all = own_events_;
    all.insert(all.end(), journal_events_.begin(), journal_events_.end());
    screen_->draw(status, std::move(all));
}

void Live::draw_until_ended() {
    std::unique_lock lock(mutex_);
    while (!ending_) {
        lock.unlock();
        follow_those_that_are_there();
        std::string status;
        if (screen_) {
            status = is_stopping_
                         ? "stopping the replicas; Ctrl-C again kills them\n"
                         : render_status(read_status_(), colour_ ? Colour::ansi : Colour::none, {},
                                         Detail::brief);
            read_journals();
        }
        lock.lock();
        if (screen_ && !ending_) draw(status);
        ending_changed_.wait_for(lock, frame_period, [this] { return ending_.load(); });
    }
}

}  // namespace quorate::cli
