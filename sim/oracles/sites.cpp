// The promises about sites. They use the world's own sites, and none of core/rules/sites.hpp.
#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/rules/quorum.hpp"
#include "sim/oracles/oracles.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// One for each of these: writes stop, the site commits alone, no voter is elsewhere.
int harms_of_losing(const std::string& site, const std::vector<std::string>& voters) {
    const auto there = std::ranges::count(voters, site);
    const auto elsewhere = std::ssize(voters) - there;
    return (elsewhere <= there ? 1 : 0) + (elsewhere < there ? 1 : 0) + (elsewhere == 0 ? 1 : 0);
}

}  // namespace

// S33. No write is forgiven, so S4 and S8 judge the rebuilt cluster.
void Oracles::all_writes_promised(Ordinal survivor) {
    const auto o = static_cast<std::uint8_t>(survivor.value);
    const EtcdData* data = world_.cluster.data(o);
    if (data == nullptr || lost_[o]) return;
    world_.say("the plan says that every quorum had a survivor");
    std::vector<bool> lacked(owed_.begin(), owed_.end());
    for (const LogEntry& entry : data->log)
        if (entry.kind == EntryKind::write && entry.payload < lacked.size())
            lacked[entry.payload] = false;
    if (const auto write = std::ranges::find(lacked, true); write != lacked.end())
        report("S33", "a take-over says that nothing is lost, but " + name(o) + " lacks write " +
                          std::to_string(write - lacked.begin()));
    no_loss_promised(survivor);
}

// An order that no person has approved counts as approved only after a won tie, and then S33 holds.
void Oracles::check_take_over(std::uint8_t agent, const WriteRecord& write) {
    const auto& order = write.record.rebuild;
    const auto& before = world_.store.record;
    if (!order || write.record.given_up.empty() || write.record.is_from_copy || !before ||
        before->rebuild || world_.store.desired.size() == 1 ||
        std::ranges::contains(approved_,
                              Approval{write.record.epoch, order->survivor, order->position}))
        return;
    if (!world_.bucket.has_won_in(write.record.epoch, order->survivor) || order->bump != LogIndex{})
        return report("S35", name(agent) + " orders a rebuild that no won tie allows");
    ordered_by_tie_ = {write.record.epoch, order->survivor, order->position};
    approved_.push_back(*ordered_by_tie_);
}

// S35: once the winner rebuilds, the members that still run are no quorum of the former cluster.
void Oracles::check_rebuild_of_half(std::uint8_t o) {
    const auto& record = world_.agents[o]->state().facts.record;
    if (!record || !record->rebuild ||
        ordered_by_tie_ != Approval{record->epoch, Ordinal{o}, record->rebuild->position})
        return;
    ++findings_.counts.take_overs;
    all_writes_promised(Ordinal{o});
    const auto runs = [&](std::uint8_t voter) {
        const EtcdData* data = world_.cluster.data(voter);
        return data != nullptr && data->cluster == record->cluster_id &&
               world_.cluster.process(voter).life != Life::down;
    };
    if (static_cast<std::size_t>(std::ranges::count_if(last_voters_, runs)) >=
        quorum(last_voters_.size()))
        report("S35", name(o) + " is rebuilt while a quorum of the former cluster runs");
}

// S34, for a voter whose agent has not reported since its member fell silent.
void Oracles::check_cost_of_sites(std::uint8_t agent, MemberId removed) {
    const Facts& facts = world_.agents[agent]->state().facts;
    if (world_.config.sites == 0 || !facts.list || !facts.record || !facts.desired) return;
    const ListedMember* member = find_member(*facts.list, removed);
    if (member == nullptr || member->learner) return;
    const Ordinal replica = ordinal_of(facts, *member).value_or(no_replica);
    const ProbeFact* probe = facts.probes.find(replica);
    const PeerFact* peer = facts.peers.find(replica);
    if (!facts.desired->includes(replica) || probe == nullptr || probe->status.answers ||
        peer == nullptr || peer->at > probe->quiet_since || facts.diverged.contains(removed) ||
        std::ranges::contains(accused(facts), removed))
        return;
    for (const auto& [ordinal, entry] : facts.record->replicas)
        if (entry.claim == VolumeClaim::wants_admission) return;
    std::vector<std::string> before;
    std::vector<std::string> after;
    for (const ListedMember& listed : facts.list->members) {
        const auto ordinal = ordinal_of(facts, listed);
        if (listed.learner) continue;
        // An agent cannot weigh a site of which it has had no report.
        if (!ordinal || (ordinal->value != agent && !facts.peers.contains(*ordinal))) return;
        before.push_back(world_.config.site_of(ordinal->value));
        if (listed.id != removed) after.push_back(before.back());
    }
    for (const std::string& site : after)
        if (harms_of_losing(site, after) > harms_of_losing(site, before))
            report("S34", name(agent) + " removes " +
                              name(static_cast<std::uint8_t>(replica.value)) +
                              ", which raises the cost of losing site " + site);
}

}  // namespace quorate::sim
