// What a server does with a batch of another machine, and with the receipt for a batch of its own.
// For a batch, the first row whose condition holds answers.
#include <algorithm>
#include <array>
#include <utility>

#include "core/base/limits.hpp"
#include "core/base/names.hpp"
#include "core/consensus/lock_out.hpp"
#include "core/server/exchange.hpp"

namespace quorate::server {
namespace {

using enum Rule;
using consensus::Reception;
using consensus::Standing;

// A majority that includes the sender is no side of its own. The sender may have given up another
// server, which an unfinished change of the acceptors needed.
consensus::OwnSide side_of(const Node& node, const consensus::Greeting& from) {
    Agreement agreement = agreement_of(node);
    if (agreement.has_majority && agreement.acceptor->accepted->rank.give_ups < from.give_ups)
        agreement.has_majority = !node.participant->quorum_needs(from.server.replica);
    return own_side(agreement, node.standing);
}

bool is_of(const consensus::Greeting& greeting, const OtherServer& other) {
    return greeting.server.replica == other.replica && other.replica.value < limits::replicas_max;
}

void see_other_side(Node& node, const std::string& address) {
    node.other_side = address;
    node.other_side_seen_at = node.now;
}

Reception meet(Node& node, const consensus::Greeting& from, const std::string& seen_at) {
    const Reception reception = node.contacts.meet(from, seen_at, side_of(node, from), node.now);
    if (reception == Reception::split) {
        node.facts.has_met_a_split = true;
        see_other_side(node, seen_at);
    }
    return reception;
}

// A list that no majority has confirmed may be an old one.
void note_unlisted_caller(Node& node, const Called& call, const consensus::ServerName* claimed) {
    const consensus::SharedState* state = state_of(node);
    if (state == nullptr) return;
    const auto is_leaving = [&](const consensus::ServerName& server) {
        return was_removed(*state, server) ||
               (server_with_id(*state, server.id) == server && !is_desired(*state, server.id));
    };
    // The list of keys follows a proposal before that is known to be chosen.
    const consensus::Acceptor& own = node.participant->acceptor();
    const bool list_may_change =
        own.promised_keys || own.accepted->rank != node.participant->chosen().rank;
    node.unlisted.note(call.address, claimed == nullptr || is_leaving(*claimed) || list_may_change,
                       node.now);
    if (node.unlisted.suspect(node.now) == call.address)
        node.effects.warnings.push_back(
            "refuses the machine at " + call.address +
            ", which has a certificate of this cluster and no listed key");
}

void pass_messages_on(Node& node, const Called& call) {
    if (!node.participant || node.standing.copy != Copy::unsuspected) return;
    for (const auto& [message] : call.batch->messages)
        if (may_send(call.caller->standing, message))
            collect(node, node.participant->receive(call.caller->replica, message, node.now));
}

// A server that was given up stops its etcd by the epoch, also if it was removed since.
consensus::Receipt receipt_for(const Node& node, const Called& call, Reception reception) {
    consensus::Receipt receipt{greeting_of(node), reception, {}};
    if (call.caller->standing != Standing::unlisted)
        receipt.working = node.contacts.working_addresses(node.now);
    const consensus::SharedState* state = state_of(node);
    if (call.batch->from.give_ups < receipt.from.give_ups && state != nullptr && state->record)
        receipt.epoch = state->record->epoch;
    return receipt;
}

Reception reception_by_name(const Node& node, const Called& call) {
    return reception_of_unlisted(call.batch->from, side_of(node, call.batch->from));
}

bool is_from_a_stranger(const Node& /*node*/, const Called& call) { return !call.caller; }
bool is_too_large(const Node& /*node*/, const Called& call) {
    return !may_be_read(call.caller, call.size) ||
           (call.batch && call.batch->messages.size() > batch_messages_max);
}
bool is_malformed(const Node& /*node*/, const Called& call) {
    return !call.batch || !is_of(call.batch->from, *call.caller);
}
bool key_is_unlisted(const Node& /*node*/, const Called& call) {
    return call.caller->standing == Standing::unlisted;
}
bool is_from_this_process(const Node& node, const Called& call) {
    return call.batch->from.boot == node.boot;
}
bool is_from_the_other_side(const Node& node, const Called& call) {
    return reception_by_name(node, call) == Reception::split;
}
bool key_was_admitted_later(const Node& /*node*/, const Called& call) {
    return call.caller->standing == Standing::admitted_later;
}
bool is_from_a_removed_server(const Node& node, const Called& call) {
    return reception_by_name(node, call) == Reception::removed;
}
bool key_is_listed(const Node& /*node*/, const Called& /*call*/) { return true; }

// An action returns the reception for the receipt. nullopt: the caller gets no receipt.
std::optional<Reception> refuse(Node& node, const Called& call) {
    if (call.caller && call.caller->standing == Standing::unlisted)
        note_unlisted_caller(node, call, nullptr);
    return std::nullopt;
}
std::optional<Reception> note_caller(Node& node, const Called& call) {
    note_unlisted_caller(node, call, &call.batch->from.server);
    return reception_by_name(node, call);
}
std::optional<Reception> answer_duplicate(Node& /*node*/, const Called& /*call*/) {
    return Reception::duplicate;
}
std::optional<Reception> greet(Node& node, const Called& call) {
    const Reception reception = meet(node, call.batch->from, call.address);
    if (reception == Reception::welcome) pass_messages_on(node, call);
    return reception;
}
std::optional<Reception> take_newer_list(Node& node, const Called& call) {
    const Reception reception = reception_by_name(node, call);
    pass_messages_on(node, call);
    return reception;
}

struct CallRow {
    bool (*when)(const Node&, const Called&);
    std::optional<Reception> (*action)(Node&, const Called&);
    RowText text;
};

template <auto when, auto action>
constexpr CallRow call_row(Rule rule, std::string_view because) {
    return {when, action, {rule, function_name<when>(), function_name<action>(), because}};
}

// clang-format off
constexpr std::array call_rows{
    //        when                       do                 id    because
    call_row <is_from_a_stranger,        refuse>           (SV51, "the caller has no certificate of this cluster; nothing of its batch is read"),
    call_row <is_too_large,              refuse>           (SV52, "the batch is larger than a server with this key sends"),
    call_row <is_malformed,              refuse>           (SV53, "the bytes are no batch, or not one of the server that the certificate names"),
    call_row <key_is_unlisted,           note_caller>      (SV54, "the caller's key is not listed; answers whether it was removed, and believes nothing of its batch"),
    call_row <is_from_this_process,      answer_duplicate> (SV55, "an address of another server leads to this process"),
    call_row <is_from_the_other_side,    greet>            (SV56, "the caller belongs to the other side of a split; takes none of its messages"),
    call_row <key_was_admitted_later,    take_newer_list>  (SV57, "a listed server vouches for the caller's key; takes only a newer list from the caller"),
    call_row <is_from_a_removed_server,  greet>            (SV58, "the caller was removed, and its batch is from before that; answers so, and takes none of its messages"),
    call_row <key_is_listed,             greet>            (SV59, "takes the caller's address and messages, unless another machine answers as that server"),
};
// clang-format on

constexpr auto call_texts = [] {
    std::array<RowText, call_rows.size()> texts{};
    std::ranges::transform(call_rows, texts.begin(), &CallRow::text);
    return texts;
}();

bool receipt_counts(const Node& node, const Answered& answer) {
    const auto& receipt = answer.receipt;
    if (!receipt || receipt->from.boot == node.boot || !is_of(receipt->from, answer.from))
        return false;
    // The other end can hold its answer back until after its key was refused.
    const auto list = node.participant ? key_list_of(node.participant->acceptor()) : std::nullopt;
    return !list || standing_of(answer.from.replica, answer.from.keys, *list) != Standing::unlisted;
}

}  // namespace

bool may_be_read(const std::optional<OtherServer>& caller, std::size_t size) {
    return caller && (caller->standing != Standing::unlisted || size <= unlisted_batch_size_max);
}

void take_call(Node& node, const Called& call) {
    const CallRow& row = *std::ranges::find_if(
        call_rows, [&](const CallRow& each) { return each.when(node, call); });
    CallAnswer answer{row.text.rule};
    if (const auto reception = row.action(node, call))
        answer.receipt = receipt_for(node, call, *reception);
    node.effects.answer = std::move(answer);
}

// Whether this server was removed or given up is for the table of its standing.
void take_answer(Node& node, const Answered& answer) {
    if (answer.to) node.outboxes[*answer.to].is_under_way = false;
    if (!receipt_counts(node, answer)) return;
    const consensus::Receipt& receipt = node.facts.receipt.emplace(*answer.receipt);
    const consensus::ServerName& self = node.facts.self;
    const bool is_listed = answer.from.standing == Standing::listed;
    switch (receipt.reception) {
        case Reception::welcome:
            if (is_listed && meet(node, receipt.from, answer.address) == Reception::welcome)
                node.contacts.learn_addresses(receipt.working, node.now);
            break;
        case Reception::removed:
            break;
        case Reception::duplicate: {
            const std::string* working = receipt.working.find(self.replica);
            node.original.note(working == nullptr ? answer.address : *working,
                               receipt.from.server.id == self.id, node.now);
            break;
        }
        case Reception::split:
            see_other_side(node, answer.address);
            break;
        case Reception::unlisted: {
            if (!is_listed || answer.from.replica == self.replica) break;
            consensus::Addresses one;
            one[answer.from.replica] = answer.address;
            node.contacts.learn_addresses(one, node.now);
            send_own_list(node, answer.from.replica);
            break;
        }
    }
}

std::span<const RowText> call_table() { return call_texts; }

}  // namespace quorate::server
