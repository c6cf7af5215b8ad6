// A small world for tests of the pure core: three replicas in a formed cluster, and states of their
// agents. Every builder returns a complete value, and a test changes only what it is about.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/base/names.hpp"
#include "core/explain.hpp"
#include "core/lifecycles/alarm.hpp"
#include "core/lifecycles/backup.hpp"
#include "core/lifecycles/cluster.hpp"
#include "core/lifecycles/lease.hpp"
#include "core/lifecycles/member.hpp"
#include "core/lifecycles/membership_change.hpp"
#include "core/lifecycles/process.hpp"
#include "core/lifecycles/replica.hpp"
#include "core/lifecycles/space.hpp"
#include "core/lifecycles/turn.hpp"
#include "core/lifecycles/volume.hpp"
#include "core/model/observation.hpp"
#include "core/model/state.hpp"
#include "core/rules/looking.hpp"
#include "core/rules/waking.hpp"
#include "core/step.hpp"

namespace quorate::test {

inline constexpr Instant now{1'000'000'000};

inline MemberId member_id(std::uint32_t ordinal) { return MemberId{100 + ordinal}; }
inline std::string peer_url(std::uint32_t ordinal) {
    return "https://quorate-" + std::to_string(ordinal) + ":2380";
}

inline Settings settings(std::uint32_t self = 0, std::uint32_t replicas = 5) {
    Settings settings;
    settings.self = Ordinal{self};
    for (std::uint32_t i = 0; i < replicas; ++i)
        settings.addresses.push_back({"quorate-" + std::to_string(i), peer_url(i),
                                      "https://quorate-" + std::to_string(i) + ":2379"});
    settings.etcd_version = Version{3, 6, 11};
    return settings;
}

inline ReplicaEntry entry(std::uint32_t ordinal) {
    ReplicaEntry entry;
    entry.member_id = member_id(ordinal);
    entry.nonce = Nonce{70 + ordinal};
    entry.high_water = {Term{3}, LogIndex{500}};
    entry.claim = VolumeClaim::holding;
    entry.etcd_version = Version{3, 6, 11};
    return entry;
}

inline ClusterRecord record(std::uint32_t replicas = 3) {
    ClusterRecord record;
    record.revision = RecordRevision{40};
    record.lineage = Lineage{"0c6e"};
    record.epoch = Epoch{2};
    record.stage = RecordStage::formed;
    record.token = "0c6e-2";
    record.cluster_id = ClusterId{9};
    for (std::uint32_t i = 0; i < replicas; ++i) {
        record.founders.push_back(Ordinal{i});
        record.replicas[Ordinal{i}] = entry(i);
    }
    return record;
}

// The volume of a replica of `record()` that stopped cleanly.
inline DiskReport disk(std::uint32_t ordinal = 0) {
    DiskReport disk;
    disk.shape = DiskShape::whole;
    disk.identity = VolumeIdentity{
        Lineage{"0c6e"}, Epoch{2}, Ordinal{ordinal}, Nonce{70 + ordinal}, true, {}, {}};
    disk.member_id = member_id(ordinal);
    disk.cluster_id = ClusterId{9};
    disk.last = {Term{3}, LogIndex{600}};
    disk.first_index = LogIndex{1};
    return disk;
}

inline MemberStatus serving_status(std::uint32_t ordinal, std::uint32_t leader = 0) {
    MemberStatus status;
    status.answers = true;
    status.serves = true;
    status.member_id = member_id(ordinal);
    status.cluster_id = ClusterId{9};
    status.leader = member_id(leader);
    status.term = Term{3};
    status.index = LogIndex{500};
    status.applied = LogIndex{500};
    status.revision = Revision{490};
    status.version = Version{3, 6, 11};
    return status;
}

inline MemberStatus learner_status(std::uint32_t ordinal) {
    MemberStatus status = serving_status(ordinal);
    status.serves = false;
    status.learner = true;
    return status;
}

inline ListedMember listed(std::uint32_t ordinal, bool learner = false) {
    return {member_id(ordinal), "quorate-" + std::to_string(ordinal), {peer_url(ordinal)}, learner};
}

inline MemberList list_of(std::uint32_t voters) {
    MemberList list{Freshness::linearizable, ClusterId{9}, {}};
    for (std::uint32_t i = 0; i < voters; ++i)
        list.members.push_back(listed(i));
    return list;
}

inline void probe(State& state, std::uint32_t ordinal, MemberStatus status) {
    ProbeFact& fact = state.facts.probes[Ordinal{ordinal}];
    fact.status = status;
    fact.at = fact.healthy_since = fact.quiet_since = state.now;
}

// The agent of replica `self`. All members serve, the member list is current, the agent holds
// the lease, and the other agents have reported in this life.
inline State state(std::uint32_t self = 0, std::uint32_t replicas = 3) {
    State state;
    state.seq = EventSeq{10};
    state.now = now;
    Facts& facts = state.facts;
    facts.settings = settings(self);
    facts.started_at = now - minutes(10);
    facts.hashes_at = now;
    facts.entropy = 77;
    facts.fresh_lineage = Lineage{"fresh"};
    facts.desired = Desired{replicas, PodManagement::parallel};
    facts.record_known = true;
    facts.record = record(replicas);
    facts.examined_at = now - minutes(9);
    facts.etcd_running = true;
    facts.etcd_pid = 4711;
    facts.stamped = Nonce{70 + self};
    facts.list = list_of(replicas);
    facts.list_current = true;
    facts.list_at = now;
    for (std::uint32_t i = 0; i < replicas; ++i) {
        probe(state, i, serving_status(i));
        state.members[member_id(i)] = {MemberPhase::voting, Ordinal{i}, now - minutes(5)};
        if (i != self) facts.peers[Ordinal{i}].at = now - minutes(9);
    }
    state.replica.phase = ReplicaPhase::serving;
    state.replica.written_at = now;
    state.volume.phase = VolumePhase::claimed;
    state.volume.nonce = Nonce{70 + self};
    state.volume.nonces = 1;
    state.process.phase = ProcessPhase::serving;
    state.lease.phase = LeasePhase::holding;
    state.lease.fence = Fence{6};
    state.cluster.phase = ClusterPhase::steady;
    state.last_command = CommandId{20};
    return state;
}

// The decision of the agent when it observes this a moment later.
inline Step observe(const State& state, Observation observation, Span passed = milliseconds(10)) {
    return step(state, {EventSeq{state.seq.value + 1}, state.now + passed, std::move(observation)});
}

// Time passes and nothing else happens: the agent's timer fires whenever it is due. Returns the
// last decision, which is made when `span` has passed.
inline Step pass(State state, Span span) {
    const Instant end = state.now + span;
    while (state.wake_at && *state.wake_at < end)
        state = observe(state, TimerFired{}, *state.wake_at - state.now).next;
    return observe(state, TimerFired{}, end - state.now);
}

// The rule that answers: "P03", "H03 refuses", or "none".
template <class Data>
std::string answer(const std::optional<Turn<Data>>& turn) {
    if (!turn) return "none";
    return rule_name(turn->rule) + (turn->verdict == Verdict::refused ? " refuses" : "");
}

// Replica `ordinal` has not answered for `span`, while the others served all the time. Its member
// has been suspect since then.
inline void silent(State& state, std::uint32_t ordinal, Span span) {
    probe(state, ordinal, {});
    state.facts.probes[Ordinal{ordinal}].quiet_since = state.now - span;
    for (auto& [other, fact] : state.facts.probes)
        if (fact.status.serves) fact.healthy_since = state.now - span;
    if (MemberState* member = state.members.find(member_id(ordinal)))
        *member = {MemberPhase::suspect, Ordinal{ordinal}, state.now - span};
}

// The rule that answers, with the commands that it gives: "A01 AcquireLease", or "C05".
template <class Data>
std::string decided(const std::optional<Turn<Data>>& turn) {
    std::string text = answer(turn);
    if (turn)
        for (const CommandBody& command : turn->commands)
            text += std::string(" ") + name_of(command);
    return text;
}
template <class Body, class Data>
Body command_of(const std::optional<Turn<Data>>& turn) {
    return std::get<Body>(turn.value().commands.at(0));
}

// This command was sent, and its outcome is not known yet.
inline void awaited(State& state, CommandBody body) {
    const CommandId id{++state.last_command.value};
    state.in_flight[id] = {id, state.now + minutes(5), std::move(body)};
}

// No member has served for `span`.
inline void none_serves(State& state, Span span) {
    for (auto& [ordinal, fact] : state.facts.probes)
        fact.status = {};
    state.facts.none_serves_since = state.now - span;
}

// The same with the next phase: "P01 StartEtcd -> starting".
template <class Data>
std::string moved(const std::optional<Turn<Data>>& turn) {
    if (!turn || turn->verdict == Verdict::refused) return answer(turn);
    return decided(turn) + " -> " + std::string(name_of_enumerator(turn->next.phase));
}

// When the agent wakes up, after all rules were asked and none answered.
inline std::optional<Instant> wakes_at(const State& state) {
    state.now.forget_next();
    turn_replica(state);
    turn_volume(state);
    turn_process(state);
    for (const auto& [id, member] : state.members)
        turn_member(state, id);
    turn_lease(state);
    turn_alarm(state);
    turn_space(state);
    turn_cluster(state);
    turn_membership_change(state);
    wanted_looks(state);
    return next_wake(state);
}

// The record's entry for this agent's replica.
inline ReplicaEntry& own(State& state) {
    return state.facts.record->replicas[state.facts.settings.self];
}

// Replica `self` before its start: no etcd runs, and the volume was examined and may be used.
inline State stopped(std::uint32_t self = 0) {
    State state = test::state(self);
    state.replica = ReplicaState{};
    state.volume = VolumeState{};
    state.process = ProcessState{};
    state.facts.etcd_running = false;
    state.facts.disk = disk(self);
    return state;
}

// All members that serve report the member of replica `ordinal` as their leader.
inline void leads(State& state, std::uint32_t ordinal, Term term = Term{3}) {
    for (auto& [other, fact] : state.facts.probes) {
        fact.status.leader = member_id(ordinal);
        fact.status.term = term;
    }
}

// The agent of replica `ordinal` reports that its volume is lost.
inline void volume_lost(State& state, std::uint32_t ordinal) {
    state.facts.record->replicas[Ordinal{ordinal}].claim = VolumeClaim::wants_admission;
}

// etcd's member list does not have the member of replica `ordinal`.
inline void unlisted(State& state, std::uint32_t ordinal) {
    std::erase_if(state.facts.list->members,
                  [&](const ListedMember& member) { return member.id == member_id(ordinal); });
}

// Replica `ordinal` has no member and asks for admission.
inline void asks_admission(State& state, std::uint32_t ordinal) {
    unlisted(state, ordinal);
    state.members.erase(member_id(ordinal));
    probe(state, ordinal, {});
    state.facts.record->replicas[Ordinal{ordinal}] = ReplicaEntry{};
    volume_lost(state, ordinal);
}

}  // namespace quorate::test
