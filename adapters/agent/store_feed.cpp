#include "adapters/agent/store_feed.hpp"

#include <utility>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {

StoreFeed::StoreFeed(Loop& loop, RecordStore& store, std::unique_ptr<StoreWatch> watch,
                     log::Log& log, Span desired_wait, Hooks hooks)
    : store_(store),
      log_(log),
      desired_wait_(desired_wait),
      hooks_(std::move(hooks)),
      watch_(std::move(watch)),
      tasks_(loop, 1),
      ask_again_(loop) {}

Result<void> StoreFeed::start() {
    return watch_->start({[this](const auto& incoming) { desired_is(incoming); },
                          [this](const auto& incoming) { record_is(incoming); }});
}

void StoreFeed::stop() {
    watch_.reset();
    tasks_.stop();
}

void StoreFeed::request_stop() {
    stop_asked_at_ = clock::since_boot();
    learn_what_a_stop_means();
}

void StoreFeed::desired_is(const Result<std::optional<Desired>>& incoming) {
    if (!incoming) {
        complain(incoming.error());
    } else if (*incoming && *incoming != desired_) {
        desired_ = *incoming;
        hooks_.post(DesiredSeen{**incoming});
    }
}

void StoreFeed::record_is(const Result<std::optional<ClusterRecord>>& incoming) {
    // A store that does not answer gives no information about the record (L8).
    if (!incoming && incoming.error().kind != FailureKind::refused)
        return complain(incoming.error());
    RecordSeen seen =
        incoming ? RecordSeen{*incoming, {}}
                 : RecordSeen{std::nullopt, incoming.error().where + ": " + incoming.error().what};
    // The core gets an unchanged record again if a late conflict has shown it an older one
    // since.
    const bool behind = hooks_.facts().record_there.has_value();
    if (posted_record_ && *posted_record_ == seen && !behind) return;
    // The core already knows its own last write.
    const bool own = seen.record && hooks_.facts().record == seen.record &&
                     hooks_.facts().record_unreadable.empty() && !behind && posted_record_;
    posted_record_ = seen;
    if (!own) hooks_.post(std::move(seen));
}

// Logs each reason once: a store that is down is asked again and again.
void StoreFeed::complain(const Failure& failure) {
    const std::string line = failure.where + ": " + failure.what;
    if (line == complained_) return;
    complained_ = line;
    log_.line(log::Level::error, line);
}

// The current number of desired replicas decides whether this is a restart or a removal. While
// it cannot be read, the core keeps etcd. An agent that may no longer read it would keep etcd
// until it is killed (when a release is uninstalled, its role is deleted first). So after a
// while the stop counts as a restart, which costs no voter.
void StoreFeed::learn_what_a_stop_means() {
    tasks_.run([this] {
        auto incoming = store_.desired();
        return std::function<void()>([this, incoming = std::move(incoming)] {
            desired_is(incoming);
            if (incoming) return hooks_.post(StopRequested{});
            if (clock::since_boot() >= stop_asked_at_ + desired_wait_) {
                log_.line(log::Level::warning,
                          "cannot read the desired replica count, so this stop is treated as a "
                          "restart: etcd stops, but its member is not removed");
                return hooks_.post(StopRequested{});
            }
            if (!hooks_.facts().stop_requested) hooks_.post(StopRequested{.desired_unread = true});
            ask_again_.set(stop_ask_period, [this] { learn_what_a_stop_means(); });
        });
    });
}

}  // namespace quorate::agent
