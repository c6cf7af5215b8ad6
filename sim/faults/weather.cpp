// The lasting faults of the network, the DNS, the API and the host. Their effects on the replicas
// are computed anew from the active faults.
#include <algorithm>

#include "core/base/mix.hpp"
#include "sim/faults/episodes.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

bool on(std::uint16_t side, std::uint8_t o) { return (side >> o & 1U) != 0; }

// The place of replica `o` in the random order that belongs to the number `order`.
std::int64_t place(std::uint64_t order, std::uint8_t o) {
    std::int64_t before = 0;
    for (std::uint8_t other = 0; other < World::size; ++other)
        before += mix(order, other) < mix(order, o) ? 1 : 0;
    return before;
}

// In the first half, one replica after another is cut off. In the second half, one after another is
// reconnected, in another order.
Span swizzled_for(const Episode& episode) {
    return episode.lasts.us > 0 ? episode.lasts : seconds(20);
}
bool clogs(const Episode& episode, Span since, std::uint8_t o) {
    const Span step{swizzled_for(episode).us / 2 / World::size};
    const std::uint64_t order = episode.number;
    const Span from = step * place(order, o);
    const Span until = step * (World::size + place(mix(order, 1), o));
    return from <= since && since < until;
}

// The links of one replica all recover at different steps.
bool has_recovered(const Episode& episode, Span since, std::uint8_t from, std::uint8_t to) {
    const Span step{swizzled_for(episode).us / 2 / World::size};
    const auto order = static_cast<std::uint64_t>(episode.lasts.us);
    return since >= step * (World::size + (place(order, from) + place(order, to)) % World::size);
}

bool cuts(const Config& config, const Episode& episode, Span since, std::uint8_t from,
          std::uint8_t to) {
    if (episode.fault == Fault::swizzle)
        return clogs(episode, since, from) || clogs(episode, since, to);
    if (episode.fault == Fault::half_open || episode.fault == Fault::one_way)
        return episode.one == from && episode.other == to;
    if (episode.fault == Fault::take_over)
        return config.share_a_site(episode.one, from) != config.share_a_site(episode.one, to);
    // `unnamed`: its name cannot be resolved. `no_names`: it cannot resolve any name.
    if (episode.fault == Fault::unnamed) return episode.one == to;
    if (episode.fault == Fault::no_names) return episode.one == from;
    const bool staggers =
        episode.fault == Fault::staggered && !has_recovered(episode, since, from, to);
    if (episode.fault != Fault::partition && !staggers) return false;
    return (on(episode.left, from) && on(episode.right, to)) ||
           (on(episode.right, from) && on(episode.left, to));
}

}  // namespace

// Schedules a refresh of the network for each step.
void Episodes::step_by_step(const Episode& episode) {
    const Span whole = swizzled_for(episode);
    for (std::int64_t step = 1; step <= 2 * World::size; ++step) {
        Happening next;
        next.kind = Kind::fault;
        next.payload = next_step;
        world_.kernel.schedule(Span{whole.us / 2 / World::size} * step, next);
    }
}

void Episodes::take_next_step() {
    const auto active = std::ranges::find_if(active_, [](const Active& one) {
        return one.episode.fault == Fault::swizzle || one.episode.fault == Fault::staggered;
    });
    if (active == active_.end()) return;
    strikes_late(active->episode.fault);
    refresh_network();
}

