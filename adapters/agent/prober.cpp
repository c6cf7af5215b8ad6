#include "adapters/agent/prober.hpp"

#include <algorithm>

#include "adapters/clock/clock.hpp"
#include "core/facts/growth.hpp"

namespace quorate::agent {
namespace {

// While a member does not serve, it is probed this often: a start, or the last step of a learner,
// takes only a fraction of a probe period.
constexpr Span short_period = milliseconds(200);
// A member that misses so many probes is not just restarting. Each attempt to connect builds a TLS
// context, which at the short period costs a tenth of a core.
constexpr int unanswered_when_down = 25;

// A member's storage version follows the cluster's within seconds [etcd v3.6.16
// etcdserver/server.go monitorVersionInterval]. After that, only the size of its file changes
// without an entry in the log, by a defragmentation.
constexpr int idle_probes_until_rest = 10;
constexpr int short_probes_in_a_row_max = 9;

// A member that is idle is not asked again.
std::optional<StorageStatus> storage_of(etcd::Client& client, const MemberStatus& status,
                                        const MemberStatus& before, Span deadline) {
    if (before.storage && before.applied == status.applied) return before.storage;
    const Revision known = before.storage ? before.storage->compacted : Revision{};
    const auto answer = client.storage(known, status.revision, deadline);
    const auto* storage = std::get_if<StorageStatus>(&answer);
    return storage != nullptr ? std::optional(*storage) : std::nullopt;
}

// etcd publishes its name again when this much time has passed since its start.
constexpr Span publication_limit = seconds(7);

// A closed client port accepts connections and leaves them hanging, so a call there takes its whole
// deadline. The peer port answers at once. nullopt: the client port may be open.
std::optional<MemberStatus> status_while_closed(etcd::Client& client, const std::string& peer_url,
                                                const MemberStatus& before, Instant started,
                                                Span deadline) {
    constexpr Span opens_within = milliseconds(300);
    const etcd::Publication publication = client.publication_of(peer_url, deadline);
    if (publication == etcd::Publication::none) return MemberStatus{};
    if (publication != etcd::Publication::of_learner) return std::nullopt;
    const Span ran = clock::since_boot() - started;
    const auto answer = client.reach_client_port(opens_within);
    const auto* refusal = std::get_if<Refused>(&answer);
    if (std::holds_alternative<Done>(answer) ||
        (refusal != nullptr && refusal->refusal != Refusal::not_reachable))
        return std::nullopt;
    MemberStatus status;
    status.published_after = before.published_after == Span{} ? ran : before.published_after;
    return status;
}

}  // namespace

Prober::Prober(Loop& loop, Tasks& tasks, Members& members, Settings settings, Post post,
               Names* names, std::function<bool(Ordinal)> machine_is_away)
    : loop_(loop),
      timer_(loop),
      tasks_(tasks),
      members_(members),
      settings_(std::move(settings)),
      post_(std::move(post)),
      names_(names),
      machine_is_away_(std::move(machine_is_away)) {}

void Prober::probe(const std::vector<Ordinal>& replicas) {
    std::map<std::uint32_t, Target> next;
    for (const Ordinal ordinal : replicas)
        next[ordinal.value] = targets_[ordinal.value];
    targets_ = std::move(next);
    std::erase_if(latest_, [&](const auto& entry) { return !targets_.contains(entry.first); });
    tick();
}

void Prober::stop() {
    targets_.clear();
    timer_.cancel();
    often_.cancel();
}

void Prober::own_runs(bool runs) {
    own_runs_ = runs;
    own_runs_since_ = clock::since_boot();
    latest_.erase(settings_.self.value);
    if (const auto own = targets_.find(settings_.self.value); own != targets_.end())
        own->second.unanswered = 0;
}

void Prober::forget(Ordinal ordinal) {
    const auto found = targets_.find(ordinal.value);
    if (found == targets_.end()) return;
    found->second.posted.reset();
    found->second.posted_list.reset();
    found->second.outdated = found->second.under_way;
}

void Prober::ask_anew() {
    for (auto& [ordinal, target] : targets_) {
        target.posted.reset();
        target.outdated = target.under_way;
        ask(Ordinal{ordinal});
    }
}

void Prober::ask_now(Ordinal ordinal) {
    if (targets_.contains(ordinal.value)) ask(ordinal);
}

void Prober::expect_change(Ordinal ordinal) {
    constexpr int extra_probes = 60;
    if (const auto found = targets_.find(ordinal.value); found != targets_.end())
        found->second.unanswered = -extra_probes;
    ask_often(ordinal, extra_probes);
}

void Prober::expect_change(MemberId member) {
    for (const auto& [ordinal, status] : latest_)
        if (status.member_id == member) return expect_change(Ordinal{ordinal});
}

void Prober::ask_often(Ordinal ordinal, int times) {
    if (times == 0) return;
    often_.set(milliseconds(25), [this, ordinal, times] {
        ask_often(ordinal, times - 1);
        ask_now(ordinal);
    });
}

void Prober::tick() {
    const Span period = settings_.policy.probe_period;
    const Instant now = clock::since_boot();
    const bool period_is_over = now >= period_ends_;
    if (period_is_over) period_ends_ = now + period;
    const auto is_down = [](const Target& target) {
        return target.unanswered >= unanswered_when_down;
    };
    const bool awaits_a_member = std::ranges::any_of(targets_, [&](const auto& entry) {
        const Target& target = entry.second;
        return !is_down(target) && !(target.posted && target.posted->serves);
    });
    for (const auto& [ordinal, target] : targets_)
        if (period_is_over || !awaits_a_member || !is_down(target)) ask(Ordinal{ordinal});
    timer_.set(awaits_a_member ? std::min(period, short_period) : period, [this] { tick(); });
}

// On a starved machine members answer late, but they serve. A fixed deadline would count them as
// down whenever they are a little later than before.
Span Prober::deadline() const {
    const Span needed = std::max(slow_deadline_, slowest_answer_ * 8);
    return std::max(settings_.policy.probe_period, std::clamp(needed, seconds(1), seconds(5)));
}

void Prober::note_answer_time(Span took) {
    slowest_answer_ = std::max(took, Span{slowest_answer_.us / 100 * 99});
}

// An alarm, a change of membership and the start of a member all add an entry to the log, which
// this replica's member applies too. Until then a read shows whether another member still serves.
bool Prober::is_at_rest(Ordinal other) const {
    const Target& target = targets_.at(other.value);
    const auto own = latest_.find(settings_.self.value);
    const auto theirs = latest_.find(other.value);
    if (own == latest_.end() || theirs == latest_.end() || !target.posted) return false;
    const MemberStatus& last = theirs->second;
    return idle_probes_ == idle_probes_until_rest &&
           target.short_probes < short_probes_in_a_row_max && last.serves && !last.refuses_agents &&
           !last.alarm_nospace && last.applied == own->second.applied;
}

void Prober::ask(Ordinal ordinal) {
    Target& target = targets_[ordinal.value];
    if (target.under_way) {
        target.again = true;
        return;
    }
    const bool own = ordinal == settings_.self;
    if (own && !own_runs_) return answered(ordinal, MemberStatus{}, std::nullopt);
    target.under_way = true;
    const auto last = latest_.find(ordinal.value);
    const bool is_short = !own && is_at_rest(ordinal);
    target.short_probes = is_short ? target.short_probes + 1 : 0;
    tasks_.run([this, ordinal, own, is_short, deadline = deadline(), asked = clock::since_boot(),
                started = own_runs_since_,
                listed_at = target.posted_list ? std::optional(target.listed_at) : std::nullopt,
                before = last == latest_.end() ? MemberStatus{} : last->second] {
        auto client = members_.client(ordinal);
        if (own && !before.answers && asked < started + publication_limit) {
            const std::string& peer_url = settings_.address_of(ordinal).peer_url;
            if (auto closed = status_while_closed(*client, peer_url, before, started, deadline))
                return std::function<void()>(
                    [this, ordinal, closed] { answered(ordinal, *closed, std::nullopt); });
        }
        // Both probes share the deadline, so that silence is posted no later for the short one.
        const Span short_deadline{deadline.us / 10};
        const bool is_unchanged = is_short && client->serves_as(before, short_deadline);
        const Span used = is_short ? std::min(short_deadline, clock::since_boot() - asked) : Span{};
        MemberStatus status = is_unchanged ? before : client->status(Span{deadline.us - used.us});
        if (!status.answers && members_.turn(ordinal)) {
            client = members_.client(ordinal);
            status = client->status(deadline);
        }
        // A status is taken before its read, which may have waited for the member to catch up.
        // Where a member first serves is evidence of its history (core/facts/history.hpp).
        if (own && status.serves && !before.serves) status = client->status(deadline);
        // A member that has just started, or was without a leader, is late for other reasons.
        const Span took = before.serves && status.serves ? clock::since_boot() - asked : Span{};
        if (!status.answers && !own && machine_is_away_)
            status.machine_is_away = machine_is_away_(ordinal);
        std::optional<MemberList> list;
        // The list changes only with an entry that the member applies.
        const bool is_idle = before.serves && listed_at == status.applied;
        if (own && status.answers && !status.learner && !is_idle) {
            auto answer = client->members(Freshness::local, deadline);
            if (auto* got = std::get_if<MemberList>(&answer)) list = std::move(*got);
        }
        if (own && status.serves && !status.refuses_agents)
            status.storage = storage_of(*client, status, before, deadline);
        return std::function<void()>([this, ordinal, own, took, status, list = std::move(list)] {
            note_answer_time(took);
            if (status.answers || own || names_ == nullptr)
                answered(ordinal, status, list);
            else
                was_silent(ordinal);
        });
    });
}

// Looks up the host only when the missing answer would be posted.
void Prober::was_silent(Ordinal ordinal) {
    const auto found = targets_.find(ordinal.value);
    if (found == targets_.end()) return;
    if (!found->second.outdated && !due(found->second, MemberStatus{}))
        return answered(ordinal, MemberStatus{}, std::nullopt);
    names_->ask(host_of(settings_.addresses.at(ordinal.value)), [this, ordinal](Lookup lookup) {
        MemberStatus status;
        status.unresolved = lookup == Lookup::no_answer;
        answered(ordinal, status, std::nullopt);
    });
}

void Prober::answered(Ordinal ordinal, MemberStatus status, std::optional<MemberList> list) {
    const auto found = targets_.find(ordinal.value);
    if (found == targets_.end()) return;
    Target& target = found->second;
    target.under_way = false;
    if (std::exchange(target.outdated, false)) {
        target.again = false;
        ask(ordinal);
        return;
    }
    target.unanswered = status.answers ? 0 : std::min(target.unanswered + 1, unanswered_when_down);
    if (status.storage) {
        status.storage->backed_up = backed_up_;
        status.storage->disk_free = disk_free_;
        status.storage->live = live_;
    }
    const MemberStatus before = std::exchange(latest_[ordinal.value], status);
    // The member no longer answers. First posts how far it had come, which was not posted while it
    // only grew (S8).
    if (before.answers && !status.answers && target.posted && *target.posted != before)
        post_(ReplicaProbed{ordinal, before});
    if (due(target, status)) {
        target.posted = status;
        target.posted_at = clock::since_boot();
        post_(ReplicaProbed{ordinal, status});
    }
    if (list) target.listed_at = status.applied;
    if (list && target.posted_list != list) {
        target.posted_list = list;
        post_(MembersSeen{*list});
    }
    if (std::exchange(target.again, false)) ask(ordinal);
    if (ordinal != settings_.self) return;
    const bool is_idle = status.serves && before.serves && status.applied == before.applied;
    const bool was_at_rest = idle_probes_ == idle_probes_until_rest;
    idle_probes_ = is_idle ? std::min(idle_probes_ + 1, idle_probes_until_rest) : 0;
    // The short probes of this period cannot show what the new entries have changed.
    if (was_at_rest && !is_idle)
        for (const auto& [other, its_target] : targets_)
            if (its_target.short_probes > 0) ask(Ordinal{other});
}

bool Prober::due(const Target& target, const MemberStatus& status) const {
    const bool changed = !target.posted || is_news(*target.posted, status, quota_of(settings_));
    return changed || clock::since_boot() >= target.posted_at + settings_.policy.heartbeat_period;
}

}  // namespace quorate::agent
