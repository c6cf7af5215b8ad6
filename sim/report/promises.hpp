// The promises of Quorate, which every simulated life is checked for. S1, S2, ... are promises of
// safety and hold at every instant. L1, L3, ... are promises of liveness and hold once faults are
// over, or while they leave a quorum. Ids are never reused. tools/guarantees-doc writes
// docs/guarantees.md from this table.
#pragma once

namespace quorate::sim {

struct Promise {
    const char* id;
    const char* says;
    const char* prevents;  // what happens to a user if it does not hold
};

// clang-format off
inline constexpr Promise promises[] = {
    {"S1",   "a member is removed only if most of the remaining voters are healthy", "a repair that costs the quorum"},
    {"S2",   "membership changes one member at a time", "two repairs that together cost the quorum"},
    {"S3",   "a cluster is founded once, and two groups of its members can never both accept writes", "two clusters with different data behind one address"},
    {"S4",   "every leader holds all acknowledged writes", "data that is lost after a client's write was acknowledged"},
    {"S5",   "etcd starts under a member's ID only on the data that this member last ran with", "a member that has forgotten its vote and its log, after its disk was wiped, copied or rolled back"},
    {"S6",   "the last copy of an acknowledged write is never moved away", "a repair that destroys what could still be recovered"},
    {"S7",   "a forced rebuild takes the replica whose log reaches furthest, and only after a person approved it or asked for one replica", "more lost writes than necessary"},
    {"S8",   "after a rebuild, revisions are higher than any that clients have seen", "controllers that keep watching and never see another change"},
    {"S9",   "a learner is promoted only when its content equals the leader's", "a member that counts as a copy and holds nothing"},
    {"S10",  "replica, member, peer URL and volume belong together one to one", "two members on one volume, or two volumes for one member"},
    {"S11",  "only the agent that holds authority changes the cluster", "two agents that undo each other's repairs"},
    {"S12",  "a member is removed only on current information", "the removal of a healthy member because of an old member list"},
    {"S13",  "an alarm is disarmed only when its cause is gone", "writes to a database that is full or wrong"},
    {"S14",  "voters with different content are found, and none of them is reported ready", "reads whose answer depends on the member that is asked"},
    {"S15",  "a replica is reported ready only after a linearizable read through it succeeded", "requests to a member that cannot answer them"},
    {"S16",  "a command is carried out only after the journal has recorded it on disk", "changes that cannot be explained after a crash"},
    {"S17",  "a journal that is replayed gives the same decisions", "incidents that cannot be reproduced"},
    {"S18",  "etcd never runs on data of a newer release, and no minor release is skipped", "an upgrade after which members do not start"},
    {"S21",  "an agent issues a limited number of commands and etcd starts per minute", "a repair that runs in circles and loads the cluster"},
    {"S22",  "a simulated agent receives only information that a real agent could have", "tests that pass only because an agent had extra information"},
    {"S23",  "a planned stop never takes a voter that the quorum needs, until its time to wait is over", "a rollout that causes an outage because another pod is down"},
    {"S24",  "the data of a restore is moved in only when no quorum can serve the old data", "clients that see the old content and the restored one at the same time"},
    {"S25",  "an operation never goes back a stage or acts after its end, and a configuration is kept only after replicas have served with it", "a cancelled restore that takes effect later, or a setting with which no member starts"},
    {"S26",  "agents that keep the record without a host never lose a write of it, unless a volume is rolled back or a person gives up a majority", "two agents that act on different records"},
    {"S27",  "until all members of a running etcd are adopted, no agent removes a voter, moves a member's data or compacts, and on machines members change hands one at a time", "a removed member that no agent brings back, or healthy data that is set aside"},
    {"S28",  "data with acknowledged writes that the cluster is known to lack is reported as a loss, and is never pruned until a person accepts that", "a healthy status after a rollback, while the last copy of the later writes expires"},
    {"S29",  "a side that a person has given up takes no writes once it has met the side that has gone on", "two clusters behind one name that both take writes for ever"},
    {"S30",  "no server takes the copy of a machine for its original while the original calls it, or once the original has answered the copy", "two machines that vote as one server"},
    {"S31",  "with `repairs=ask`, no voter of a desired replica is removed, no such replica's data is moved and no cluster is rebuilt, unless a person has approved that", "a repair that its operator wanted to see first"},
    {"S32",  "the member of a replica in maintenance is not removed, and its data is not moved", "a member that is replaced while its disk is being changed"},
    {"S33",  "after a take-over whose plan says that nothing is lost, every acknowledged write is there", "watches that resume over writes that are gone"},
    {"S34",  "no agent removes a voter that is only away if that raises the cost of losing a site, except to repair a replica that has lost its data", "two equal sites that become unequal while their link is cut"},
    {"S35",  "with a tie-breaker, at most one half takes writes again by itself, and only after it has won the tie", "two machines that both take writes while their link is cut"},
    {"L1",   "once the faults are over, the cluster becomes as desired, stays so and survives one more failure, and every operation ends without its command", "a cluster that stays half repaired"},
    {"L3",   "the leader is removed only when no other member can lead", "elections that a repair could have avoided"},
    {"L4",   "an alarm, a changed volume or a stuck learner is noticed within two checks", "damage that spreads before anything is done"},
    {"L6",   "scaling takes a limited time for each member that comes or goes", "a StatefulSet that never reaches its replica count"},
    {"L7",   "a cluster that cannot recover by itself parks, with the reason and the next step", "an outage without a next step"},
    {"L8",   "a healthy cluster stays as it is while the Kubernetes API is unavailable", "an outage of the API that becomes an outage of etcd"},
    {"L11",  "every command ends by its deadline, and interrupted work is continued", "a repair that hangs for ever"},
    {"CORE", "the core has a rule for every situation, and its own checks hold", "an agent that stops in an unexpected situation"},
};
// clang-format on

}  // namespace quorate::sim
