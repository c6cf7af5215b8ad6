#include "adapters/agent/store_feed.hpp"

#include <utility>

namespace quorate::agent {

StoreFeed::StoreFeed(std::unique_ptr<StoreWatch> watch, log::Log& log, Hooks hooks)
    : log_(log), hooks_(std::move(hooks)), watch_(std::move(watch)) {}

Result<void> StoreFeed::start() {
    return watch_->start({[this](const auto& incoming) { desired_is(incoming); },
                          [this](const auto& incoming) { record_is(incoming); }});
}

void StoreFeed::stop() { watch_.reset(); }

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

}  // namespace quorate::agent
