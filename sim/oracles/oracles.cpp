#include "sim/oracles/oracles.hpp"

#include <algorithm>
#include <utility>

#include "core/explain.hpp"
#include "core/facts/memory.hpp"
#include "core/rules/quorum.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// The writes that the member holds, by number. Committed entries count before they are applied.
std::vector<bool> committed_by(const Process& p, const EtcdData& data) {
    std::vector<bool> holds = p.has;
    for (std::uint64_t i = p.applied; i < data.commit; ++i) {
        if (data.log[i].kind != EntryKind::write) continue;
        if (holds.size() <= data.log[i].payload) holds.resize(data.log[i].payload + 1);
        holds[data.log[i].payload] = true;
    }
    return holds;
}

// A member answers an append below its commit with that commit, whatever its entries are. So a
// leader counts one that has committed other entries as a copy of its own [raft
// handleAppendEntries]. Only a quorum that went back unnoticed can lead to that.
bool has_committed_other_entries(const EtcdData* voter, const EtcdData& leader) {
    if (voter == nullptr || voter->cluster != leader.cluster) return false;
    const std::uint64_t index = std::min(voter->commit, leader.last_index());
    return voter->term_at(index) != leader.term_at(index);
}

}  // namespace

namespace {

// After the record went back, agents that read it before know more than it says.
bool some_agent_knows_that_it_ran(const World& world, const View& view) {
    return std::any_of(world.agents.begin(), world.agents.end(), [&](const auto& agent) {
        const auto& record = agent->state().facts.record;
        const ReplicaEntry* entry = record ? record->replicas.find(Ordinal{view.ordinal}) : nullptr;
        return agent->alive() && entry != nullptr && entry->member_id == view.id &&
               entry->high_water != LogPosition{};
    });
}

// The agent runs, and was connected to the other for long enough to have reported what it knows.
bool exchanges_reports(const World& world, std::uint8_t by, std::uint8_t o) {
    const Agent& agent = *world.agents[o];
    const Instant lately = world.kernel.now - unknowable;
    return agent.alive() && !agent.frozen() && agent.runs_since() <= lately &&
           world.network.linked(by, o) && world.network.linked(o, by) &&
           world.network.linked_since(by, o) <= lately;
}

bool no_agent_knows_more(const World& world, std::uint8_t by) {
    const auto& there = world.store.record;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const auto& known = world.agents[o]->state().facts.record;
        const bool newer = known && (!there || known->lineage != there->lineage ||
                                     there->revision < known->revision);
        if (newer && exchanges_reports(world, by, o)) return false;
    }
    return true;
}

// The first leader was elected after an agent may have decided to start its etcd.
bool formed_just_now(const World& world) {
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const EtcdData* data = world.cluster.data(o);
        const Instant since = world.oracles.leads_since(o);
        if (data != nullptr && since != Instant{} && since + unknowable > world.kernel.now &&
            data->term_at(world.store.record->founders.size() + 1) == data->term)
            return true;
    }
    return false;
}

// If a member's log continues after the founding entries, it knows that a quorum of founders ran.
bool some_member_saw_it_form(const World& world, std::uint8_t by, const EtcdData& data) {
    if (!world.store.record) return false;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const EtcdData* theirs = world.cluster.data(o);
        if (o == by || theirs == nullptr || theirs->cluster != data.cluster) continue;
        if (theirs->last_index() > world.store.record->founders.size() &&
            exchanges_reports(world, by, o) && !formed_just_now(world))
            return true;
    }
    return false;
}

}  // namespace

bool Oracles::lives(std::uint8_t o, Instant decided) {
    return world_.cluster.serves(o) ||
           excused(Excuse::just_failed, "S1", served_at_[o] + unknowable > decided);
}