void Episodes::refresh_network() {
    world_.cluster.wake();
    Network& network = world_.network;
    Network::Weather weather;
    bool moved = false;
    for (std::uint8_t from = 0; from < World::size; ++from) {
        for (std::uint8_t to = 0; to < World::size; ++to) {
            const bool cut =
                from != to && (!world_.names.finds(from, to) ||
                               std::any_of(active_.begin(), active_.end(), [&](const Active& one) {
                                   return cuts(world_.config, one.episode,
                                               world_.kernel.now - one.since, from, to);
                               }));
            if (cut == !network.delivers(from, to)) continue;
            moved = true;
            if (cut)
                network.cut(from, to);
            else
                network.mend(from, to, world_.kernel.now);
        }
        const bool away = std::any_of(active_.begin(), active_.end(), [&](const Active& one) {
            return one.episode.fault == Fault::api_outage ||
                   ((one.episode.fault == Fault::cut_store ||
                     one.episode.fault == Fault::no_names) &&
                    one.episode.one == from);
        });
        network.swallow(from, is_active(Fault::blackhole, from));
        world_.bucket.is_away_for[from] = is_active(Fault::bucket_away, from);
        world_.names.silence(from, is_active(Fault::no_names, from));
        const bool expired = is_active(Fault::expired, from);
        moved |= expired != network.expired(from);
        network.expire(from, expired, world_.kernel.now);
        if (away == !network.reaches_store(from)) continue;
        world_.cut_store(from, away);
    }
    world_.bucket.slow = {};
    for (const Active& active : active_) {
        const Episode& e = active.episode;
        if (e.fault == Fault::slow_bucket) world_.bucket.slow = seconds(std::int64_t{e.number});
        if (e.fault == Fault::loss) weather.lost = std::max(weather.lost, e.number);
        if (e.fault == Fault::duplicate) weather.twice = std::max(weather.twice, e.number);
        if (e.fault == Fault::delay)
            weather.later = std::max(weather.later, milliseconds(std::int64_t{e.number}));
        if (e.fault == Fault::bandwidth)
            weather.entries_a_second = weather.entries_a_second == 0
                                           ? e.number
                                           : std::min(weather.entries_a_second, e.number);
    }
    network.weather = weather;
    world_.backups.is_away = is_active(Fault::backup_away, 0);
    if (moved) world_.cluster.touch();
}

void Episodes::refresh_names() {
    Names::Trouble trouble;
    for (const Active& active : active_) {
        const Episode& e = active.episode;
        const Span span = seconds(std::int64_t{e.number});
        if (e.fault == Fault::stale_name)
            trouble.stale[e.one] = std::max(trouble.stale[e.one], span);
        if (e.fault == Fault::failing_names) trouble.failing = std::max(trouble.failing, e.number);
        if (e.fault == Fault::slow_names) trouble.slow = std::max(trouble.slow, span);
    }
    if (trouble != world_.names.trouble) world_.trouble_names(trouble);
}

void Episodes::refresh_api() {
    Api::Trouble trouble;
    for (const Active& active : active_) {
        const Episode& e = active.episode;
        const Span span = seconds(std::int64_t{e.number});
        if (e.fault == Fault::stale_cache) {
            Span& lag = trouble.lag[Api::numbered(e.one)];
            lag = std::max(lag, span);
        }
        if (e.fault == Fault::batched)
            trouble.batched[e.one] = std::max(trouble.batched[e.one], span);
        if (e.fault == Fault::api_busy) trouble.busy = std::max(trouble.busy, e.number);
        if (e.fault == Fault::repeated) trouble.repeated = std::max(trouble.repeated, e.number);
        trouble.forbidden[e.one] |= e.fault == Fault::forbidden;
        trouble.gone |= e.fault == Fault::watch_gone;
    }
    if (trouble != world_.api.trouble) world_.trouble_api(trouble);
}

void Episodes::refresh_host() {
    HostTrouble trouble;
    for (const Active& active : active_) {
        const Episode& e = active.episode;
        trouble.unbound[e.one] |= e.fault == Fault::unbound;
        trouble.stuck[e.one] |= e.fault == Fault::stuck_claim;
        trouble.attached[e.one] |= e.fault == Fault::multi_attach;
        trouble.no_image[e.one] |= e.fault == Fault::no_image;
        trouble.drained[e.one] |= e.fault == Fault::drain;
        trouble.shadowed[e.one] |= e.fault == Fault::force_delete;
        trouble.no_set |= e.fault == Fault::orphan_set;
        trouble.rolling |= e.fault == Fault::rollout || e.fault == Fault::quota;
        if (e.fault == Fault::readiness) trouble.readiness[e.one] = e.number != 0;
    }
    if (trouble != world_.host) world_.trouble_host(trouble);
}

}  // namespace quorate::sim
