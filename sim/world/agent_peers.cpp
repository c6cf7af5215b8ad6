// The simulated agent's exchange with its peers: the same reports as adapters/agent/peers.cpp, sent
// at the same times, over the network that the etcds use. A report takes time, can be cut off, and
// is lost if the agent that it is for ends.
#include <algorithm>

#include "core/facts/doubts.hpp"
#include "core/facts/growth.hpp"
#include "core/facts/history.hpp"
#include "core/facts/memory.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

constexpr Span asking_period = milliseconds(200);

void claim_more_than_there_is(Remembered& one) {
    one.position.term.value += 50;
    one.position.index.value += 1'000'000;
}

// The report of an agent that has a bug, or whose key was stolen.
void falsify(PeerReport& report, std::uint32_t how, Instant now) {
    if (how == 0)
        for (auto& [ordinal, one] : report.others)
            claim_more_than_there_is(one);
    if (how == 1) claim_more_than_there_is(report.self);
    if (how == 2)
        for (auto& [ordinal, one] : report.others)
            one.member_id.value ^= 1;
    if (how == 3)
        for (auto& [ordinal, one] : report.others)
            ++one.epoch.value;
    if (how == 4) {
        report.self = {};
        report.others.clear();
        report.founded = {};
    }
    if (how != 5) return;
    report.content = ContentFound{report.self.epoch, now, Span{}, {}, {report.self.member_id}};
    for (const auto& [ordinal, one] : report.others)
        report.content->doubted.push_back(one.member_id);
    std::sort(report.content->doubted.begin(), report.content->doubted.end());
}

}  // namespace

void Agent::begin_peers() {
    runs_since_ = world_.kernel.now;
    former_start_ = state().facts.started_at;
    boot_ = world_.kernel.streams.draw(self_, Purpose::peer_delay);
    sequence_ = 0;
    own_ = {};
    found_identities_.reset();
    memory_.fill({});
    lineage_ = {};
    for (Peer& peer : peers_)
        peer = Peer{};
    for (ReportInTransit& sent : in_transit_)
        sent.free = true;
    for (const auto& [ordinal, fact] : state().facts.peers) {
        if (!fact.report.lineage.value.empty()) lineage_ = fact.report.lineage;
        remember(memory_[ordinal.value], fact.report.self);
    }
    tick_peers();
}

std::optional<Reach> Agent::reach_so_far() const {
    const Facts& facts = state().facts;
    return facts.started_at == former_start_ ? std::nullopt : own_reach(facts);
}

void Agent::tick_peers() {
    exchange();
    Happening next;
    next.kind = Kind::peers;
    next.target = self_;
    next.guard = life_;
    const bool asking =
        std::any_of(peers_.begin(), peers_.end(), [](const Peer& peer) { return peer.asked; });
    const Span period = world_.config.policy.probe_period;
    world_.kernel.schedule(asking ? std::min(period, asking_period) : period, next);
}

void Agent::exchange() {
    if (world_.config.policy.peers_wait == Span{}) return;
    const Facts& facts = state().facts;
    if (facts.record && is_founded(*facts.record) && facts.record->lineage != lineage_) {
        lineage_ = facts.record->lineage;
        own_ = {};
        memory_.fill({});
    }
    if (!can_report(facts, lineage_)) return;
    const Remembered present = own_report(facts, world_.cluster.status(self_));
    remember(own_, present);
    correct(own_, present);
    found_identities_ = without_growth(own_finding(state(), now()));
    const std::optional<Reach> reach = reach_so_far();
    for (const Ordinal ordinal : state().probed) {
        const auto o = static_cast<std::uint8_t>(ordinal.value);
        if (o == self_) continue;
        const Peer& peer = peers_[o];
        const bool beat =
            world_.kernel.now >= peer.reported_at + world_.config.policy.heartbeat_period;
        const bool news = peer.reported != own_ || peer.reported_content != found_identities_ ||
                          peer.reported_reach != reach;
        const bool due = news || beat || peer.reported_at == Instant{};
        // An agent that knows no cluster sends reports only for AskPeers.
        if (peer.asked || (due && !lineage_.value.empty())) send_report(o, false);
    }
}