void Oracles::removal_asked(std::uint8_t leader, MemberId target) {
    ++findings_.counts.removals;
    const Process& p = world_.cluster.process(leader);
    std::size_t voters = 0;
    std::size_t live = 0;
    const auto is_target = [&](const View& view) { return view.id == target && !view.learner; };
    bool learner_in_hand = false;
    check_succession(leader, target);
    if (std::ranges::none_of(p.conf, is_target)) return;
    // A machine that freezes may send the request long after its agent decided. A person removes a
    // member at once.
    const auto issued = removal_issued_.find(target.value);
    const Instant decided =
        issued == removal_issued_.end() || world_.by_hand ? world_.kernel.now : issued->second;
    for (const View& view : p.conf) {
        if (view.learner) {
            learner_in_hand |= view.id != target;
            continue;
        }
        if (view.id == target) continue;
        ++voters;
        const std::uint8_t o = view.ordinal;
        if (!lives(o, decided)) continue;
        if (!lost_[o] || excused(Excuse::hidden_loss, "S1", looks_honest_[o]) ||
            excused(Excuse::just_failed, "S1", lost_at_[o] + unknowable > world_.kernel.now))
            ++live;
    }
    const EtcdData* leading = world_.cluster.data(leader);
    if (leading != nullptr && leading->id == target)
        world_.coverage.is_true(Sometimes::a_leader_is_removed);
    ++findings_.counts.voters_out;
    if (live < quorum(voters))
        report("S1", "removal of " + hex(target) + " leaves " + std::to_string(live) + " of " +
                         std::to_string(voters) + " voters alive");
    // No agent can know yet what a person did a moment ago.
    const bool surprised =
        world_.by_hand_at != Instant{} && world_.by_hand_at + unknowable > world_.kernel.now;
    if (learner_in_hand && !excused(Excuse::changed_by_hand, "S2", surprised))
        report("S2", "a voter is removed while the cluster has a learner");
}

void Oracles::probe_failed(std::uint8_t agent, std::uint8_t o) {
    probe_failed_at_[agent][o] = world_.kernel.now;
}

// To an agent, a member that it cannot connect to, or that has only just returned, is down.
bool Oracles::answers_agent(std::uint8_t agent, std::uint8_t o) const {
    return world_.cluster.process(o).answers() &&
           probe_failed_at_[agent][o] + unknowable < world_.kernel.now;
}

// S13, for members: a removed one that does not know of its removal takes no space of the cluster.
void Oracles::disarming_nospace(std::uint8_t agent) {
    ++findings_.counts.disarms;
    const auto leader = world_.cluster.able_leader();
    if (!leader) return;
    for (const View& view : world_.cluster.process(*leader).conf) {
        const EtcdData* data = world_.cluster.data(view.ordinal);
        if (data == nullptr || data->file_mib * 5 <= world_.config.quota_mib * 4) continue;
        if (!excused(Excuse::silent_member, "S13", !answers_agent(agent, view.ordinal)))
            report("S13", "NOSPACE is disarmed while " + name(view.ordinal) + " holds " +
                              std::to_string(data->file_mib) + " MiB");
    }
}

// S9: the learner holds the same content as the leader.
void Oracles::promotion_asked(std::uint8_t leader, MemberId target) {
    ++findings_.counts.promotions;
    const Process& p = world_.cluster.process(leader);
    for (const View& view : p.conf) {
        if (view.id != target) continue;
        const Revision at = world_.cluster.revision(view.ordinal);
        const auto learner = world_.cluster.hash_at(view.ordinal, at);
        const auto leading = world_.cluster.hash_at(leader, at);
        const ReplicaEntry* entry = world_.store.record
                                        ? world_.store.record->replicas.find(Ordinal{view.ordinal})
                                        : nullptr;
        const bool untold =
            entry != nullptr && entry->member_id == target && entry->high_water == LogPosition{};
        if (untold && !excused(Excuse::lost_record, "S9",
                               record_is_in_doubt() && some_agent_knows_that_it_ran(world_, view)))
            report("S9", "the learner " + hex(target) +
                             " is promoted before the record shows that it ran");
        const Process& leads = world_.cluster.process(leader);
        const auto match = std::find_if(leads.progress.begin(), leads.progress.end(),
                                        [&](const Progress& one) { return one.id == target; });
        if (match != leads.progress.end() &&
            match->match * 10 < world_.cluster.data(leader)->last_index() * 9)
            report("S9", "the learner " + hex(target) + " has " + std::to_string(match->match) +
                             " of " + std::to_string(world_.cluster.data(leader)->last_index()) +
                             " entries");
        // No agent can have compared values that changed just now, or the content of a new leader.
        if (leads_since_[leader] + unknowable > world_.kernel.now) continue;
        const bool surprised =
            world_.changed_at != Instant{} && world_.changed_at + unknowable > world_.kernel.now;
        const bool differs = learner && leading && learner->hash != leading->hash;
        if (differs && !excused(Excuse::just_changed, "S9", surprised))
            report("S9", "the learner " + hex(target) + " differs in content from its leader");
    }
}

