// The simulated agent's client of the host's API. It watches through the API server that it is
// connected to, and sees the state in that server's cache, which may be older than what it saw
// before. When the watch ends it lists again, perhaps from another server. What must be current it
// reads from the store itself.
//
// The record and the StatefulSet have a watch each. When watches lag or end, each does so for a
// time of its own, so the agent may see the two changes in either order.
#include <algorithm>

#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// The pause before the next list, after a watch has ended or a list was refused.
constexpr Span relist_least = milliseconds(800);
constexpr Span relist_most = seconds(3);
constexpr Span repeated_within = seconds(10);

}  // namespace

void Agent::store_changed() {
    if (!alive_) return;
    Streams& streams = world_.kernel.streams;
    const Span delay =
        streams.between(self_, Purpose::watch_delay, milliseconds(1), milliseconds(60));
    const Span lag = world_.watch_lag[self_];
    if (lag.us <= 0) return look_later(both_watches, delay);
    look_later(of_record, delay + streams.between(self_, Purpose::weather, Span{}, lag));
    look_later(of_set, delay + streams.between(self_, Purpose::set_watch, Span{}, lag));
}

void Agent::look_later(Watches watches, Span delay) {
    Happening next;
    next.kind = Kind::watch;
    next.target = self_;
    next.guard = life_;
    next.payload = watches;
    const Span batch = world_.api.trouble.batched[self_];
    if (batch.us > 0) delay = std::max(delay, Span{batch.us - world_.kernel.now.us % batch.us});
    world_.kernel.schedule(delay, next);
}

// Why the API refuses a request of this agent. A refused request has no effect.
std::optional<Refused> Agent::api_refuses() const {
    const Api::Trouble& trouble = world_.api.trouble;
    if (!world_.network.reaches_store(self_))
        return Refused{Refusal::not_reachable, "no route to the store"};
    if (trouble.forbidden[self_]) {
        world_.faults.felt(Fault::forbidden);
        return Refused{Refusal::not_possible, "403 Forbidden"};
    }
    if (trouble.busy > 0 && world_.kernel.streams.chance(self_, Purpose::api, trouble.busy)) {
        world_.faults.felt(Fault::api_busy);
        return Refused{Refusal::too_many_requests, "429 Too Many Requests"};
    }
    return std::nullopt;
}

bool Agent::post_desired(const std::optional<Desired>& desired) {
    if (!desired || posted_desired_ == desired) return false;
    posted_desired_ = desired;
    post(DesiredSeen{*desired});
    return true;
}

bool Agent::post_record(const std::optional<ClusterRecord>& record) {
    const RecordRevision now = record ? record->revision : RecordRevision{};
    if (posted_record_ && posted_revision_ == now) return false;
    posted_record_ = true;
    posted_revision_ = now;
    post(RecordSeen{record, {}});
    return true;
}

// Reads from the API server that the agent is connected to.
void Agent::look_at_api(Watches watches) {
    if (watches == 0 || !world_.network.reaches_store(self_) || world_.api.trouble.forbidden[self_])
        return;
    const Api::Version& shown = world_.api.shown_to(self_);
    if (watches == of_set) {
        if (post_desired(shown.desired) && !world_.api.shows_now(self_))
            world_.faults.felt(Fault::stale_cache);
        return;
    }
    if (shown.number < posted_version_) world_.faults.felt(Fault::fail_over);
    if (shown.number > posted_version_ + 1 && world_.api.trouble.batched[self_].us > 0)
        world_.faults.felt(Fault::batched);
    const std::uint64_t before = std::exchange(posted_version_, shown.number);
    const bool desired = (watches & of_set) != 0 && post_desired(shown.desired);
    const bool news = post_record(shown.record) || desired;
    if (news && !world_.api.shows_now(self_)) world_.faults.felt(Fault::stale_cache);
    const std::uint32_t repeated = world_.api.trouble.repeated;
    if (!news || before == 0 || repeated == 0 ||
        !world_.kernel.streams.chance(self_, Purpose::api, repeated))
        return;
    Happening again;
    again.kind = Kind::news_again;
    again.target = self_;
    again.guard = life_;
    again.payload = static_cast<std::uint32_t>(before);
    world_.kernel.schedule(
        world_.kernel.streams.between(self_, Purpose::api, milliseconds(1), repeated_within),
        again);
}

// A watch that begins at an old version reports that version again, and then all later changes.
void Agent::post_version_again(std::uint64_t number) {
    const Api::Version* version = world_.api.version(number);
    if (version == nullptr || watching_ == 0 || world_.api.trouble.repeated == 0 ||
        !world_.api_admits(self_))
        return;
    const bool desired = (watching_ & of_set) != 0 && post_desired(version->desired);
    const bool record = (watching_ & of_record) != 0 && post_record(version->record);
    if (record || desired) world_.faults.felt(Fault::repeated);
    store_changed();
}

void Agent::relist_later(Watches watches) {
    watching_ &= ~watches;
    for (const Watches one : {of_record, of_set}) {
        if ((watches & one) == 0) continue;
        Happening next;
        next.kind = Kind::relist;
        next.target = self_;
        next.guard = life_;
        next.payload = one;
        const Purpose purpose = one == of_record ? Purpose::api : Purpose::set_watch;
        world_.kernel.schedule(
            world_.kernel.streams.between(self_, purpose, relist_least, relist_most), next);
    }
}

// At first the replicas connect to the servers in turn, later each to a random one.
void Agent::relist(Watches watches) {
    if ((watches & of_record) != 0) {
        const std::uint64_t any =
            posted_version_ == 0 ? self_ : world_.kernel.streams.draw(self_, Purpose::api);
        world_.api.connect(self_, static_cast<std::uint8_t>(any % Api::instances));
    }
    if (api_refuses()) return relist_later(watches);
    const std::uint64_t before = posted_version_;
    // An open watch goes on through the server that the agent is connected to now.
    look_at_api(watches | ((watches & of_record) != 0 ? watching_ : 0));
    if (before != 0 && posted_version_ != before) world_.faults.felt(Fault::drop_watch);
    watching_ |= watches;
    if (!world_.api.trouble.gone) return;
    world_.faults.felt(Fault::watch_gone);
    relist_later(watches);
}

bool Agent::drop_watch() {
    if (!alive_ || watching_ == 0) return false;
    relist_later(watching_);
    return true;
}

bool Agent::fail_over(std::uint8_t instance) {
    if (!alive_ || watching_ == 0 || world_.api.instance_of(self_) == instance) return false;
    world_.api.connect(self_, instance);
    look_at_api(watching_);
    return true;
}

// Reads the store itself, not a cache. False: the desired replicas cannot be read.
bool Agent::read_store() {
    if (api_refuses()) return false;
    if (!world_.no_set()) post_desired(world_.store.desired);
    post_record(world_.store.record);
    return !world_.no_set();
}

std::optional<Refused> Agent::desired_moved_on() {
    if (auto no = api_refuses()) return no;
    if (world_.no_set()) return Refused{Refusal::precondition, "404 there is no StatefulSet"};
    if (!post_desired(world_.store.desired)) return std::nullopt;
    return Refused{Refusal::precondition, "the desired replica count has changed"};
}

}  // namespace quorate::sim
