#include "core/server/step.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/server/exchange.hpp"

namespace quorate::server {
namespace {

constexpr Span load_retry_period = seconds(2);
constexpr Span leave_deadline = seconds(5);
// Of the server's own request to be removed. Callers count theirs from 1.
constexpr consensus::RequestId leave_request{UINT64_MAX};

bool is_requested(const Node& node, consensus::RequestId id) {
    return std::ranges::find(node.requests, id) != node.requests.end();
}

struct Take {
    Node& node;

    void operator()(const Woken& /*woken*/) const {
        if (node.participant) return collect(node, node.participant->wake(node.now));
        node.effects.must_load = true;
    }
    void operator()(const AcceptorLoaded& loaded) const {
        node.participant.emplace(loaded.acceptor, loaded.entropy, node.now);
        node.participant->note_memory(node.others.growth);
        collect(node, node.participant->wake(node.now));
    }
    // After a failure the participant has promised what the disk may not have, so it must not go
    // on.
    void operator()(const Synced& synced) const {
        node.ready.must_sync = false;
        if (synced.failure.empty()) return;
        node.effects.warnings.push_back(
            synced.failure + "; until that works, this server does not count for a majority");
        node.participant.reset();
        node.wake_at = node.now + load_retry_period;
        node.ready = {};
        for (const consensus::RequestId id : node.requests)
            node.ready.ended.push_back({id, Unknown{synced.failure}});
    }
    void operator()(const Called& call) const { take_call(node, call); }
    void operator()(const Answered& answer) const { take_answer(node, answer); }
    void operator()(const Requested& requested) const {
        node.requests.push_back(requested.request.id);
        if (node.participant && node.standing.copy == Copy::unsuspected)
            return collect(node, node.participant->submit(requested.request, node.now));
        const char* why = node.participant ? "this server runs on another machine too"
                                           : "this server cannot write to its disk";
        node.ready.ended.push_back({requested.request.id, Refused{Refusal::not_reachable, why}});
    }
    void operator()(const AddressLearned& learned) const {
        if (learned.replica == node.facts.self.replica)
            return node.contacts.own_address_is(learned.address);
        consensus::Addresses one;
        one[learned.replica] = learned.address;
        node.contacts.learn_addresses(one, node.now);
    }
    void operator()(const OthersRecalled& others) const {
        node.others = others;
        if (node.participant) node.participant->note_memory(others.growth);
    }
    void operator()(const SeekIsDue& /*due*/) const { seek(node); }
    void operator()(const MemberProbed& probed) const {
        node.facts.voter = probed.voter;
        if (!node.participant) return;
        node.participant->note_voter(probed.voter);
        collect(node, node.participant->wake(node.now));
    }
    // The other agents remove the member of a node that was reset when the quorum allows that.
    void operator()(const MachineSeen& machine) const {
        node.facts.machine = machine;
        node.facts.trigger = Trigger::look;
        if (node.standing.hold == Hold::reset && !is_requested(node, leave_request))
            (*this)(Requested{{leave_request, consensus::RemoveServer{node.facts.self.id},
                               node.now + leave_deadline}});
    }
    void operator()(const Published& published) const { node.facts.published = published.start; }
    void operator()(const StopAsked& /*asked*/) const { node.facts.trigger = Trigger::stop; }
    void operator()(const ReloadAsked& /*asked*/) const { node.facts.trigger = Trigger::reload; }
    void operator()(const ChildrenStopped& /*stopped*/) const {
        node.facts.trigger = Trigger::children_stopped;
    }
};

void end_requests(Node& node) {
    for (consensus::RequestEnded& ended : node.ready.ended) {
        if (const auto one = std::ranges::find(node.requests, ended.id); one != node.requests.end())
            node.requests.erase(one);
        if (ended.id != leave_request) {
            node.effects.ended.push_back(std::move(ended));
            continue;
        }
        const auto* refusal = std::get_if<Refused>(&ended.outcome);
        node.facts.is_last_server = refusal != nullptr && refusal->refusal == Refusal::not_possible;
    }
    node.ready.ended.clear();
}

void decide(Node& node) {
    Facts& facts = node.facts;
    facts.original = node.original.is_confirmed(node.now) ? Copy::confirmed
                     : node.original.may_run(node.now)    ? Copy::suspected
                                                          : Copy::unsuspected;
    const Agreement agreement = agreement_of(node);
    Verdict verdict = judge_standing(node.standing, facts, agreement);
    if (verdict.standing != node.standing)
        node.effects.entry = journal_entry(node.standing, facts, agreement, verdict);
    node.standing = verdict.standing;
    node.effects.commands = std::move(verdict.commands);
    facts.trigger = Trigger::other;
    facts.receipt.reset();
    facts.has_met_a_split = false;
}

}  // namespace

Node::Node(Start start, Instant first)
    : boot(start.boot),
      advertised(std::move(start.advertised)),
      doors(std::move(start.doors)),
      started_at(first),
      now(first),
      wake_at(first),
      standing{.stands_alone = start.stands_alone,
               .given_up_by = start.given_up_by,
               .control_plane = start.control_plane},
      facts{start.self},
      contacts(start.self.replica, std::move(start.addresses), first) {}

Effects step(Node& node, const Input& input, Instant now) {
    QUORATE_REQUIRE(!node.ready.must_sync || std::holds_alternative<Synced>(input));
    node.now = now;
    std::visit(Take{node}, input);
    if (node.ready.must_sync) return {.must_sync = true};

    if (const consensus::SharedState* state = state_of(node))
        node.contacts.forget_unlisted(*state, now);
    end_requests(node);
    decide(node);
    send_messages(node);
    if (node.participant) node.wake_at = node.participant->wake_at();
    return std::exchange(node.effects, {});
}

}  // namespace quorate::server