// This agent knows from its record or its volume that a cluster other than `than` was founded.
bool Oracles::knows_another_cluster(std::uint8_t o, const Lineage& than) const {
    const auto& identity = world_.volumes[o].identity;
    if (identity && identity->record && identity->lineage != than && world_.volumes[o].data)
        return true;
    const Lineage known = founded_cluster(world_.agents[o]->state().facts, {});
    return !known.value.empty() && known != than;
}

// The record of an earlier cluster may be lost, or be from before its founding. `by` names the
// founders. Every agent that has run and been connected to it for long enough has reported what it
// knows. If none of them knows a cluster, no agent within reach can know that there was one. An
// agent that knows of no cluster asks only the desired replicas.
void Oracles::naming_founders(std::uint8_t by, const Lineage& lineage) {
    bool known = knows_another_cluster(by, lineage);
    for (std::uint8_t o = 0;
         o < std::min<std::size_t>(Network::size, world_.store.desired.replicas); ++o)
        known |= o != by && exchanges_reports(world_, by, o) && knows_another_cluster(o, lineage);
    no_agent_knew_ = record_is_in_doubt() && !known;
}

bool Oracles::founded(ClusterId cluster) const {
    return std::find(clusters_.begin(), clusters_.end(), cluster) != clusters_.end();
}

ClusterId Oracles::founded_as(ClusterId cluster) const {
    const auto rebuilt = founded_as_.find(cluster);
    return rebuilt != founded_as_.end() ? rebuilt->second : cluster;
}

// S3: one cluster is founded in a life, and a founder founds once. If no agent can know of the
// first cluster, its writes are excused: only volumes that do not run can hold them.
void Oracles::founding(std::uint8_t o, const EtcdData& data) {
    ++findings_.counts.founded;
    const bool known = founded(data.cluster);
    const bool second = !known && !clusters_.empty();
    const bool again = known && ran_.count(data.id.value) > 0;
    // The record is from before the member's first start, and the volume lost what it founded then.
    const bool before_first_start =
        again && record_is_in_doubt() && lost_[o] && no_agent_knows_more(world_, o) &&
        !some_member_saw_it_form(world_, o, data) && !some_agent_remembers(o, data.id, data.last());
    if (excused(Excuse::unknown_cluster, "S3", (second && no_agent_knew_) || before_first_start)) {
        founded_unaware_at_ = world_.kernel.now;
        for (std::uint8_t other = 0; other < Network::size; ++other)
            silent_at_founding_[other] =
                !world_.agents[other]->alive() || world_.agents[other]->frozen();
        forgive_all(Excuse::unknown_cluster);
        forget_revisions();  // the new cluster counts its revisions from 1, and so does a rebuild
                             // of it
        ran_.erase(data.id.value);
    } else if (second) {
        report("S3", name(o) + " founds a second cluster");
    } else if (again && !excused(Excuse::unseen_rollback, "S3", no_agent_can_detect(o, data))) {
        report("S3", name(o) + " founds the same cluster a second time");
    }
    if (!known) clusters_.push_back(data.cluster);
}

void Oracles::ended(std::uint8_t o) {
    const EtcdData* data = world_.cluster.data(o);
    if (data == nullptr) return;
    Ran& ran = ran_[data->id.value];
    if (ran.reached <= data->last()) ran = Ran{data->last(), data->term, o};
}

void Oracles::established(std::uint8_t leader) {
    leads_since_[leader] = world_.kernel.now;
    lost_with_majority_.clear();
    check_content(leader);
}

// A configuration counts from when it is applied. That holds even if its new voter was cut off just
// before, so that nothing is ever committed under it.
void Oracles::reconfigured(std::uint8_t leader) {
    if (world_.cluster.process(leader).role == Role::leader) note_voters(leader);
}

void Oracles::note_voters(std::uint8_t leader) {
    last_voters_.clear();
    for (const View& view : world_.cluster.process(leader).conf)
        if (!view.learner) {
            last_voters_.push_back(view.ordinal);
            voted_.insert(view.id.value);
        }
}

