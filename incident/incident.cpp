// Lays the accounts of all agents over each other.
#include <algorithm>
#include <set>

#include "incident/account.hpp"
#include "incident/wording.hpp"

namespace quorate::incident {
namespace {

// A member that is out for less than this has only gone through an election or a start.
constexpr Span hiccup_max = seconds(5);
// The journals of running agents do not end at the same instant. Without this allowance the end
// would be the view of one agent alone, which may be cut off.
constexpr Span ragged_end_max = seconds(3);

using Views = std::map<Ordinal, const View*>;  // of the agents whose journals cover an instant

const View* view_at(const Account& account, Instant at, Instant end) {
    if (const auto last = account.last(); last && at >= *last)
        return end - *last <= ragged_end_max || account.view().exited ? &account.view() : nullptr;
    const Track<View>& views = account.views();
    const auto found = std::partition_point(views.begin(), views.end(),
                                            [&](const auto& period) { return period.to <= at; });
    return found != views.end() && found->from <= at ? &found->value : nullptr;
}

Health health_in(const Views& views, Ordinal replica) {
    Health best = Health::unknown;
    for (const auto& [agent, view] : views) {
        const auto seen = view->members.find(replica);
        if (seen == view->members.end()) continue;
        // An agent notices the exit of its etcd before the others probe again.
        const bool has_ended = seen->second == Health::down || seen->second == Health::failed;
        if (has_ended && !view->exited) return seen->second;
        best = std::max(best, seen->second);
    }
    return best;
}

Quorum quorum_in(const Views& views, const std::set<Ordinal>& replicas) {
    const auto is_hidden = [&](Ordinal one) {
        return health_in(views, one) <= Health::unreachable;
    };
    const auto any_is = [&](Health health) {
        return std::ranges::any_of(replicas,
                                   [&](Ordinal one) { return health_in(views, one) == health; });
    };
    if (any_is(Health::serving)) return Quorum::held;
    bool forming = false;
    bool stopping = true;
    bool voters_known = false;
    bool majority_hidden = false;
    for (const auto& [agent, view] : views) {
        forming |= view->forming && !view->exited;
        stopping &= view->stopping;
        voters_known |= !view->voters.empty();
        majority_hidden |=
            2 * std::ranges::count_if(view->voters, is_hidden) > std::ssize(view->voters);
    }
    if (forming && !voters_known) return Quorum::forming;
    if (!voters_known || majority_hidden)
        return any_is(Health::unreachable) ? Quorum::unseen : Quorum::unknown;
    return stopping ? Quorum::stopped : Quorum::lost;
}

std::optional<Leader> leader_in(const Views& views) {
    std::optional<Leader> newest;
    for (const auto& [agent, view] : views)
        if (view->leader && health_in(views, view->leader->replica) == Health::serving &&
            (!newest || newest->term < view->leader->term))
            newest = view->leader;
    return newest;
}

// A cluster that has not formed yet has no quorum to lose.
void mark_founding(Track<Quorum>& track) {
    const auto held = std::ranges::find(track, Quorum::held, &Period<Quorum>::value);
    if (std::ranges::find(track.begin(), held, Quorum::forming, &Period<Quorum>::value) == held)
        return;
    track.front() = {track.front().from, std::prev(held)->to, Quorum::forming};
    track.erase(track.begin() + 1, held);
}

// The first founder probes the others before any record says that the cluster forms.
void mark_founders(const Period<Quorum>& first, std::vector<Lane>& lanes) {
    if (first.value != Quorum::forming) return;
    for (Lane& lane : lanes)
        for (auto& [from, to, health] : lane.health)
            if (health == Health::unreachable && to <= first.to) health = Health::joining;
}

// Members stop one after the other, so quorum ends a moment before the last one is asked to stop.
Track<Quorum> with_whole_stops(const Track<Quorum>& track) {
    Track<Quorum> joined;
    for (std::size_t i = 0; i < track.size(); ++i) {
        const auto& [from, to, quorum] = track[i];
        const bool stops = quorum == Quorum::lost && to - from < hiccup_max &&
                           i + 1 < track.size() && track[i + 1].value == Quorum::stopped;
        extend(joined, from, to, stops ? Quorum::stopped : quorum);
    }
    return joined;
}

// By a scale-down or a restore. The replica's own journal may be gone with its pod.
bool is_meant_to_stop(Ordinal replica, Instant at, const std::vector<Account>& accounts,
                      Instant end) {
    return std::ranges::any_of(accounts, [&](const Account& account) {
        const View* view = view_at(account, at, end);
        return view != nullptr && !view->exited &&
               (view->phase == "restoring" || (view->desired && !view->desired->includes(replica)));
    });
}

// An adoption stops the member before its agent first runs, so its journal begins in this period.
bool is_handed_over(Ordinal replica, Instant from, Instant to, const std::vector<Account>& accounts,
                    Instant end) {
    const auto own = std::ranges::find(accounts, replica, &Account::replica);
    const auto adopts = [&](const Account& account) {
        const View* view = view_at(account, from, end);
        return view != nullptr && view->adopting;
    };
    return own != accounts.end() && !own->views().empty() && to < end &&
           own->views().front().from + hiccup_max > from && own->views().front().from <= to &&
           std::ranges::any_of(accounts, adopts);
}

// A hung etcd, a dead node and a partition are no event in the journal of the replica itself.
void add_dropouts(const Lane& lane, const std::vector<Account>& accounts, Incident& incident) {
    for (std::size_t i = 1; i < lane.health.size(); ++i) {
        const auto& [from, to, health] = lane.health[i];
        if (lane.health[i - 1].value != Health::serving) continue;
        const std::string& phase =
            std::ranges::upper_bound(lane.phase, from, {}, &Period<std::string>::to)->value;
        if (phase == "stopping") continue;
        const bool lasts = to - from > hiccup_max || i + 1 == lane.health.size();
        const char* what = health == Health::unreachable            ? " became unreachable"
                           : health == Health::silent && lasts      ? " stopped answering"
                           : health == Health::not_serving && lasts ? " stopped serving"
                                                                    : nullptr;
        if (what == nullptr || is_meant_to_stop(lane.replica, from, accounts, incident.to))
            continue;
        const bool is_planned = is_handed_over(lane.replica, from, to, accounts, incident.to);
        incident.entries.push_back(
            {from,
             lane.replica,
             is_planned ? Kind::request : Kind::fault,
             named(lane.replica) + (is_planned ? " stopped, and was adopted" : what),
             {},
             "no agent saw the replica serving for the next " + lasting(to - from)});
    }
}

// Each agent sees an operation begin and end a little earlier or later.
void add_operations(const Account& account, std::vector<Period<Operation>>& all) {
    for (const Period<Operation>& seen : account.operations()) {
        const auto known = std::ranges::find(all, seen.value.id,
                                             [](const auto& period) { return period.value.id; });
        if (known == all.end()) {
            all.push_back(seen);
            continue;
        }
        const Instant from = std::min(known->from, seen.from);
        if (std::pair(seen.value.stage, known->to) > std::pair(known->value.stage, seen.to))
            *known = seen;
        known->from = from;
    }
    std::ranges::sort(all, {}, &Period<Operation>::from);
}

// An alarm is one fault, until an agent sees it begin for the second time. `entries` are in order.
void count_alarms_once(std::vector<Entry>& entries) {
    std::map<std::string, std::set<Ordinal>> seen_by;
    for (Entry& entry : entries) {
        if (!entry.is_alarm) continue;
        std::set<Ordinal>& agents = seen_by[entry.title];
        if (agents.contains(*entry.replica)) agents.clear();
        if (!agents.empty()) entry.kind = Kind::routine;
        agents.insert(*entry.replica);
    }
}

}  // namespace

Incident incident_of(const std::vector<Account>& accounts, std::vector<Entry> more) {
    Incident incident;
    incident.entries = std::move(more);
    std::set<Instant> changes;
    std::set<Ordinal> replicas;
    for (const Account& account : accounts) {
        if (account.events() == 0) continue;
        incident.events += account.events();
        incident.journals.push_back(account.replica());
        incident.entries.insert(incident.entries.end(), account.entries().begin(),
                                account.entries().end());
        add_operations(account, incident.operations);
        replicas.insert(account.replica());
        changes.insert(*account.last());
        for (const auto& [from, to, view] : account.views()) {
            changes.insert({from, to});
            for (const auto& [replica, health] : view.members)
                replicas.insert(replica);
        }
        for (const auto& [replica, health] : account.view().members)
            replicas.insert(replica);
    }
    if (changes.empty()) return incident;
    for (const Entry& entry : incident.entries)
        if (entry.at < *changes.begin()) changes.insert(entry.at);
    changes.insert(*changes.rbegin() + microseconds(1));  // so that the last event has an effect
    std::ranges::sort(incident.journals);
    incident.from = *changes.begin();
    incident.to = *changes.rbegin();
    for (const Ordinal replica : replicas)
        incident.lanes.push_back({replica});

    for (auto next = std::next(changes.begin()); next != changes.end(); ++next) {
        const Instant from = *std::prev(next);
        Views views;
        for (const Account& account : accounts)
            if (const View* view = view_at(account, from, incident.to))
                views[account.replica()] = view;
        for (Lane& lane : incident.lanes) {
            extend(lane.health, from, *next, health_in(views, lane.replica));
            const auto own = views.find(lane.replica);
            extend(lane.phase, from, *next,
                   own == views.end() ? std::string() : own->second->phase);
        }
        extend(incident.quorum, from, *next, quorum_in(views, replicas));
        if (const auto leader = leader_in(views)) extend(incident.leaders, from, *next, *leader);
    }
    for (const Account& account : accounts)
        if (incident.parked.empty() && !account.view().exited && !account.parked().empty() &&
            account.events() != 0)
            incident.parked =
                named(account.replica()) + " was last seen parked (" + account.parked() + ")";
    std::set<Ordinal> voters;
    for (const Account& account : accounts)
        if (const View* view = view_at(account, *std::prev(changes.end(), 2), incident.to);
            view != nullptr && !view->exited)
            voters.insert(view->voters.begin(), view->voters.end());
    for (Lane& lane : incident.lanes)
        lane.is_outside = !voters.empty() && !voters.contains(lane.replica) &&
                          lane.health.back().value != Health::learner &&
                          lane.health.back().value != Health::serving;
    mark_founding(incident.quorum);
    mark_founders(incident.quorum.front(), incident.lanes);
    incident.quorum = with_whole_stops(incident.quorum);
    for (const Lane& lane : incident.lanes)
        add_dropouts(lane, accounts, incident);
    std::ranges::stable_sort(incident.entries, {}, &Entry::at);
    count_alarms_once(incident.entries);
    return incident;
}

}  // namespace quorate::incident
