#include "core/consensus/participant.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mix.hpp"
#include "core/consensus/give_up.hpp"
#include "core/consensus/lock_out.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate::consensus {
namespace {

constexpr Span poll_period = seconds(1);
// For one message, a sync on a slow disk, and the answer.
constexpr Span phase_limit = seconds(2);
// An answer that takes longer may have been lost, with its connection.
constexpr Span repeat_after = milliseconds(250);
// A quorum of the current acceptors may answer before a majority of the next ones.
constexpr Span next_acceptors_wait = milliseconds(600);
// Longer than poll_period, and shorter than phase_limit.
constexpr Span listening_time = milliseconds(1'500);
constexpr Span upkeep_period = seconds(2);
// The pause after a round was overtaken is random. Its limit doubles from the first to the second.
constexpr Span backoff_min = milliseconds(40);
constexpr Span backoff_max = milliseconds(1'280);

constexpr const char* no_quorum = "no majority of the agents answers";

bool drops_an_acceptor(const Desired& before, const Desired& after, const AcceptorSet& acceptors) {
    return std::ranges::any_of(acceptors, [&](const AcceptorName& name) {
        return before.includes(name.replica) && !after.includes(name.replica);
    });
}

std::vector<Ordinal> silent_in(const Proposal& proposal, const AcceptorSet& answering) {
    std::vector<Ordinal> silent;
    for (const AcceptorSet* set : {&proposal.acceptors, &proposal.former})
        for (const AcceptorName& name : *set)
            if (std::ranges::find(answering, name) == answering.end() &&
                std::ranges::find(silent, name.replica) == silent.end())
                silent.insert(std::ranges::upper_bound(silent, name.replica), name.replica);
    return silent;
}

}  // namespace

const Proposal* proposal_in(const Message& message) {
    if (const auto* offer = std::get_if<Accept>(&message)) return &offer->proposal;
    if (const auto* chosen = std::get_if<Chosen>(&message)) return &chosen->proposal;
    const auto* reply = std::get_if<Answer>(&message);
    return reply != nullptr && reply->acceptor.accepted ? &*reply->acceptor.accepted : nullptr;
}

bool may_send(Standing sender, const Message& message) {
    const bool is_list =
        std::holds_alternative<Chosen>(message) || std::holds_alternative<Accept>(message);
    return sender == Standing::listed || (sender == Standing::admitted_later && is_list);
}

Participant::Participant(Acceptor stored, std::uint64_t entropy, Instant now)
    : acceptor_(std::move(stored)),
      entropy_(entropy),
      started_at_(now),
      runs_since_(now),
      now_(now),
      wake_at_(now) {}

bool Participant::holds_lease(Fence fence, Instant until) const {
    return is_confirmed_ && known_->state.lease.holder == acceptor_.name.replica &&
           known_->state.lease.fence == fence && until < lease_until_;
}

std::vector<Ordinal> Participant::missing() const {
    if (!acceptor_.accepted || quorum_is_in_reach() || now_ < started_at_ + silent_after) return {};
    return silent_in(*acceptor_.accepted, acceptors_in_reach());
}

bool Participant::quorum_needs(Ordinal replica) const {
    AcceptorSet others = acceptors_in_reach();
    std::erase_if(others, [&](const AcceptorName& name) { return name.replica == replica; });
    return quorum_is_in_reach() && !is_quorum(others, *acceptor_.accepted);
}

bool Participant::went_back() const {
    return !is_confirmed_ && acceptor_.accepted &&
           is_behind_memory(*acceptor_.accepted, remembered_);
}

// Without a quorum nothing is known to be chosen. The Accept repeats one that was sent before.
std::optional<Message> Participant::newest_list() const {
    if (is_confirmed_) return Chosen{*known_};
    if (acceptor_.accepted) return Accept{*acceptor_.accepted};
    return std::nullopt;
}

Ready Participant::submit(Request request, Instant now) {
    now_ = now;
    requests_.push_back(std::move(request));
    return advance();
}

Ready Participant::wake(Instant now) {
    now_ = now;
    return advance();
}

Ready Participant::receive(Ordinal from, const Message& message, Instant now) {
    now_ = now;
    const Proposal* theirs = proposal_in(message);
    if (theirs != nullptr && acceptor_.accepted && acceptor_.accepted->rank < theirs->rank &&
        is_from_before_others_joined(*theirs, growth_of(*acceptor_.accepted)))
        return advance();
    if (const auto* prepare = std::get_if<Prepare>(&message)) {
        if (promise(acceptor_, prepare->ballot)) {
            if (prepare->staying) acceptor_.promised_keys = {prepare->ballot, *prepare->staying};
            join_round_of_another();
        }
        answer(from);
    } else if (const auto* offer = std::get_if<Accept>(&message)) {
        if (accept(acceptor_, offer->proposal)) join_round_of_another();
        accepted_at_ = now_;
        answer(from);
    } else if (const auto* reply = std::get_if<Answer>(&message)) {
        if (reply->acceptor.name.replica == from) count(reply->acceptor);
    } else if (const auto* chosen = std::get_if<Chosen>(&message)) {
        learn(chosen->proposal);
        if (acceptor_.promised <= chosen->proposal.rank.ballot) other_round_until_ = now_;
    } else {
        take_poll(from, std::get<Poll>(message));
    }
    return advance();
}

void Participant::join_round_of_another() {
    ready_.must_sync = true;
    other_round_until_ = now_ + phase_limit;
}

// On slow disks a round takes longer than any back-off, and agents would overtake each other for
// ever. The limit is for an agent whose rounds all fail.
bool Participant::yields_to_another() {
    if (now_ >= other_round_until_) return false;
    if (!yields_until_) yields_until_ = now_ + phase_limit * 2;
    return now_ < *yields_until_;
}

void Participant::answer(Ordinal to) { ready_.messages.push_back({to, Answer{acceptor_}}); }

// An agent that knows nothing yet has just started, and should not wait a period for its quorum.
void Participant::take_poll(Ordinal from, const Poll& theirs) {
    last_polls_[from] = LastPoll{theirs.acceptor, now_};
    const Poll reply = own_poll(true);
    if (theirs.known < reply.known) ready_.messages.push_back({from, Chosen{*known_}});
    if (!theirs.is_reply && (theirs.known == Rank{} || reply.known < theirs.known))
        ready_.messages.push_back({from, reply});
}

Poll Participant::own_poll(bool is_reply) const {
    return {acceptor_.name.id, known_ ? known_->rank : Rank{}, is_reply};
}

AcceptorSet Participant::acceptors_in_reach() const {
    AcceptorSet names{acceptor_.name};
    for (const auto& [replica, poll] : last_polls_)
        if (now_ < poll.at + silent_after) names.push_back({replica, poll.id});
    return names;
}

bool Participant::quorum_is_in_reach() const {
    return acceptor_.accepted && is_quorum(acceptors_in_reach(), *acceptor_.accepted);
}

// An answer says what its acceptor holds, not which message it answers. So a late or repeated one
// cannot be mistaken for another.
void Participant::count(const Acceptor& answer) {
    highest_round_ = std::max(highest_round_, answer.promised.round);
    if (!round_) return;
    Round& round = *round_;
    const auto& accepted = answer.accepted;
    const bool is_outranked = round.proposed && accepted && round.proposed->rank < accepted->rank;
    if (round.ballot < answer.promised || is_outranked) return back_off();
    const bool agrees = round.proposed ? accepted && accepted->rank == round.proposed->rank
                                       : answer.promised == round.ballot;
    if (!agrees) return;
    // A thief can foresee this ballot, and have it promised first with other keys.
    const bool must_promise_keys = !round.proposed && round.staying &&
                                   answer.name != acceptor_.name &&
                                   round.staying->keys.contains(answer.name.replica);
    if (must_promise_keys && answer.promised_keys != PromisedKeys{round.ballot, *round.staying})
        return back_off();
    if (!round.proposed && accepted && (!round.highest || round.highest->rank < accepted->rank))
        round.highest = accepted;
    if (std::ranges::find(round.agreeing, answer.name) == round.agreeing.end())
        round.agreeing.push_back(answer.name);
}

void Participant::learn(const Proposal& chosen) {
    ready_.must_sync |= keep_chosen(acceptor_, chosen);
    if (acceptor_.promised_keys && acceptor_.promised_keys->ballot <= chosen.rank.ballot) {
        acceptor_.promised_keys.reset();
        ready_.must_sync = true;
    }
    if (known_ && chosen.rank <= known_->rank) return;
    if (!known_ || known_->state.lease != chosen.state.lease) lease_seen_at_ = now_;
    known_ = chosen;
}

Ready Participant::advance() {
    if (now_ >= poll_at_ + poll_period) runs_since_ = now_;
    if (now_ >= poll_at_) {
        poll_at_ = now_ + poll_period;
        ready_.messages.push_back({std::nullopt, own_poll(false)});
        repeat_unanswered();
    }
    expire_requests();
    if (requests_.empty() && upkeep_is_due())
        requests_.push_back({RequestId{}, Read{}, now_ + phase_limit * 4});
    while (step()) {
    }
    wake_at_ = next_wake();
    return std::exchange(ready_, {});
}

// With a bare majority, one lost message would otherwise end the round.
void Participant::repeat_unanswered() {
    if (!round_ || now_ < round_->ends_at - phase_limit + repeat_after) return;
    const Round& round = *round_;
    for (const AcceptorName& name : acceptors_in_reach()) {
        if (std::ranges::find(round.agreeing, name) != round.agreeing.end()) continue;
        if (round.proposed)
            ready_.messages.push_back({name.replica, Accept{*round.proposed}});
        else
            ready_.messages.push_back({name.replica, Prepare{round.ballot, round.staying}});
    }
}

void Participant::expire_requests() {
    constexpr const char* too_late = "the agents did not agree in time";
    while (!requests_.empty() && requests_.front().deadline <= now_)
        give_up(too_late);
    std::erase_if(requests_, [&](const Request& request) {
        if (now_ < request.deadline) return false;
        ready_.ended.push_back({request.id, Refused{Refusal::not_reachable, too_late}});
        return true;
    });
}

// A proposal that was accepted and never reported as chosen may have been chosen all the same: its
// proposer may have acted on it and died.
bool Participant::upkeep_is_due() const {
    if (now_ < upkeep_at_ || !quorum_is_in_reach() || went_back()) return false;
    if (!is_confirmed_) return true;
    if (known_->rank < acceptor_.accepted->rank) return now_ >= accepted_at_ + upkeep_period;
    // Only a chosen proposal ends the promises of a lock-out that has failed.
    if (acceptor_.promised_keys || known_->rank.ballot < last_asked_for_keys_)
        return now_ >= other_round_until_ + upkeep_period;
    return wanted_acceptors(known_->acceptors, known_->state, {acceptor_.name, voter_}) !=
           known_->acceptors;
}

// False: nothing more can be done before a message arrives or time passes.
bool Participant::step() {
    if (!round_) {
        if (requests_.empty() || now_ < begin_at_) return false;
        if (const auto refusal = check_lock_out_may_begin()) {
            is_proposed_ ? end_request(Unknown{refusal->text}) : end_request(*refusal);
            return true;
        }
        // Agents of a minority would only overtake each other's rounds, and a give-up's round.
        const bool gives_up = lost_in(requests_.front().change) != nullptr;
        if (went_back() || (!quorum_is_in_reach() && !gives_up)) {
            give_up(no_quorum);
            return true;
        }
        if (yields_to_another()) return false;
        begin_round();
    }
    count(acceptor_);
    if (!round_) return true;
    return round_->proposed ? end_accept() : end_prepare();
}

// Refuses before any server has promised to do without the others.
std::optional<Refused> Participant::check_lock_out_may_begin() const {
    const auto* change = std::get_if<LockOut>(&requests_.front().change);
    if (change == nullptr || !acceptor_.accepted || has_begun(*change, acceptor_.accepted->state))
        return std::nullopt;
    const auto& promised = acceptor_.promised_keys;
    if (promised && !(has_asked_for_keys_ && promised->ballot.proposer == entropy_))
        return Refused{Refusal::conflict, "the servers are agreeing on another lock-out"};
    SharedState tried = acceptor_.accepted->state;
    if (auto refusal = lock_out(*change, tried)) return refusal;
    const KeyList staying = keys_that_stay(*change, acceptor_);
    if (auto refusal = check_votes_follow_list(*change, staying, *acceptor_.accepted))
        return refusal;
    return check_all_answer(staying, acceptors_in_reach(), *acceptor_.accepted);
}

void Participant::begin_round() {
    yields_until_.reset();
    // Of agents that begin together, the one wins that has lost most often.
    highest_round_ = std::max(highest_round_, acceptor_.promised.round) + 1 + attempts_;
    round_ = Round{Ballot{highest_round_, entropy_}, now_, now_ + phase_limit};
    ready_.must_sync |= promise(acceptor_, round_->ballot);
    const auto* change = std::get_if<LockOut>(&requests_.front().change);
    if (change != nullptr && !has_begun(*change, acceptor_.accepted->state)) {
        round_->staying = keys_that_stay(*change, acceptor_);
        has_asked_for_keys_ = true;
        last_asked_for_keys_ = round_->ballot;
        if (!needs_other_votes(*round_->staying, *acceptor_.accepted))
            acceptor_.promised_keys = {round_->ballot, *round_->staying};
    }
    ready_.messages.push_back({std::nullopt, Prepare{round_->ballot, round_->staying}});
}

// For a round that would begin a lock-out with the state `next`.
std::optional<Refused> Participant::check_promised_keys(const SharedState& next) const {
    const std::optional<KeyList>& staying = round_->staying;
    if (!staying || staying->keys != trusted_keys(next).keys)
        return Refused{Refusal::conflict, "the list of servers has just changed"};
    return check_all_answer(*staying, round_->agreeing, *round_->highest);
}

bool Participant::end_prepare() {
    const Round& round = *round_;
    if (round.highest && is_quorum(round.agreeing, *round.highest)) {
        if (still_listens()) return false;
        if (round.highest->former.empty()) return propose_change();
        propose(*round.highest);
        return true;
    }
    const std::vector<Ordinal>* asked = lost_in(requests_.front().change);
    const bool none_is_awaited = asked != nullptr && round.highest &&
                                 *asked == silent_in(*round.highest, round.agreeing) &&
                                 were_long_silent(*asked);
    if (now_ < round.ends_at && !none_is_awaited) return false;
    const auto silent = round.staying && !is_proposed_
                            ? check_all_answer(*round.staying, round.agreeing, *acceptor_.accepted)
                            : std::nullopt;
    if (asked != nullptr && round.highest)
        propose_give_up(*asked);
    else if (silent)
        end_request(*silent);
    else
        give_up(no_quorum);
    return true;
}

// As long as it takes to count as silent and then to miss a round.
bool Participant::were_long_silent(const std::vector<Ordinal>& replicas) const {
    Instant since = runs_since_;
    for (const Ordinal replica : replicas)
        if (const LastPoll* poll = last_polls_.find(replica)) since = std::max(since, poll->at);
    return now_ >= since + silent_after + phase_limit;
}

// A volume that was rolled back may form a quorum with one that has missed the same writes, or
// alone if it is from when the cluster had one replica. So an agent that has just started gives the
// others time to report what came later.
bool Participant::still_listens() const {
    const Proposal& highest = *round_->highest;
    const bool is_new_cluster = highest.rank == Rank{};
    const bool all_answered =
        highest.acceptors.size() > 1 && silent_in(highest, round_->agreeing).empty();
    return !is_confirmed_ && now_ < started_at_ + listening_time && !is_new_cluster &&
           !all_answered;
}

// A refused change is proposed too, as no change: until the state that refused it is chosen, it may
// still be replaced by another.
bool Participant::propose_change() {
    Round& round = *round_;
    const Proposal& found = *round.highest;
    const StoredLease& lease = found.state.lease;
    const bool has_expired =
        known_ && known_->state.lease == lease && now_ >= lease_seen_at_ + lease.ttl;
    Proposal next = found;
    round.refusal =
        apply(requests_.front().change, {acceptor_.name.replica, has_expired}, next.state);
    const auto* change = std::get_if<LockOut>(&requests_.front().change);
    if (change != nullptr && !round.refusal && !has_begun(*change, found.state)) {
        round.refusal = check_promised_keys(next.state);
        if (round.refusal && now_ < round.ends_at) return false;
        if (round.refusal) next = found;
    }
    next.acceptors = wanted_acceptors(found.acceptors, next.state, {acceptor_.name, voter_});
    // Once proposed, a change of the acceptors can only be finished, and that needs the new ones.
    if (!is_majority(round.agreeing, next.acceptors)) {
        if (now_ < round.began_at + next_acceptors_wait) return false;
        next.acceptors = found.acceptors;
    }
    if (drops_an_acceptor(found.state.desired, next.state.desired, next.acceptors)) {
        round.refusal = Refused{Refusal::precondition,
                                "the replicas that would stay have no majority that answers"};
        next = found;
    }
    if (next.acceptors != found.acceptors) next.former = found.acceptors;
    round.carries_request = true;
    is_proposed_ |= !round.refusal;
    propose(std::move(next));
    return true;
}

void Participant::propose_give_up(const std::vector<Ordinal>& lost) {
    Round& round = *round_;
    if (lost != silent_in(*round.highest, round.agreeing))
        return end_request(Refused{Refusal::precondition,
                                   "the lost replicas that were named are not the silent ones"});
    if (const auto* half = std::get_if<GiveUpHalf>(&requests_.front().change)) {
        if (const auto refusal = check_tie(*half, *round.highest)) return end_request(*refusal);
        round.carries_request = round.has_won_tie = is_proposed_ = true;
        return propose(without_half(*round.highest, lost));
    }
    Proposal next = *round.highest;
    ++next.rank.give_ups;
    // The lost acceptors were a majority, and may have gone on without the others (S4, S7).
    if (auto& record = next.state.record) {
        mark_as_copy(*record);
        if (record->is_from_copy) record->given_up = lost;
        ++record->revision.value;  // so that no write in flight takes the mark away
    }
    next.former.clear();
    std::erase_if(next.acceptors, [&](const AcceptorName& name) {
        return std::ranges::find(round.agreeing, name) == round.agreeing.end();
    });
    if (next.acceptors.empty()) next.acceptors = {acceptor_.name};
    round.carries_request = is_proposed_ = true;
    propose(std::move(next));
}

void Participant::propose(Proposal next) {
    Round& round = *round_;
    next.rank.ballot = round.ballot;
    ++next.rank.index;
    round.agreeing.clear();
    round.ends_at = now_ + phase_limit;
    ready_.must_sync |= accept(acceptor_, next);
    ready_.messages.push_back({std::nullopt, Accept{next}});
    round.proposed = std::move(next);
}

// No agent learns a state before its acceptors have changed. Otherwise a replica that is no
// longer desired could leave while the change still needs it.
bool Participant::end_accept() {
    Round& round = *round_;
    const bool half_agrees =
        round.has_won_tie && std::ranges::all_of(round.proposed->acceptors, [&](const auto& name) {
            return std::ranges::contains(round.agreeing, name);
        });
    if (!half_agrees && !is_quorum(round.agreeing, *round.proposed)) {
        if (now_ < round.ends_at) return false;
        give_up(no_quorum);
        return true;
    }
    Proposal chosen = *round.proposed;
    if (!chosen.former.empty()) {
        chosen.former.clear();
        ++chosen.reconfigurations;
        propose(std::move(chosen));
        return true;
    }
    learn(chosen);
    is_confirmed_ = true;
    ready_.messages.push_back({std::nullopt, Chosen{chosen}});
    const Change& change = requests_.front().change;
    if (!round.carries_request) {
        round_.reset();
    } else if (round.refusal) {
        end_request(*round.refusal);
    } else {
        // Other agents count the ttl from when they see the change, which is later.
        if (std::holds_alternative<AcquireLease>(change) ||
            std::holds_alternative<RenewLease>(change))
            lease_until_ = round.began_at + chosen.state.lease.ttl;
        end_request(Done{});
    }
    return true;
}

void Participant::back_off() {
    const Span most = std::min(backoff_min * (1 << std::min(attempts_++, 8U)), backoff_max);
    const std::uint64_t draw = mix(entropy_, round_->ballot.round);
    begin_at_ = now_ + Span{1 + static_cast<std::int64_t>(draw >> 1) % most.us};
    round_.reset();
}

void Participant::give_up(const char* why) {
    if (is_proposed_) return end_request(Unknown{why});
    end_request(Refused{Refusal::not_reachable, why});
}

void Participant::end_request(std::variant<Done, Refused, Unknown> outcome) {
    const RequestId id = requests_.front().id;
    if (id == RequestId{})
        upkeep_at_ = now_ + upkeep_period;
    else
        ready_.ended.push_back({id, std::move(outcome)});
    // No other agent can propose a lock-out with this agent's ballot.
    const auto& promised = acceptor_.promised_keys;
    if (std::exchange(has_asked_for_keys_, false) && !is_proposed_ && promised &&
        promised->ballot.proposer == entropy_) {
        acceptor_.promised_keys.reset();
        ready_.must_sync = true;
    }
    requests_.erase(requests_.begin());
    round_.reset();
    yields_until_.reset();
    is_proposed_ = false;
    attempts_ = 0;
}

Instant Participant::next_wake() const {
    Instant next = poll_at_;
    const auto consider = [&](Instant at) {
        if (now_ < at) next = std::min(next, at);
    };
    for (const Request& request : requests_)
        consider(request.deadline);
    consider(begin_at_);
    if (yields_until_) consider(std::min(*yields_until_, other_round_until_));
    if (!round_) return next;
    consider(round_->ends_at);
    consider(round_->began_at + next_acceptors_wait);
    consider(started_at_ + listening_time);
    return next;
}

}  // namespace quorate::consensus
