#include "sim/oracles/excuses.hpp"

#include <cinttypes>
#include <cstdio>
#include <iterator>

#include "core/base/names.hpp"

namespace quorate::sim {
namespace {

// Name, kind and promises; what it covers; when it ends. "Healed" is `Oracles::has_healed`.
// clang-format off
constexpr ExcuseRow excuses[] = {
    {Excuse::majority_lost, ExcuseKind::excuse, "S4 S6",
     "the writes that were acknowledged before a majority of the voters lost their volumes, also"
     " to a restore. S6 still protects those on an intact volume",
     "at once: later writes are owed"},
    {Excuse::crash_loop, ExcuseKind::excuse, "S4 L1",
     "a volume that is set aside after a crash loop on its replica counts as lost, since no "
     "agent can distinguish that from damage",
     "when the cluster has healed"},
    {Excuse::accepted_loss, ExcuseKind::excuse, "S4 S6",
     "the writes that the survivor lacks when a person approves a rebuild that may lose some",
     "at once: later writes are owed"},
    {Excuse::restore, ExcuseKind::excuse, "S4 S6",
     "the writes that the snapshot of a restore lacks",
     "at once: later writes are owed"},
    {Excuse::missed_restore, ExcuseKind::excuse, "S4 S8",
     "members may not know of a restore, because it had no quorum or the record was lost: the "
     "writes that they take, and the revisions of other clusters when one of them is rebuilt",
     "when the cluster has healed. Writes taken later are forgiven only if data of another "
     "cluster returns"},
    {Excuse::all_went_back, ExcuseKind::excuse, "S5 S8",
     "on servers, the member ids and revisions of a restore or a rebuild, once all volumes are "
     "from before it",
     "at once: later ones count"},
    {Excuse::unseen_rollback, ExcuseKind::excuse, "S3 S4 S5 S6",
     "one start on a volume that went back without a witness, and the writes that this volume "
     "lacks",
     "at once: the next start is judged anew"},
    {Excuse::misled_joiner, ExcuseKind::excuse, "S4 S5 S6",
     "one start of a joining member under an old id, which a peer that went back has listed, and"
     " the writes until then",
     "at once: the next start is judged anew"},
    {Excuse::two_histories, ExcuseKind::excuse, "S4 S12 L1 L7",
     "after a start without a witness, voters hold different entries: the writes of one history,"
     " the removal of such a voter, and a cluster that parks until a person chooses",
     "when the cluster has healed, and no agent remembers more of a log than it holds"},
    {Excuse::hidden_loss, ExcuseKind::excuse, "S1",
     "a voter counts as intact while nothing outside of its volume shows its loss",
     "when it has caught up, or its agent can see the damage"},
    {Excuse::lost_voter, ExcuseKind::excuse, "S18",
     "the release that a voter with a lost volume has run does not count",
     "when it is replaced or has caught up"},
    {Excuse::lost_journal, ExcuseKind::excuse, "S16",
     "command numbers begin anew after the journal or its volume was lost",
     "with the next command"},
    {Excuse::lost_record, ExcuseKind::excuse, "S9 S23 S24 S25 S27",
     "after the record was lost or went back, agents may act on different copies of it",
     "when the cluster has healed"},
    {Excuse::older_record, ExcuseKind::excuse, "S4 S25",
     "a cancelled restore takes effect, or a plan does not name the writes that a majority has "
     "lost, because a person has put back an older record or volume, which is believed",
     "when the cluster has healed"},
    {Excuse::no_record, ExcuseKind::excuse, "S12 S23",
     "an agent that is cut off from the record decides by an older one, and stops without a turn",
     "S12: `unresponsive_after` after the cut. S23: with that stop"},
    {Excuse::unknown_cluster, ExcuseKind::excuse, "S3 S4 S8",
     "one founding after the record was lost, when no agent in reach knows the first cluster, "
     "and the writes and revisions until then. Neither cluster owes the writes of the other",
     "at once: each cluster owes its own later writes"},
    {Excuse::two_clusters, ExcuseKind::excuse, "S3 L1 L6 L7",
     "after a second cluster was founded, a replica that was not asked may still lead, and "
     "replicas park until a person chooses",
     "when the cluster has healed"},
    {Excuse::vouched_down, ExcuseKind::excuse, "S3",
     "a person has vouched that silent members are down: those out of reach may run during a "
     "rebuild, and lead after a restore without a quorum",
     "with that rebuild; after a restore, when the cluster has healed"},
    {Excuse::old_acceptor, ExcuseKind::excuse, "S26",
     "writes of the record are lost after the volume of a server went back, or a server that "
     "could not know has taken a copy of its machine for it",
     "when the cluster has healed"},
    {Excuse::given_up, ExcuseKind::excuse, "S26",
     "the writes of the record that only the servers had that a person gives up",
     "with that proposal"},
    {Excuse::other_side, ExcuseKind::excuse, "S3 S4",
     "servers that a person has given up while they were cut off, or a founder whose disk went "
     "back and that no other server reaches, go on by a record of their own. The oracles follow "
     "the other side, and the writes of this one are not owed",
     "when the sides have met, for a side that S29 stops. Otherwise when a person has chosen"},
    {Excuse::just_failed, ExcuseKind::excuse, "S1 S23",
     "a voter counts as alive although it has stopped serving or lost its volume",
     "3 s later, for decisions taken from then on"},
    {Excuse::just_changed, ExcuseKind::excuse, "S9",
     "a learner is promoted although a fault has changed values on a disk",
     "3 s later"},
    {Excuse::just_scaled, ExcuseKind::excuse, "S7 S12 S23",
     "an agent acts on the replicas that were desired before",
     "`authority_ttl` and 3 s after the scaling"},
    {Excuse::changed_by_hand, ExcuseKind::excuse, "S2 S12 S23",
     "an agent does not know yet that a person has changed the membership",
     "3 s later; for S12, once the agent has run that long"},
    {Excuse::removed_by_hand, ExcuseKind::excuse, "L1",
     "the cluster parks without a leader after a person has changed the membership",
     "when the cluster has healed"},
    {Excuse::added_by_hand, ExcuseKind::excuse, "S10",
     "a person has given a member another peer URL, and has added a member with the former one",
     "when one of the two is removed"},
    {Excuse::false_reports, ExcuseKind::excuse, "S4 S5 S6 L1",
     "an agent that has sent false reports is no witness of a rollback, and a replica may park "
     "although its volume is whole",
     "when the cluster has healed, and no agent remembers more of a log than it holds"},
    {Excuse::wrong_content, ExcuseKind::excuse, "S12",
     "a voter that serves is removed while a volume has changed values, or a CORRUPT alarm "
     "stands",
     "when the alarm is gone, and the cluster has healed without those values"},
    {Excuse::silent_member, ExcuseKind::excuse, "S13",
     "the database of a member that does not answer the agent is left out when space is made",
     "three seconds after it answers again"},
    {Excuse::unknown_process, ExcuseKind::excuse, "S10",
     "an agent starts etcd beside one that it does not know of",
     "when the agent knows of it"},
    {Excuse::passwords, ExcuseKind::excuse, "S12 S23 L3",
     "a member does not count as serving while etcd asks for a password that hides this from "
     "agents",
     "when etcd no longer asks"},
    {Excuse::cannot_see, ExcuseKind::excuse, "S14 L4",
     "an agent need not notice anything while it is down, frozen or halted, its clock stands, or"
     " it cannot read its etcd or the record",
     "when it can; the time limit begins then"},
    {Excuse::frozen_agent, ExcuseKind::excuse, "S14 S15 L11",
     "the time for which an agent or its clock stands does not count. It drops a comparison that"
     " it slept through, and reports its old readiness",
     "when it runs again; for S15, two probes later"},
    {Excuse::halted_agent, ExcuseKind::excuse, "L11 CORE",
     "an agent halts on an event of a later release, and leaves its work unfinished",
     "when the agent starts again"},
    {Excuse::standing_clock, ExcuseKind::excuse, "S14 S23",
     "an agent whose clock stood takes a new doubt for an old one, or an old probe for a new one",
     "S14: with the next comparison. S23: 3 s later"},
    {Excuse::undecided_content, ExcuseKind::excuse, "L1",
     "the cluster parks, because the voters with the right content are no quorum",
     "when a person has removed the wrong ones"},
    {Excuse::quorum_lost, ExcuseKind::excuse, "L1 L6 L7",
     "the cluster parks, because the voters that are intact, in reach and electable are no "
     "quorum. The same for the servers that keep the record",
     "when a quorum is back, or a person has approved a rebuild"},
    {Excuse::owner_repairs, ExcuseKind::excuse, "L1",
     "an adoption waits for the owner: a member has lost data or was given back, an alarm "
     "stands, the record is lost, or a person has changed the membership",
     "when all members are adopted"},
    {Excuse::overdue_lock_out, ExcuseKind::excuse, "S23",
     "a lock-out that has waited half of `unresponsive_after` restarts members that the quorum "
     "needs, one at a time. To an agent, a fault of etcd looks like one that a thief causes",
     "with that rolling restart"},
    {Excuse::another_history, ExcuseKind::gap, "L1 L7",
     "after a majority of the volumes went back without a witness, a voter that had the later "
     "log can never follow the leader, and no agent finds that out: it has no agent yet, no "
     "majority answers, or the "
     "logs of the others had reached its own when they first served after their last start. If the "
     "quorum needs it, writes fail, reads go on, and no agent parks. An adoption does not end",
     "when a person acts: stop the replicas that do not serve, and follow `quorate status`. "
     "During an adoption, replace that member"},
    {Excuse::lease_of_other_side, ExcuseKind::gap, "S11",
     "after a give-up, an agent changes the cluster with a lease that only its own side has "
     "granted. The oracles follow the other side, and cannot check whether that lease has expired",
     "when the oracles follow the side of that agent again, or a person has chosen a side"},
    {Excuse::cancelled_rebuild, ExcuseKind::gap, "L7",
     "the only acceptor is put back to a copy with an order to rebuild that was cancelled since, "
     "and reaches no other server before it carries that order out. Its data is then of an epoch "
     "that the record does not have, and no plan offers it",
     "when a person restores a backup, or salvages that data"},
    {Excuse::continued_history, ExcuseKind::gap, "S8",
     "a rebuild that raises no revision continues a history which had gone back without a witness",
     "with that rebuild"},
    {Excuse::unlisted_server, ExcuseKind::gap, "L6 L7",
     "a give-up, or volumes that are put back, take the list of servers back to before a server "
     "was admitted or became the only one. That server and the others then trust no key of each "
     "other, or none can list it, and it parks without a next step that helps",
     "when a person lets that server leave alone and join again"},
    {Excuse::replaced_survivor, ExcuseKind::gap, "L1",
     "during a take-over by a tie, another replica's volume is mounted at the survivor. The order "
     "stays, although the other volumes are a quorum again",
     "when a person follows the next step of that replica"},
    {Excuse::delayed_rebuild, ExcuseKind::gap, "S3",
     "a member of the former epoch comes into reach between the decision to rebuild and the "
     "rebuild itself, and the rebuild goes on",
     "with that rebuild"},
    {Excuse::repeated_rebuild, ExcuseKind::gap, "S8",
     "the record goes back to before a rebuild, and the rebuilt volume is lost. A second rebuild "
     "may then begin below the revisions of the first",
     "with that rebuild"},
    {Excuse::went_back_alone, ExcuseKind::gap, "S4 S5 S6",
     "a server's volume goes back to when it was the only acceptor, and no other server reaches "
     "it. Its etcd starts on that volume, although the newest record shows the rollback",
     "at once: the next start is judged anew"},
    {Excuse::hand_over_in_outage, ExcuseKind::gap, "L8",
     "the leader hands over to `leader_site` during an outage of the API, and no member leads "
     "for a moment",
     "when a member leads; the members are then compared as before"},
};
// clang-format on

constexpr bool has_each_excuse() {
    for (std::size_t i = 0; i < std::size(excuses); ++i)
        if (excuses[i].excuse != static_cast<Excuse>(i)) return false;
    return std::size(excuses) == excuses_count;
}
static_assert(has_each_excuse(), "a row for each excuse, in the order of the enumeration");

// "3 of 200 lives (1.50%)"
std::string share_of(std::uint64_t some, std::uint64_t lives) {
    const double percent =
        lives == 0 ? 0 : 100 * static_cast<double>(some) / static_cast<double>(lives);
    char text[80];
    std::snprintf(text, sizeof text, "%" PRIu64 " of %" PRIu64 " lives (%.2f%%)", some, lives,
                  percent);
    return text;
}

}  // namespace

const ExcuseRow& row_of(Excuse excuse) { return excuses[static_cast<std::size_t>(excuse)]; }

std::string name_of(Excuse excuse) { return std::string(name_of_enumerator(excuse)); }

bool applies_to(Excuse excuse, std::string_view promise) {
    const std::string all = std::string(row_of(excuse).promises) + ' ';
    return all.find(std::string(promise) + ' ') != all.npos;
}

std::string first_used(const ExcuseCounts& uses, ExcuseKind kind) {
    for (std::size_t i = 0; i < excuses_count; ++i)
        if (uses[i] > 0 && excuses[i].kind == kind) return name_of(excuses[i].excuse);
    return {};
}

ExcuseTally tally_of(const ExcuseCounts& uses_of_a_life) {
    ExcuseTally tally{.lives = 1, .uses = uses_of_a_life};
    tally.in_a_gap = first_used(tally.uses, ExcuseKind::gap).empty() ? 0 : 1;
    tally.excused = first_used(tally.uses, ExcuseKind::excuse).empty() ? 0 : 1;
    for (std::size_t i = 0; i < excuses_count; ++i)
        tally.lives_by_row[i] = tally.uses[i] > 0 ? 1 : 0;
    return tally;
}

void add(ExcuseTally& to, const ExcuseTally& more) {
    to.lives += more.lives;
    to.in_a_gap += more.in_a_gap;
    to.excused += more.excused;
    for (std::size_t i = 0; i < excuses_count; ++i) {
        to.lives_by_row[i] += more.lives_by_row[i];
        to.uses[i] += more.uses[i];
    }
}

std::string text_of(const ExcuseTally& tally) {
    std::string text = share_of(tally.in_a_gap, tally.lives) + " ended in a known gap\n" +
                       share_of(tally.excused, tally.lives) + " used an excuse\n";
    for (std::size_t i = 0; i < excuses_count; ++i)
        text += "  " + std::to_string(tally.lives_by_row[i]) + " lives, " +
                std::to_string(tally.uses[i]) + " times  " +
                (excuses[i].kind == ExcuseKind::gap ? "gap " : "") + name_of(excuses[i].excuse) +
                " (" + excuses[i].promises + ")\n";
    return text;
}

}  // namespace quorate::sim
