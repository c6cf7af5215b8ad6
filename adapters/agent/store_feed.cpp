#include "adapters/agent/store_feed.hpp"

#include <utility>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {

StoreFeed::StoreFeed(std::unique_ptr<StoreWatch> watch, log::Log& log, Hooks hooks)
    : log_(log), hooks_(std::move(hooks)), watch_(std::move(watch)) {}

Result<void> StoreFeed::start() {
    return watch_->start({[this](const auto& incoming) { desired_is(incoming); },
                          [this](const auto& incoming) { record_is(incoming); }});
}

void StoreFeed::stop() { watch_.reset(); }

void StoreFeed::desired_is(const Result<std::optional<Desired>>& incoming) {
    if (!incoming) return note(failed_desired_, incoming.error());
    failed_desired_.reset();
    if (*incoming && *incoming != desired_) {
        desired_ = *incoming;
        hooks_.post(DesiredSeen{**incoming});
    }
}

void StoreFeed::record_is(const Result<std::optional<ClusterRecord>>& incoming) {
    // A store that does not answer gives no information about the record (L8).
    if (!incoming && incoming.error().kind != FailureKind::refused)
        return note(failed_record_, incoming.error());
    failed_record_.reset();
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
void StoreFeed::note(std::optional<FailedRead>& last, const Failure& failure) {
    const std::string cause = failure.where + ": " + failure.what;
    if (last && last->cause == cause) return;
    last = FailedRead{last ? last->since : clock::wall(), cause};
    log_.line(log::Level::error, cause);
}

std::optional<Finding> StoreFeed::problem() const {
    const Facts& facts = hooks_.facts();
    const auto& failed = facts.record_known ? failed_desired_ : failed_record_;
    if (!failed || facts.etcd_running || (facts.record_known && facts.desired)) return std::nullopt;
    return Finding{
        Topic::replica, facts.settings.self,
        failed->since,  "its agent cannot read what it needs to start etcd: " + failed->cause,
        "tries again",  {"restore the agent's access to that"}};
}

}  // namespace quorate::agent