// Reuses the memory of an earlier report, because reports are written every second.
void Agent::write_report(PeerReport& report) {
    report.lineage = lineage_;
    report.boot = boot_;
    report.sequence = ++sequence_;
    report.self = own_;
    report.founded = founded_cluster(state().facts, lineage_);
    report.record = founded_record(state().facts);
    report.reach = reach_so_far();
    report.sync_time = posted_syncs_ ? std::optional(posted_syncs_->median) : std::nullopt;
    report.feature_level = state().facts.settings.feature_level;
    report.site = world_.config.site_of(self_);
    report.first_served = first_served_of(state().facts, own_);
    report.content = own_finding(state(), now());
    report.others.clear();
    for (std::uint8_t o = 0; o < Cluster::size; ++o)
        if (memory_[o].member_id.value != 0) report.others[Ordinal{o}] = memory_[o];
    if (false_reports_) {
        falsify(report, *false_reports_, now());
        reported_falsely_at_ = world_.kernel.now;
        world_.faults.felt(Fault::false_reports);
    }
}

void Agent::send_report(std::uint8_t peer, bool answered) {
    Agent& other = *world_.agents[peer];
    if (!other.alive_ || !world_.network.linked(self_, peer)) return;
    peers_[peer].reported = own_;
    peers_[peer].reported_content = found_identities_;
    peers_[peer].reported_reach = reach_so_far();
    peers_[peer].reported_at = world_.kernel.now;
    ReportInTransit& sent = other.put_in_transit();
    write_report(sent.report);
    // The real agent notes what it has sent, so the truth is news once a false report has ended.
    if (false_reports_) peers_[peer].reported_content = without_growth(sent.report.content);
    sent.from = self_;
    sent.answered = answered;
}

// Schedules a report to this agent, and returns it for the sender to fill in.
Agent::ReportInTransit& Agent::put_in_transit() {
    std::uint32_t slot = 0;
    while (slot < in_transit_.size() && !in_transit_[slot].free)
        ++slot;
    if (slot == in_transit_.size()) in_transit_.emplace_back();
    in_transit_[slot].free = false;
    Happening next;
    next.kind = Kind::peer_report;
    next.target = self_;
    next.guard = life_;
    next.payload = slot;
    world_.kernel.schedule(world_.kernel.streams.between(self_, Purpose::peer_delay,
                                                         milliseconds(1), milliseconds(15)),
                           next);
    return in_transit_[slot];
}

void Agent::deliver_report(std::uint32_t slot) {
    ReportInTransit& sent = in_transit_[slot];
    sent.free = true;  // no report to this agent is written while it reads
    if (!world_.network.linked(self_, sent.from)) return;
    if (!can_report(state().facts, lineage_)) return;
    last_report_.founded = founded_cluster(state().facts, lineage_);
    if (of_other_clusters(last_report_, sent.report)) return;
    // A report is answered with what this agent knew before it.
    if (!sent.answered) send_report(sent.from, true);
    receive_report(sent.from, sent.report);
}

void Agent::receive_report(std::uint8_t from, const PeerReport& report) {
    if (report.lineage == lineage_) remember(memory_[from], report.self);
    Peer& peer = peers_[from];
    const auto number = std::pair(report.boot, report.sequence);
    if (number.first != peer.newest.first || number > peer.newest) {
        peer.newest = number;
        if (serves_beside(state().facts, Ordinal{from})) correct(memory_[from], report.self);
    }
    const Instant now = world_.kernel.now;
    last_report_ = report;
    last_report_ = without_growth(std::move(last_report_));
    const bool changed = !peer.posted || peer.posted_identities != last_report_;
    const bool grown =
        peer.posted && (peer.posted->self != report.self || peer.posted->others != report.others ||
                        peer.posted->content != report.content);
    const bool due = (grown || !report.site.empty()) &&
                     now >= peer.posted_at + world_.config.policy.heartbeat_period;
    if (!std::exchange(peer.asked, false) && !changed && !due) return;
    peer.posted = report;
    peer.posted_identities = last_report_;
    peer.posted_at = now;
    post(PeerReported{Ordinal{from}, report});
}

}  // namespace quorate::sim
