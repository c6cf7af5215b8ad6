// Questions about facts, and how far each answer can be trusted (S12). What destroys anything needs
// a linearizable answer that is still current.
#pragma once

#include <optional>
#include <vector>

#include "core/model/state.hpp"

namespace quorate {

// A voter that serves linearizable reads, or a learner that answers.
bool healthy(const MemberStatus& status);

// By its last probe, this replica serves linearizable reads.
bool serves(const Facts& facts, Ordinal ordinal);

// Some replica serves, so there is a quorum.
bool some_member_serves(const Facts& facts);

// Another replica served when it was last probed.
bool another_served(const Facts& facts);

// Another replica serves without this one, as a probe of this life found (S6). False right after a
// sleep, and right after this replica's etcd ended, until the replicas have been probed again.
bool others_serve(const State& state);

// The record cannot be written now: a write is in flight, or the store shows an older record than
// this agent knows, so that a compare-and-swap would fail.
bool record_is_busy(const State& state);

// A rebuild is ordered although a member serves. It was approved by what a replica saw that was cut
// off from the others (S3).
bool rebuild_is_void(const Facts& facts);

// A restore is past its preparation and has not ended, so no etcd may run.
bool restore_holds_etcd(const Facts& facts);

// When the member that has served longest began to serve; zero: no member serves.
Instant serves_since(const Facts& facts);

// The replica whose etcd reports itself as the leader and serves; nullopt: unknown.
std::optional<Ordinal> leader_of(const Facts& facts);

// The record gives this replica the turn to restart.
inline bool has_own_turn(const Facts& facts) {
    return facts.record && facts.record->turn == facts.settings.self;
}

// The members that CORRUPT alarms name, as reported by any member, sorted; 0: an alarm that names
// no member.
std::vector<MemberId> accused(const Facts& facts);

// The best replica to send a membership command through: the leader, else any that serves.
std::optional<Ordinal> best_via(const Facts& facts);

// How far this member's log is on disk for certain. For a member that serves, the reported term is
// that of the last entry, because its linearizable read waited for an entry of that term. Any other
// member may report a higher term: it may campaign in vain, or learn (docs/etcd-facts.md#status).
// So its position gets term 0, which ranks lowest.
//
// The index of a member that serves is synced as well. A member reports an index before it has
// synced it, but it answers its next read from a later Ready, and it saves one Ready before it
// takes the next (etcd v3.5 etcdserver/raft.go, raftNode.start).
LogPosition position_of(const MemberStatus& status);

// The newest record that this agent knows, also from earlier lives. The record of a cluster that
// still gathers does not replace that of a founded one.
const std::optional<ClusterRecord>& newest_record(const Facts& facts);

// This agent's own entry in the record, nullptr when there is none.
const ReplicaEntry* own_entry(const Facts& facts);

// The record was made for a cluster in another place, which may still run there. An etcd that
// starts on the copied data would join the raft traffic of that cluster.
bool is_copy(const Facts& facts);

bool is_founder(const ClusterRecord& record, Ordinal ordinal);

// This replica has the only member that the record names. No other member could admit it again, so
// its data stays where it is.
bool is_sole_member(const Facts& facts);
// Every other member has asked to be admitted anew, because its volume is empty. Needs a record.
bool no_other_holds_data(const Facts& facts);

// An etcd was found running and is not reattached yet. The report of the volume is needed to judge
// it.
bool awaits_reattachment(const State& state);

// The last exit of etcd said that its member was removed.
bool etcd_was_removed(const Facts& facts);

// The replica of a listed member: the one for which the record has its id, since a person may
// change peer URLs. A member that the record lacks is found by its peer URL, or else by the replica
// whose etcd answers with its id. Never by name (docs/etcd-facts.md#identity).
std::optional<Ordinal> ordinal_of(const Facts& facts, const ListedMember& member);

const ListedMember* find_member(const MemberList& list, MemberId id);

// Their ids, in the order of the list.
std::vector<MemberId> voters_of(const MemberList& list);

// The newest member list: the linearizable one while it is current, else the one that this
// replica's etcd knows. nullptr: there is none. It is a hint, unless `list_is_evidence` holds.
const MemberList* newest_list(const Facts& facts);

// A command of this kind is in flight.
template <class Body>
bool in_flight(const State& state) {
    for (const auto& [id, command] : state.in_flight)
        if (std::holds_alternative<Body>(command.body)) return true;
    return false;
}

// When every replica has been probed again after this agent's last sleep; zero: it never slept.
// Before that, older answers do not count and the agent does not change the membership.
Instant awake_since(const Facts& facts);

// A timer that is later than this shows that the agent slept. Right after a sleep half of it is
// enough: short sleeps in a row would leave no time to probe.
Span asleep_at_most(const State& state);
// At `now` the timer is later than that, also when no event has come since.
bool overslept(const State& state, Instant now);

// The member list is linearizable, of this epoch's cluster, and nothing may have changed it since.
bool list_is_evidence(const State& state);

// Compares the content of the learner that is being added with its leader's, at one revision (S9,
// docs/etcd-facts.md#empty-joiner).
//
// `none`: not compared yet, not comparable, or equal at too old a revision, which says nothing of
// later writes.
//
// `undecided`: the hashes differ, or the learner stays at an old revision although it has applied
// the leader's whole log. The latter shows a learner that joined a log without its history: it
// stays at revision 1, where it equals every other member.
HashVerdict learner_compared(const State& state);

// The replicas that this agent should probe: those that are desired, that have a member in the
// record, or that have a listed member. A voter counts until it is removed, whatever the record
// says of it.
std::vector<Ordinal> ordinals_of_interest(const Facts& facts);

}  // namespace quorate
