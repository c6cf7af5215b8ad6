// What the agent, the commands and the adapter may ask a Node. None of these changes it.
#include "core/server/step.hpp"

namespace quorate::server {
namespace {

// Longer than the pause between two polls.
constexpr Span sighting_lasts = seconds(5);
// While this server was off, it may have been removed, and its migration ended by another. After
// this time without a majority the migration runs all the same, since the old store may be closed.
constexpr Span migration_waits_for_majority = seconds(30);

}  // namespace

const consensus::SharedState* state_of(const Node& node) {
    return node.participant ? node.participant->state() : nullptr;
}

Agreement agreement_of(const Node& node) {
    if (!node.participant) return {};
    const consensus::SharedState* state = node.participant->state();
    return {state, &node.participant->acceptor(),
            state != nullptr && node.participant->missing().empty()};
}

consensus::ServerView view_of(const Node& node, const consensus::ViewRequest& request,
                              Instant now) {
    consensus::ServerView view;
    view.self = node.facts.self;
    view.addresses = node.contacts.addresses();
    for (const auto& [replica, address] : view.addresses)
        if (replica == view.self.replica || node.contacts.answers(replica, now))
            view.answering.push_back(replica);
    if (node.standing.copy != Copy::unsuspected) view.original_at = node.original.address();
    if (now < node.other_side_seen_at + sighting_lasts) view.split_from = node.other_side;
    if (node.standing.given_up_by.id.value != 0)
        view.given_up_by = node.standing.given_up_by.replica;
    view.unlisted_caller = node.unlisted.suspect(now);
    if (!node.participant) return view;

    const consensus::Participant& participant = *node.participant;
    view.is_confirmed = participant.state() != nullptr;
    const auto& accepted = participant.acceptor().accepted;
    if (!accepted) return view;
    const consensus::Proposal& newest = view.is_confirmed ? participant.chosen() : *accepted;
    view.state = newest.state;
    for (const consensus::AcceptorName& acceptor : newest.acceptors)
        view.acceptors.push_back(acceptor.replica);
    view.holds_lease = participant.holds_lease(request.fence, now + request.margin);
    view.missing = participant.missing();
    return view;
}

bool may_migrate(const Node& node, Instant now) {
    const OwnStanding& standing = node.standing;
    return standing.course == Course::runs && standing.hold != Hold::pausing &&
           standing.hold != Hold::paused &&
           (state_of(node) != nullptr || now >= node.started_at + migration_waits_for_majority);
}

}  // namespace quorate::server
