#include "core/facts/doubts.hpp"

#include <algorithm>

#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"

namespace quorate {
namespace {

// Peers report a doubt again at each heartbeat, and one report may be missed. After that the doubt
// of a silent peer lasts for two more checks, in which another agent compares.
Span doubt_lasts(const Facts& facts) {
    const Policy& policy = facts.settings.policy;
    return policy.heartbeat_period * 2 + policy.hash_check_period * 2;
}

bool holds(const std::vector<MemberId>& ids, MemberId id) {
    return std::find(ids.begin(), ids.end(), id) != ids.end();
}

// The finding of a peer, if it is of this cluster's epoch as far as this agent knows it. The
// members of a rebuilt cluster may have the same ids as those before.
const ContentFound* finding_of(const PeerFact& peer, const Facts& facts) {
    const auto& record = facts.record ? facts.record : facts.record_before;
    if (!peer.report.content) return nullptr;
    if (record && peer.report.content->epoch != record->epoch) return nullptr;
    return &*peer.report.content;
}

// When this member was last found to agree with the others; nullopt: never. A peer's comparison may
// be older than the first instant of this agent's clock, so no instant stands for "never".
//
// The clock may have missed the time between two lives of this agent. So a finding that only an
// earlier life received cannot be ordered against `doubter`'s, if this life received that.
std::optional<Instant> agreed_at(const Facts& facts, MemberId id,
                                 const PeerFact* doubter = nullptr) {
    const auto is_remembered = [&](const PeerFact& peer) {
        return peer.content_at <= facts.started_at;
    };
    const HashVerdict verdict = facts.judged.verdict;
    const bool decided = verdict == HashVerdict::equal || verdict == HashVerdict::minority;
    std::optional<Instant> at;
    if (decided && holds(facts.compared, id) && !facts.diverged.contains(id)) at = facts.judged.at;
    for (const auto& [ordinal, peer] : facts.peers) {
        if (doubter != nullptr && is_remembered(peer) && !is_remembered(*doubter)) continue;
        const ContentFound* found = finding_of(peer, facts);
        if (found != nullptr && holds(found->agreed, id))
            at = std::max(at.value_or(peer.content_compared_at), peer.content_compared_at);
    }
    return at;
}

// The members that stay in doubt because they did not answer the sender's next comparison.
std::vector<MemberId> kept_in_doubt(const Facts& facts, const PeerFact& known,
                                    const ContentFound& reported) {
    std::vector<MemberId> left;
    const auto& before = known.report.content;
    if (!before || before->epoch != reported.epoch) return left;
    for (const MemberId id : before->doubted) {
        const bool answered = holds(reported.doubted, id) || holds(reported.agreed, id);
        const auto agreed = agreed_at(facts, id);
        const bool ended = agreed && known.content_compared_at < *agreed;
        const bool room = reported.doubted.size() + left.size() < limits::replicas_max;
        if (!answered && !ended && room) left.push_back(id);
    }
    return left;
}

}  // namespace

std::vector<MemberId> doubted(const Facts& facts) {
    std::vector<MemberId> ids;
    for (const MemberId id : facts.compared)
        if (facts.judged.verdict == HashVerdict::undecided || facts.diverged.contains(id))
            ids.push_back(id);
    for (const MemberId id : facts.still_doubted) {
        const auto agreed = agreed_at(facts, id);
        if (!agreed || *agreed < facts.judged.at) ids.push_back(id);
    }
    return ids;
}

std::optional<ContentFound> own_finding(const State& state, Instant now) {
    const Facts& facts = state.facts;
    if (!facts.record) return std::nullopt;
    ContentFound found{facts.record->epoch, facts.judged.at, now - facts.judged.at, {}, {}};
    found.doubted = doubted(facts);
    // A doubt stays also when the comparison after it came to nothing.
    const bool compared = facts.judged.verdict != HashVerdict::none && !facts.compared.empty();
    if (!compared && found.doubted.empty()) return std::nullopt;
    // After a late timer this agent cannot know whether it slept or its clock jumped, and so not
    // how old its comparison is. It reports doubts as young as they may be, and leaves out the
    // members that agreed: these would be reported as younger than they may be.
    const Instant slept_at = overslept(state, now) ? now : facts.slept_at;
    if (slept_at > facts.judged.at && !found.doubted.empty()) {
        found.age = now - slept_at;
        return found;
    }
    for (const MemberId id : facts.compared)
        if (!holds(found.doubted, id)) found.agreed.push_back(id);
    return found;
}

void take_finding(const Facts& facts, PeerFact& known, const std::optional<ContentFound>& reported,
                  Instant now) {
    if (!reported) return;
    // A sender that goes back to an earlier epoch takes back nothing that it found in this one.
    const ContentFound* current = finding_of(known, facts);
    if (current != nullptr && reported->epoch < current->epoch) return;
    const std::vector<MemberId> left = kept_in_doubt(facts, known, *reported);
    // A result that is reported again keeps the instant of its comparison. A later comparison of
    // the same agent is never placed before its last one, even if a clock jumped meanwhile.
    const auto& before = known.report.content;
    const bool later = before && before->epoch == reported->epoch && before->at <= reported->at;
    const bool same = later && before->at == reported->at;
    // The report before this one did not have it. This orders it also when this agent's clock stood
    // still meanwhile.
    const Instant compared = now - std::max(reported->age, Span{});
    // A sender that goes back to an earlier comparison ends no doubt that has come up since.
    const bool earlier = before && before->epoch == reported->epoch && !later;
    const Instant made =
        earlier && reported->doubted.empty() ? compared : std::max(compared, known.at);
    if (!same) known.content_compared_at = later ? std::max(made, known.content_compared_at) : made;
    // An earlier life has dated it, on a clock that may have missed some time since.
    if (same && known.at <= facts.started_at)
        known.content_compared_at = std::min(known.content_compared_at, compared);
    known.report.content = reported;
    std::vector<MemberId>& doubted = known.report.content->doubted;
    doubted.insert(doubted.end(), left.begin(), left.end());
    known.content_at = now;
}

void keep_findings(Facts& facts, Instant absent_from, Instant absent_until) {
    for (auto& [ordinal, peer] : facts.peers)
        if (peer.report.content && absent_from < peer.content_at + doubt_lasts(facts))
            peer.content_at = absent_until;
}

bool peers_doubt(const State& state, MemberId id) {
    const Facts& facts = state.facts;
    return std::any_of(facts.peers.begin(), facts.peers.end(), [&](const auto& entry) {
        const PeerFact& peer = entry.second;
        const ContentFound* found = finding_of(peer, facts);
        const auto agreed = found != nullptr ? agreed_at(facts, id, &peer) : std::nullopt;
        return found != nullptr && holds(found->doubted, id) &&
               (!agreed || peer.content_compared_at >= *agreed) &&
               state.now < peer.content_at + doubt_lasts(facts);
    });
}

bool peers_doubt_some_member(const State& state) {
    return std::any_of(state.facts.peers.begin(), state.facts.peers.end(), [&](const auto& peer) {
        const ContentFound* found = finding_of(peer.second, state.facts);
        return found != nullptr && std::any_of(found->doubted.begin(), found->doubted.end(),
                                               [&](MemberId id) { return peers_doubt(state, id); });
    });
}

}  // namespace quorate
