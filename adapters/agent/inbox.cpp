#include "adapters/agent/inbox.hpp"

#include <algorithm>
#include <utility>

#include "core/wire/digest.hpp"

namespace quorate::agent {

Inbox::Inbox(Loop& loop, std::unique_ptr<Journaling> journal, State state, Outbox& outbox,
             log::Log& log, Hooks hooks)
    : loop_(loop),
      log_(log),
      hooks_(std::move(hooks)),
      journal_(std::move(journal)),
      former_start_(state.facts.started_at),
      clock_(state.now),
      engine_({*journal_, outbox, clock_}, std::move(state), {.digest = wire::digest}),
      wake_timer_(loop) {
    journal_->on_record(hooks_.decided);
}

void Inbox::post(Observation observation) {
    waiting_.push_back(std::move(observation));
    if (waiting_.size() == 1) loop_.post([this] { take(); });
}

void Inbox::wake(Instant at) {
    wake_timer_.set(std::max(Span{}, at - clock_.now()), [this] { post(TimerFired{}); });
}

void Inbox::take() {
    std::vector<Observation> batch;
    batch.swap(waiting_);
    if (engine_.take(batch) == Durable::no) return hooks_.journal_failed(journal_->failure());
    if (const auto note = journal_->keep(state()); !note.empty())
        log_.line(log::Level::warning, note);
    hooks_.taken();
}

}  // namespace quorate::agent