// S4: every leader holds every acknowledged write.
void Oracles::check_content(std::uint8_t leader) {
    ++findings_.counts.leaders;
    const std::vector<bool> holds =
        committed_by(world_.cluster.process(leader), *world_.cluster.data(leader));
    const ClusterId cluster = founded_as(world_.cluster.data(leader)->cluster);
    std::uint64_t missing = 0;
    std::uint64_t first = 0;
    for (std::uint64_t write = 0; write < owed_.size(); ++write) {
        if (!owed_[write] || (write < holds.size() && holds[write])) continue;
        // Of two clusters that were founded without knowing of each other, one goes on. The other
        // is kept, and its agents park (S3). A cluster rebuilt from one owes the writes of that
        // one.
        const bool is_of_another = founded_unaware_at_ != Instant{} && founded(cluster) &&
                                   founded(promised_[write]) && promised_[write] != cluster;
        if (excused(Excuse::unknown_cluster, "S4", is_of_another)) continue;
        if (missing++ == 0) first = write;
    }
    if (missing == 0 || excused(Excuse::two_histories, "S4", holds_a_term_led_twice(leader)))
        return;
    const auto was_miscounted = [&](std::uint8_t voter) {
        return has_committed_other_entries(world_.cluster.data(voter),
                                           *world_.cluster.data(leader));
    };
    if (went_back_unaware() && std::ranges::any_of(last_voters_, was_miscounted))
        return forgive_all_but(*world_.cluster.data(leader), Excuse::two_histories);
    report("S4", name(leader) + " is the leader but lacks " + std::to_string(missing) +
                     " acknowledged writes, starting with write " + std::to_string(first));
    owed_.assign(owed_.size(), false);  // reported once
}

void Oracles::acknowledged(std::uint8_t via, std::uint64_t write) {
    // The person has given these writes up with their side. No server could know of that before the
    // sides have met (S29).
    if (world_.servers.writes_are_given_up(via)) {
        if (world_.servers.is_apart(via) && world_.servers.must_have_stopped(via))
            report(
                "S29",
                name(via) + " takes a write, although its side was given up and has met the other");
        else
            excused(Excuse::other_side, "S4", true);
        return;
    }
    ++findings_.counts.acknowledged;
    const auto writes = std::ssize(world_.cluster.process(via).hashes);
    const ClusterId cluster = world_.cluster.data(via)->cluster;
    const Revision revision = as_clients_count(*world_.cluster.data(via), writes);
    for (Revision* highest : {&highest_, &highest_of_[founded_as(cluster)]})
        *highest = std::max(*highest, revision);
    // With the record of a restore lost, the former members go on until the restored one is back.
    // What they take meanwhile is set aside with the rest of their data.
    if (restored_unaware_ != ClusterId{} && cluster != restored_unaware_) {
        if (excused(Excuse::missed_restore, "S4", lasts(restored_unaware_at_))) return;
        exposed_.push_back(write);
    }
    if (owed_.size() <= write) owed_.resize(write + 256);
    owed_[write] = true;
    promised_.resize(owed_.size());
    promised_[write] = cluster;
    saved_.resize(owed_.size());
    saved_[write] = true;
}

// S17, for the journal of a server.
void Oracles::server_decided(std::uint8_t o, const server::JournalEntry& entry) {
    if (!replays(entry))
        report("S17",
               "the server of " + name(o) + " decides otherwise when its journal is replayed");
}

void Oracles::decided(std::uint8_t agent, const State& after, const Decision& decision) {
    if (!after.facts.halted_because.empty() &&
        !excused(Excuse::halted_agent, "CORE", world_.faults.goes_on(Fault::future_event, agent)))
        report("CORE", name(agent) + ": " + after.facts.halted_because);
    for (Violation& one : violations(after, decision, findings_.counts.core))
        report(one.id.c_str(), "the core's own check failed on " + name(agent) + ": " + one.what);
    check_lost_writes(agent, after.facts, decision);
}

void Oracles::released(std::uint8_t agent, CommandId command, CommandId committed) {
    ++findings_.counts.released;
    if (command > committed)
        report("S16", name(agent) + " carries out command " + std::to_string(command.value) +
                          " before its journal record is on disk");
}

