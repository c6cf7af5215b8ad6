// The calls between servers. A machine has an address, which may change, and a name that always
// leads to it. The network is harsher than TCP: a batch may also arrive twice, or after its sender
// has given up on it.
#include <algorithm>
#include <utility>

#include "sim/world/servers.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// The sizes of a batch without a proposal, and of each proposal in it.
constexpr std::size_t greeting_bytes = 100;
constexpr std::size_t proposal_bytes = 2'000;

std::size_t size_of(const consensus::MessageBatch& batch) {
    const auto has_proposal = [](const consensus::Posted& posted) {
        return proposal_in(posted.message) != nullptr;
    };
    return greeting_bytes + proposal_bytes * static_cast<std::size_t>(std::ranges::count_if(
                                                 batch.messages, has_proposal));
}

server::OtherServer seen_by(const ServerFiles& own, Ordinal replica, consensus::KeyChain keys) {
    const consensus::Standing standing = standing_of(replica, keys, own.list);
    return {replica, standing, std::move(keys)};
}

}  // namespace

// Such as "2.0". The name of that machine is "2".
std::string Servers::address_of(std::uint8_t slot) const {
    return std::to_string(int{slot}) + "." + std::to_string(machines_[slot].moves);
}

std::optional<std::uint8_t> Servers::slot_at(const std::string& address) const {
    if (address.empty()) return std::nullopt;
    const auto slot = static_cast<std::uint8_t>(address.front() - '0');
    const bool is_there = address.size() == 1 || address == address_of(slot);
    return is_there && (slot != copy_slot || copy_) ? std::optional(slot) : std::nullopt;
}

bool Servers::linked(std::uint8_t a, std::uint8_t b) const {
    const auto network_of = [&](std::uint8_t slot) {
        return slot == copy_slot ? copy_->beside : slot;
    };
    return world_.network.linked(network_of(a), network_of(b));
}

bool Servers::move_address(std::uint8_t o) {
    ++machines_[o].moves;
    if (machines_[o].node) take(o, server::AddressLearned{Ordinal{o}, address_of(o)});
    return true;
}

std::uint32_t Servers::new_call(Call call) {
    auto kept = std::ranges::find(calls_, true, &Call::is_free);
    if (kept == calls_.end()) kept = calls_.emplace(kept);
    *kept = std::move(call);
    kept->is_free = false;
    return static_cast<std::uint32_t>(kept - calls_.begin());
}

// The file of an acceptor is replaced with two syncs.
Span Servers::delay_from(std::uint8_t slot) {
    const Span slow = slot == copy_slot ? Span{} : world_.cluster.medium(slot).slow;
    return world_.kernel.streams.between(slot, Purpose::consensus, milliseconds(1),
                                         milliseconds(3) + world_.network.weather.later + slow * 2);
}

void Servers::send(std::uint8_t from, server::Sending sending) {
    const ServerFiles& own = *volume_of(from).server;
    const auto target = slot_at(sending.address);
    Call call{.from = from,
              .life = machines_[from].life,
              .sent_at = world_.kernel.now,
              .caller = {own.self.replica, {}, own.keys},
              .batch = std::move(sending.batch),
              .answer = {sending.to, target ? address_of(*target) : sending.address}};
    if (world_.kernel.streams.chance(from, Purpose::consensus, world_.network.weather.twice)) {
        Call again = call;
        again.is_awaited = false;
        later(from, Kind::server_call, delay_from(from) * 2, new_call(std::move(again)));
    }
    later(from, Kind::server_call, delay_from(from), new_call(std::move(call)));
}

// A machine without a server refuses the connection at once, and a lost packet ends it. Where no
// machine answers, the caller waits for its deadline.
void Servers::deliver(std::uint32_t index) {
    const Call call = std::move(calls_[index]);
    const auto end_call = [&](Span after, server::Answered answer) {
        calls_[index] = {.is_free = !call.is_awaited,
                         .from = call.from,
                         .life = call.life,
                         .sent_at = call.sent_at,
                         .caller = {},
                         .batch = {},
                         .answer = std::move(answer)};
        if (call.is_awaited) later(call.from, Kind::server_receipt, after, index);
    };
    const Span left = std::max(call.sent_at + server::batch_deadline - world_.kernel.now, Span{});
    const auto to = slot_at(call.answer.address);
    if (machines_[call.from].life != call.life || !to || !linked(call.from, *to) ||
        (*to != copy_slot && world_.pods[*to].held))
        return end_call(left, call.answer);
    if (machines_[*to].node && machines_[*to].is_frozen) {
        if (left == Span{}) return end_call(left, call.answer);
        calls_[index] = call;
        return later(call.from, Kind::server_call, std::min(left, milliseconds(200)), index);
    }
    Streams& streams = world_.kernel.streams;
    if (!machines_[*to].node ||
        streams.chance(call.from, Purpose::consensus, world_.network.weather.lost))
        return end_call(Span{}, call.answer);

    // Each end checks the other's key.
    const ServerFiles& theirs = *volume_of(*to).server;
    server::Answered answer = call.answer;
    answer.from = seen_by(*volume_of(call.from).server, theirs.self.replica, theirs.keys);
    if (answer.from.standing == consensus::Standing::unlisted) return end_call(Span{}, call.answer);
    const auto given =
        take(*to, server::Called{seen_by(theirs, call.caller.replica, call.caller.keys),
                                 address_of(call.from), size_of(call.batch), call.batch});
    if (given) answer.receipt = given->receipt;
    if (answer.receipt && answer.receipt->reception == consensus::Reception::welcome)
        check_welcome(call, *to);
    const Span delay = streams.between(*to, Purpose::consensus, microseconds(100),
                                       milliseconds(1) + world_.network.weather.later);
    if (delay > left) answer.receipt.reset();
    end_call(std::min(delay, left), std::move(answer));
}

void Servers::check_welcome(const Call& call, std::uint8_t to) {
    const Instant now = world_.kernel.now;
    if (call.from != copy_slot) {
        machines_[to].welcomed_at[call.from] = now;
        return;
    }
    if (!copy_) return;
    const Instant called_at = machines_[to].welcomed_at[copy_->of];
    const bool has_called = called_at != Instant{} && now < called_at + consensus::silent_after;
    const bool has_answered = copy_->answered_at != Instant{} && copy_->answered_at < call.sent_at;
    world_.oracles.agreement().copy_takes_part(to, copy_->of,
                                               has_called     ? "has just called it"
                                               : has_answered ? "has answered the copy"
                                                              : nullptr);
}

void Servers::answer(std::uint32_t index) {
    Call& call = calls_[index];
    const std::uint8_t slot = call.from;
    if (machines_[slot].life == call.life && machines_[slot].is_frozen)
        return later(slot, Kind::server_receipt, milliseconds(100), index);
    call.is_free = true;
    if (machines_[slot].life != call.life) return;
    const server::Answered answered = std::move(call.answer);
    if (slot == copy_slot && copy_->answered_at == Instant{} && answered.receipt &&
        answered.receipt->reception == consensus::Reception::duplicate &&
        answered.receipt->from.server == copy_->volume.server->self)
        copy_->answered_at = world_.kernel.now;
    take(slot, answered);
}

}  // namespace quorate::sim
