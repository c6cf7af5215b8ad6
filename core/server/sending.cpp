#include <algorithm>
#include <iterator>
#include <utility>

#include "core/server/exchange.hpp"

namespace quorate::server {
namespace {

constexpr Span own_list_period = seconds(2);

// The consensus allows for lost messages, and newer ones say more.
void enqueue(Node& node, Ordinal to, consensus::Message message) {
    std::vector<consensus::Message>& waiting = node.outboxes[to].waiting;
    if (waiting.size() == batch_messages_max) waiting.erase(waiting.begin());
    waiting.push_back(std::move(message));
}

// A machine that may be a copy sends its greeting alone, and so learns whether it still is one.
void begin_batch(Node& node, Ordinal to, Node::Outbox& outbox) {
    if (node.standing.copy == Copy::confirmed) outbox.waiting.clear();
    const std::string* address = node.contacts.addresses().find(to);
    if (outbox.is_under_way || outbox.waiting.empty() || address == nullptr) return;
    consensus::MessageBatch batch{greeting_of(node), {}};
    if (node.standing.copy == Copy::unsuspected)
        for (consensus::Message& message : outbox.waiting)
            batch.messages.push_back({std::move(message)});
    outbox.waiting.clear();
    outbox.is_under_way = true;
    node.effects.sendings.push_back({to, *address, std::move(batch)});
}

bool all_servers_answer(const Node& node) {
    const consensus::SharedState* state = state_of(node);
    return state != nullptr &&
           node.contacts.working_addresses(node.now).size() + 1 >= state->servers.size();
}

}  // namespace

consensus::Greeting greeting_of(const Node& node) {
    consensus::GrowthCounts counts;
    if (node.participant && node.participant->acceptor().accepted)
        counts = growth_of(*node.participant->acceptor().accepted);
    return {node.facts.self, node.boot, counts.give_ups, node.advertised, counts.reconfigurations};
}

void collect(Node& node, consensus::Ready ready) {
    node.ready.must_sync |= ready.must_sync;
    std::ranges::move(ready.messages, std::back_inserter(node.ready.messages));
    std::ranges::move(ready.ended, std::back_inserter(node.ready.ended));
}

void send_messages(Node& node) {
    for (consensus::Envelope& envelope : node.ready.messages) {
        if (envelope.to) {
            enqueue(node, *envelope.to, std::move(envelope.message));
            continue;
        }
        for (const auto& [replica, address] : node.contacts.addresses())
            if (replica != node.facts.self.replica) enqueue(node, replica, envelope.message);
    }
    node.ready.messages.clear();
    for (auto& [to, outbox] : node.outboxes)
        begin_batch(node, to, outbox);
}

void send_own_list(Node& node, Ordinal to) {
    Instant& allowed_at = node.outboxes[to].sends_list_at;
    if (!node.participant || node.now < allowed_at) return;
    allowed_at = node.now + own_list_period;
    if (auto list = node.participant->newest_list()) enqueue(node, to, std::move(*list));
}

// While a server is silent, this one greets the doors that a person has named: a name there may
// lead to a new address. A copy of a machine greets its original, and a server whose disk went back
// greets those that it remembers.
void seek(Node& node) {
    if (all_servers_answer(node)) return;
    const bool greets_others = node.standing.copy != Copy::confirmed;
    std::vector<std::string> doors;
    if (greets_others) doors = node.doors;
    if (node.standing.copy != Copy::unsuspected) doors.push_back(node.original.address());
    if (greets_others && node.participant && node.participant->went_back())
        doors.insert(doors.end(), node.others.addresses.begin(), node.others.addresses.end());
    for (std::string& door : doors)
        node.effects.sendings.push_back({std::nullopt, std::move(door), {greeting_of(node), {}}});
}

}  // namespace quorate::server