void Oracles::note_service(std::uint8_t o) {
    const Instant now = world_.kernel.now;
    const bool is_hidden =
        world_.cluster.asks_for_passwords() && world_.config.auth_hides_service();
    if (!world_.cluster.serves(o) || excused(Excuse::passwords, "S12", is_hidden)) {
        serves_since_[o] = Instant{};
        return;
    }
    if (serves_since_[o] == Instant{}) serves_since_[o] = now;
    served_at_[o] = now;
    if (serves_since_[o] + unknowable < now) steady_at_[o] = now;
}

void Oracles::after_event() {
    if (topology_seen_ == world_.cluster.topology()) return;
    topology_seen_ = world_.cluster.topology();
    if (!world_.network.whole()) ++findings_.counts.cuts;
    std::uint32_t able = 0;
    std::string committers;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        note_service(o);
        if (!world_.cluster.able(o)) continue;
        if (excused(Excuse::other_side, "S3", world_.servers.etcd_is_apart(o))) continue;
        // The founders could not ask this replica, which gets no more clients.
        const bool was_not_asked = silent_at_founding_[o] && !world_.desires(o);
        if (excused(Excuse::two_clusters, "S3", was_not_asked && founded_unaware())) continue;
        ++able;
        committers += " " + std::to_string(int{o});
        note_voters(o);
    }
    if (able > 0) ++findings_.counts.able;
    // For a restore without a quorum, a person has vouched that the silent replicas are down.
    if (able > 1 && !excused(Excuse::vouched_down, "S3", lasts(restored_without_quorum_at_)))
        report("S3", "several leaders can commit at once: replicas" + committers);
}

void Oracles::observed(std::uint8_t agent, const Observation& observation) {
    if (is_shelved_[agent]) old_data_returns(agent);
    knowledge_.observed(agent, observation);
    // The member may have served only during this probe.
    const auto* probed = std::get_if<ReplicaProbed>(&observation);
    if (probed != nullptr && probed->ordinal == Ordinal{agent} && world_.cluster.serves(agent))
        served_at_[agent] = world_.kernel.now;
    const auto* ended = std::get_if<CommandEnded>(&observation);
    if (ended == nullptr) return;
    intents_.observed(agent, *ended);
    if (const auto* compared = std::get_if<ContentCompared>(&ended->result))
        contents_.observed(agent, ended->id, *compared);
}

void Oracles::audit() {
    if (has_other_desired()) scaled_at_ = world_.kernel.now;
    desired_seen_ = world_.store.desired;
    const auto leader = world_.cluster.able_leader();
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        note_service(o);
        if (!world_.reaches_store(o)) store_cut_at_[o] = world_.kernel.now;
        if (world_.faults.goes_on(Fault::crash_loop, o)) crash_loop_at_[o] = world_.kernel.now;
    }
    note_healing();
    contents_.audit();
    detection_.audit();
    peace_.audit();
    intents_.audit();
    if (!leader) return;
    const EtcdData& theirs = *world_.cluster.data(*leader);
    for (const View& view : world_.cluster.process(*leader).conf) {
        if (!lost_[view.ordinal] || view.learner || !world_.cluster.serves(view.ordinal)) continue;
        const EtcdData& data = *world_.cluster.data(view.ordinal);
        const bool has_all = data.term == theirs.term && data.commit >= theirs.commit;
        if (data.id == view.id && has_all && data.damage == Damage::none &&
            !record_reveals_loss(view.ordinal))
            lost_[view.ordinal] = false;
    }
}

// S17: the journal, folded again through the same step, gives the same decisions. Checks all but
// the newest `kept` records, and replaces the checked ones by the state that they fold to.
void Oracles::refold(Journal& journal, std::size_t kept) {
    const auto end = journal.records.end() - static_cast<std::ptrdiff_t>(kept);
    bool same = true;
    for (auto record = journal.records.begin(); record != end; ++record) {
        Step again = quorate::step(std::move(journal.folded), record->event);
        ++findings_.counts.replayed;
        const bool other = again.decision != record->decision;
        if (other && same)
            report("S17", "the journal of " + name(journal.owner) +
                              " gives a different decision when replayed, at event " +
                              std::to_string(record->event.seq.value));
        same &= !other;
        journal.folded = std::move(again.next);
    }
    journal.records.erase(journal.records.begin(), end);
}

void Oracles::finish() {
    if (const auto leader = world_.cluster.able_leader()) check_content(*leader);
    for (Volume& volume : world_.volumes)
        refold(volume.journal, 0);
    check_lost_writes_in_backup();
}

}  // namespace quorate::sim
