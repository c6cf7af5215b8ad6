#include "core/lifecycles/member.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/facts/sizes.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/content.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/sites.hpp"

namespace quorate {
namespace {

struct View {
    const State& state;
    const MemberState& member;
    const ListedMember& listed;
    const ProbeFact* probe;  // of its replica; nullptr: not probed yet

    operator const State&() const { return state; }
    // An etcd answers on the replica's port, and it is this member.
    bool answers() const {
        return probe != nullptr && probe->status.answers && probe->status.member_id == listed.id;
    }
};

// The member's own agent has written to the record that the volume is lost.
bool volume_is_lost(const View& view) {
    const Facts& facts = view.state.facts;
    const ReplicaEntry* entry =
        facts.record ? facts.record->replicas.find(view.member.ordinal) : nullptr;
    if (entry == nullptr || entry->claim != VolumeClaim::wants_admission) return false;
    if (entry->member_id == view.listed.id) return true;
    // An entry without a member id is about a founder that lost its volume before it ever served.
    // It says nothing about a learner that has just been added, nor about a member that has served
    // or that joined after the founder's entry was reset (with_expelled): then the record is
    // outdated, and the silence of that member is measured like any other.
    const bool has_founded = is_founder(*facts.record, view.member.ordinal) &&
                             (entry->nonce.value != 0 || entry->nonce_next.value != 0);
    const bool has_served = view.probe != nullptr && view.probe->healthy_since != Instant{};
    return entry->member_id.value == 0 && has_founded && !view.listed.learner && !has_served;
}
// A majority of hashes disagrees with this member, or a CORRUPT alarm names it although all hashes
// agree (S13).
bool content_is_lost(const View& view) {
    const std::string* diverged = view.state.facts.diverged.find(view.listed.id);
    return (diverged != nullptr && diverged->empty()) ||
           is_accused_in_vain(view.state, view.listed.id);
}
bool is_lost(const View& view) { return volume_is_lost(view) || content_is_lost(view); }
bool serves_as_voter(const View& view) {
    return view.answers() && !view.listed.learner && view.probe->status.serves;
}
bool answers_as_learner(const View& view) {
    return view.answers() && view.listed.learner && view.probe->status.learner;
}
// etcd learns the name of a member when that member starts for the first time. Voters of replicas
// have all started as learners or founders.
bool has_not_started(const View& view) {
    const bool may_be_new = view.listed.learner || view.member.ordinal == no_replica;
    return may_be_new && view.listed.name.empty();
}
bool was_probed(const View& view) { return view.probe != nullptr; }
bool otherwise(const View&) { return true; }

bool is_being_defragmented(const View& view) {
    const auto& commands = view.state.in_flight;
    return std::any_of(commands.begin(), commands.end(), [&](const auto& command) {
        const auto* body = std::get_if<Defragment>(&command.second.body);
        return body != nullptr && body->replica == view.member.ordinal;
    });
}
// Reads through another member succeed, and it follows this one, which is only out of this agent's
// reach.
bool leads_others(const View& view) {
    const auto& probes = view.state.facts.probes;
    return std::any_of(probes.begin(), probes.end(), [&](const auto& probed) {
        const MemberStatus& status = probed.second.status;
        return status.serves && status.leader == view.listed.id &&
               status.member_id != view.listed.id;
    });
}
bool cannot_be_judged(const View& view) {
    // Without a quorum, a lost member looks the same as one that only waits.
    if (!some_member_serves(view.state.facts) || is_being_defragmented(view)) return true;
    if (leads_others(view)) return true;
    if (view.probe != nullptr && view.probe->status.unresolved) return true;
    // The member serves as a voter and the list still has it as a learner: the list is older.
    return view.answers() && view.probe->status.serves;
}
// How long the member has been silent. The count begins no earlier than this agent could notice an
// answer, and no earlier than some member served: after an outage each member needs time to answer.
// Time in which this agent slept does not count.
bool was_silent_too_long(const View& view) {
    const Facts& facts = view.state.facts;
    const Instant quiet = view.probe != nullptr ? view.probe->quiet_since : Instant{};
    const Instant since =
        std::max({view.member.since, quiet, facts.started_at, facts.slept_at, serves_since(facts),
                  silence_is_excused_until(facts, view.member.ordinal)});
    const Span limit =
        view.listed.learner ? learner_limit(facts) : silence_limit(facts, view.member.ordinal);
    return view.state.now >= since + limit;
}

bool is_awaited(const View& view) { return keeps_its_vote(view.state, view.member); }
bool its_site_needs_it(const View& view) { return site_needs_vote(view.state, view.member); }
// Without the members of the older minor release, etcd would raise the cluster version. Then the
// upgrade could not be reverted any more.
bool holds_the_cluster_version(const View& view) {
    const Facts& facts = view.state.facts;
    const bool may_go_back = running_rollout(facts) != nullptr || runs_unwanted_generation(facts);
    if (!may_go_back || view.listed.learner) return false;
    const ReplicaEntry* entry = facts.record->replicas.find(view.member.ordinal);
    return entry != nullptr && entry->etcd_version != Version{} &&
           minor_of(entry->etcd_version) < minor_of(facts.settings.etcd_version) && facts.desired &&
           facts.desired->includes(view.member.ordinal);
}
bool agent_slept_since(const View& view) { return view.state.facts.slept_at > view.member.since; }

void note_time(const View& view, Turn<MemberState>& turn) { turn.next.since = view.state.now; }

using namespace lifecycle;
using enum MemberPhase;
using enum RuleId;

// clang-format off
constexpr Rule<MemberState, View> rules[] = {
    // id  while     when                 do         then      because
    {M05,  unknown,  is_lost,             note_time, failed,   "the member is listed, but its volume or content is lost"},
    {M03,  unknown,  serves_as_voter,     note_time, voting,   "the member is a voter and is serving"},
    {M02,  unknown,  answers_as_learner,  note_time, learning, "the member is a learner and answers probes"},
    {M01,  unknown,  has_not_started,     note_time, joining,  "the member has not started"},
    {M04,  unknown,  was_probed,          note_time, suspect,  "the member is listed, but a probe shows that it is not serving"},

    {M09,  joining,  is_lost,             note_time, failed,   "the learner's volume is lost"},
    {M07,  joining,  serves_as_voter,     note_time, voting,   "the member is already a voter"},
    {M06,  joining,  answers_as_learner,  note_time, learning, "the learner has started"},
    {wait, joining,  cannot_be_judged},
    {M08,  joining,  was_silent_too_long, note_time, failed,   "the member never started, but counts towards the quorum or holds the only learner slot"},

    {M12,  learning, is_lost,             note_time, failed,   "the learner's volume or content is lost"},
    {M10,  learning, serves_as_voter,     note_time, voting,   "the learner was promoted and is serving"},
    {wait, learning, answers_as_learner},
    {M11,  learning, otherwise,           note_time, suspect,  "the member no longer answers as a learner; it may just have been promoted"},

    {M14,  voting,   is_lost,             note_time, failed,   "the voter's volume or content is lost"},
    {wait, voting,   serves_as_voter},
    {M21,  voting,   answers_as_learner,  note_time, learning, "the voter still appears as a learner in a member list and a probe from before its promotion; checks it again"},
    {M13,  voting,   otherwise,           note_time, suspect,  "the voter stopped serving; it may just be restarting"},

    {M18,  suspect,  is_lost,             note_time, failed,   "the unresponsive member's volume or content is lost"},
    {M15,  suspect,  serves_as_voter,     note_time, voting,   "the member is serving again"},
    {M16,  suspect,  answers_as_learner,  note_time, learning, "the learner answers again"},
    {wait, suspect,  cannot_be_judged},
    {wait, suspect,  is_awaited},
    {wait, suspect,  holds_the_cluster_version},
    {M17,  suspect,  was_silent_too_long, note_time, failed,   "the member did not resume serving within the time limit"},

    {wait, failed,   is_lost},
    {M19,  failed,   serves_as_voter,     note_time, voting,   "the member resumed serving before it was removed"},
    {M20,  failed,   answers_as_learner,  note_time, learning, "the learner answered again before it was removed"},
    {M22,  failed,   agent_slept_since,   note_time, suspect,  "this agent was suspended, and the member may have served meanwhile; restarts the timeout"},
    {M23,  failed,   leads_others,        note_time, suspect,  "other members follow this member as leader, so it is serving but unreachable from here"},
    {M24,  failed,   its_site_needs_it,   note_time, suspect,  "the member's removal would now raise the cost of losing a site; it keeps its vote"}
};
// clang-format on

}  // namespace

std::optional<Turn<MemberState>> turn_member(const State& state, MemberId id) {
    const MemberList* list = newest_list(state.facts);
    const ListedMember* listed = list != nullptr ? find_member(*list, id) : nullptr;
    if (listed == nullptr) return std::nullopt;
    const MemberState& member = *state.members.find(id);
    const View view{state, member, *listed, state.facts.probes.find(member.ordinal)};
    return lifecycle::first_matching_rule<rules>(view, member);
}

std::span<const RuleText> member_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
