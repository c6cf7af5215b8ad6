#include "core/rules/content.hpp"

#include <algorithm>

#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/sizes.hpp"
#include "core/rules/quorum.hpp"

namespace quorate {

bool content_is_doubted(const Facts& facts) {
    const bool alarm = std::any_of(facts.probes.begin(), facts.probes.end(), [](const auto& probe) {
        return probe.second.status.alarm_corrupt;
    });
    return alarm || content_is_undecided(facts);
}

bool content_is_undecided(const Facts& facts) {
    return facts.judged.verdict == HashVerdict::undecided || agreeing_voters_are_no_quorum(facts) ||
           facts.learners_differed.count >= learners_differed_most;
}

bool agreeing_voters_are_no_quorum(const Facts& facts) {
    const MemberList* list = newest_list(facts);
    if (facts.judged.verdict != HashVerdict::minority || list == nullptr) return false;
    return facts.judged.answered < facts.diverged.size() + quorum(voters_of(*list).size());
}

namespace {

bool several_members_serve(const Facts& facts) {
    const auto is_serving = [](const auto& probe) { return probe.second.status.serves; };
    return std::ranges::count_if(facts.probes, is_serving) > 1;
}

}  // namespace

bool doubt_awaits_verdict(const Facts& facts) {
    if (facts.judged.verdict != HashVerdict::none || facts.still_doubted.empty()) return false;
    const std::vector<MemberId> ids = doubted(facts);
    const auto serves_in_doubt = [&](const auto& probe) {
        const MemberStatus& status = probe.second.status;
        return status.serves && std::ranges::count(ids, status.member_id) > 0;
    };
    return several_members_serve(facts) && std::ranges::any_of(facts.probes, serves_in_doubt);
}

bool content_is_to_compare(const State& state) {
    const Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    if (!several_members_serve(facts)) return false;  // no other member to differ from
    if (doubt_awaits_verdict(facts)) return true;
    return state.now >= facts.judged.at + policy.stability_window + time_for_data(facts);
}

bool judged_since_alarm(const State& state) { return state.facts.judged.at > state.alarm.since; }

namespace {

// A member that is accused although all hashes agree can wait for every other repair. Until then it
// counts as the voter that it is, and so does every other accused member.
bool all_others_serve(const Facts& facts, const MemberList& list, MemberId id) {
    return std::all_of(list.members.begin(), list.members.end(), [&](const ListedMember& member) {
        const auto ordinal = ordinal_of(facts, member);
        return member.id == id || (!member.learner && ordinal && serves(facts, *ordinal));
    });
}

}  // namespace

bool is_accused_in_vain(const State& state, MemberId id) {
    if (state.alarm.phase != AlarmPhase::raised || !judged_since_alarm(state)) return false;
    if (state.facts.judged.verdict != HashVerdict::equal) return false;
    const MemberList* list = newest_list(state.facts);
    if (list == nullptr || !all_others_serve(state.facts, *list, id)) return false;
    for (const MemberId accused_id : accused(state.facts))
        if (find_member(*list, accused_id) != nullptr) return accused_id == id;
    return false;
}

bool doubt_is_work(const State& state) {
    const bool open =
        state.alarm.phase == AlarmPhase::raised || state.alarm.phase == AlarmPhase::disarming;
    return open && leader_of(state.facts) == state.facts.settings.self;
}

bool hashes_differ(const ContentHash& one, const ContentHash& other) {
    return one.answered && other.answered && one.compact_revision == other.compact_revision &&
           one.hash != other.hash;
}

bool replaces_initial_check(const ContentHash& own, const SmallMap<Ordinal, ContentHash>& theirs,
                            std::size_t other_voters) {
    return theirs.size() == other_voters && std::ranges::none_of(theirs, [&](const auto& one) {
               return hashes_differ(own, one.second);
           });
}

}  // namespace quorate
