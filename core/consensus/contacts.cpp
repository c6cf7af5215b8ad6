#include "core/consensus/contacts.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/limits.hpp"

namespace quorate::consensus {
namespace {

// Longer than the pause between two polls.
constexpr Span report_of_original_lasts = seconds(5);
// A copy is not to take over while the original reboots.
constexpr Span answer_of_original_lasts = minutes(2);
// A removed server calls every second, and a member is removed in less than this.
constexpr Span removed_server_stops_within = seconds(15);
constexpr Span suspicion_lasts = minutes(2);

// Only the sole acceptor can tell. Any other server may just have missed the last proposals.
bool went_back_to_being_alone(const Greeting& from, const OwnSide& own) {
    if (own.acceptor == nullptr || !own.acceptor->accepted) return false;
    const Proposal& accepted = *own.acceptor->accepted;
    return accepted.acceptors == AcceptorSet{own.acceptor->name} &&
           is_from_before_others_joined(
               accepted, {from.give_ups, from.reconfigurations, from.server.admission});
}

bool is_split_from(const Greeting& from, const OwnSide& own) {
    return own.stands_alone &&
           (from.give_ups > own.give_ups || went_back_to_being_alone(from, own));
}

}  // namespace

Contacts::Contacts(Ordinal self, Addresses remembered, Instant now)
    : self_(self), started_at_(now), addresses_(std::move(remembered)) {}

Addresses Contacts::working_addresses(Instant now) const {
    Addresses working;
    for (const auto& [replica, address] : addresses_)
        if (answers(replica, now)) working[replica] = address;
    return working;
}

bool Contacts::answers(Ordinal replica, Instant now) const {
    return contacts_.contains(replica) && silence_of(replica, now) < silent_after;
}

Span Contacts::silence_of(Ordinal replica, Instant now) const {
    const Contact* contact = contacts_.find(replica);
    return now - (contact == nullptr ? started_at_ : contact->greeted_at);
}

Reception Contacts::meet(const Greeting& from, const std::string& seen_at, const OwnSide& own,
                         Instant now) {
    if (const Reception refusal = reception_of_unlisted(from, own); refusal != Reception::unlisted)
        return refusal;
    const Ordinal replica = from.server.replica;
    if (replica == self_) return Reception::duplicate;

    const std::string& address = from.address.empty() ? seen_at : from.address;
    const bool answered = answers(replica, now);
    Contact& contact = contacts_[replica];
    const bool is_elsewhere = addresses_[replica] != address;
    const bool is_other_process = contact.boot != from.boot;
    if (answered && is_other_process && is_elsewhere && from.server.admission <= contact.admission)
        return Reception::duplicate;
    // A machine may have several addresses. The one that works is kept.
    if (!is_elsewhere || is_other_process || now >= contact.address_worked_at + silent_after) {
        addresses_[replica] = address;
        contact.address_worked_at = now;
    }
    contact = {from.boot, from.server.admission, now, contact.address_worked_at};
    return Reception::welcome;
}

void Contacts::learn_addresses(const Addresses& working_for_another, Instant now) {
    for (const auto& [replica, address] : working_for_another)
        if (replica != self_ && replica.value < limits::replicas_max && !answers(replica, now))
            addresses_[replica] = address;
}

void Contacts::forget_unlisted(const SharedState& state, Instant now) {
    std::vector<Ordinal> unlisted;
    for (const auto& [replica, address] : addresses_)
        if (replica != self_ && !state.servers.contains(replica) && !answers(replica, now))
            unlisted.push_back(replica);
    for (const Ordinal replica : unlisted)
        addresses_.erase(replica);
}

Reception reception_of_unlisted(const Greeting& from, const OwnSide& own) {
    if (is_split_from(from, own)) return Reception::split;
    const bool is_removed = own.state != nullptr && from.give_ups <= own.give_ups &&
                            was_removed(*own.state, from.server);
    return is_removed ? Reception::removed : Reception::unlisted;
}

void UnlistedCallers::note(const std::string& address, bool is_removed_server, Instant now) {
    if (now >= std::exchange(last_call_, now) + silent_after) first_call_ = now;
    if (is_removed_server && now < first_call_ + removed_server_stops_within) return;
    suspect_ = address;
    suspected_until_ = now + suspicion_lasts;
}

void OriginalMachine::note(const std::string& address, bool is_first_hand, Instant now) {
    address_ = address;
    reported_until_ = now + report_of_original_lasts;
    if (is_first_hand) confirmed_until_ = now + answer_of_original_lasts;
}

bool OriginalMachine::may_run(Instant now) const {
    return now < reported_until_ || is_confirmed(now);
}

bool OriginalMachine::is_confirmed(Instant now) const { return now < confirmed_until_; }

bool removal_counts(const Greeting& by, const OwnSide& own) {
    return by.give_ups >= own.give_ups && !is_split_from(by, own);
}

bool is_given_up_by(const Greeting& by, Epoch epoch, const OwnSide& own) {
    if (by.give_ups <= own.give_ups || !is_split_from(by, own)) return false;
    if (own.acceptor == nullptr || !own.acceptor->accepted) return false;
    const Proposal& accepted = *own.acceptor->accepted;
    const auto& record = accepted.state.record;
    if (!record || epoch <= record->epoch || !is_desired(accepted.state, by.server.id))
        return false;
    return own.give_ups == 0 ||
           std::ranges::count(accepted.acceptors, by.server.replica, &AcceptorName::replica) > 0;
}

bool is_desired(const SharedState& state, ServerId server) {
    const auto listed = server_with_id(state, server);
    return listed && state.desired.includes(listed->replica);
}

}  // namespace quorate::consensus
