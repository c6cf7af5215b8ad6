#include "adapters/server/replication.hpp"

#include <algorithm>

#include "adapters/base/random.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/token_uses.hpp"
#include "core/base/limits.hpp"
#include "core/consensus/lock_out.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

// The receiver syncs before it answers.
constexpr Span batch_deadline = seconds(2);
constexpr Span seek_period = seconds(2);
constexpr Span sync_retry_period = seconds(2);
// Longer than the pause between two polls.
constexpr Span sighting_lasts = seconds(5);
constexpr Span own_list_period = seconds(2);
constexpr Span token_use_deadline = seconds(10);

bool is_valid(const consensus::Greeting& greeting) {
    return greeting.server.replica.value < limits::replicas_max &&
           (greeting.address.empty() || as_address(greeting.address) == greeting.address);
}

bool is_valid(const consensus::Receipt& receipt) {
    for (const auto& [replica, address] : receipt.working)
        if (!address.empty() && as_address(address) != address) return false;
    return is_valid(receipt.from);
}

}  // namespace

// One thread for each other server, so that one which hangs delays no other, and one that seeks.
Replication::Replication(Loop& loop, machine::Layout layout, const LocalServer& server, Hooks hooks)
    : layout_(std::move(layout)),
      self_(server.self),
      options_(server.options),
      hooks_(std::move(hooks)),
      boot_(random_number()),
      cluster_(machine::cluster_name(layout_)),
      contacts_(self_.replica, server.addresses, clock::since_boot()),
      has_met_a_split_(server.stands_alone),
      given_up_by_(server.given_up_by),
      wake_timer_(loop),
      seek_timer_(loop),
      tasks_(loop, limits::replicas_max) {}

Result<void> Replication::start() {
    QUORATE_TRY(load());
    seek();
    return {};
}

Result<void> Replication::load() {
    auto acceptor = QUORATE_TRY(read_acceptor(layout_));
    if (!acceptor || acceptor->name.replica != self_.replica) {
        hooks_.warn(layout_.acceptor().string() +
                    " is missing or damaged; this server learns the state from the others");
        acceptor = {{self_.replica, consensus::AcceptorId{random_number()}}, {}, {}};
        QUORATE_TRY(write_acceptor(layout_, *acceptor));
    }
    QUORATE_TRY(write_key_list(layout_, *acceptor));
    participant_.emplace(std::move(*acceptor), random_number(), clock::since_boot());
    recall_others();
    carry_out(participant_->wake(clock::since_boot()));
    return {};
}

// The file goes when a person gives those servers up, and a tool that manages /etc may delete it.
void Replication::recall_others() {
    remembered_ = read_others(options_.config_dir, cluster_);
    if (!participant_) return;
    participant_->note_memory(remembered_ ? remembered_->growth : consensus::GrowthCounts{});
    if (remembered_ && participant_->went_back())
        hooks_.warn(describe_awaited(*remembered_) + "; see quorate status");
}

void Replication::remember_others() {
    auto others = others_in(cluster_, chosen(), self_.replica, contacts_.addresses());
    if (options_.config_dir.empty() || others == remembered_) return;
    // After a failure, recall_others() causes another attempt.
    if (const auto written = write_others(options_.config_dir, others); !written)
        hooks_.warn(text_of(written.error()));
    remembered_ = std::move(others);
}

// After a conflict, the next probe of the member tries again.
void Replication::close_token_use() {
    if (state() == nullptr || is_closing_token_use_) return;
    auto files = with_closed_token_use(*state(), self_.id);
    if (!files) return;
    is_closing_token_use_ = true;
    submit(consensus::WriteFiles{state()->files_revision, std::move(*files)}, token_use_deadline,
           [this](const consensus::ChangeReply&) { is_closing_token_use_ = false; });
}

// After a failure the server runs on, and learns of its removal again.
void Replication::follow_removal() {
    const auto confirmed = confirm_removal(layout_);
    confirmed ? hooks_.removed() : hooks_.warn(text_of(confirmed.error()));
}

const consensus::SharedState* Replication::state() const {
    return participant_ ? participant_->state() : nullptr;
}

consensus::ServerView Replication::view(const consensus::ViewRequest& request) const {
    const Instant now = clock::since_boot();
    consensus::ServerView view;
    view.self = self_;
    view.addresses = contacts_.addresses();
    for (const auto& [replica, address] : view.addresses)
        if (replica == self_.replica || contacts_.answers(replica, now))
            view.answering.push_back(replica);
    if (may_be_a_copy()) view.original_at = original_.address();
    if (now < other_side_.at + sighting_lasts) view.split_from = other_side_.address;
    if (given_up_by_.id.value != 0) view.given_up_by = given_up_by_.replica;
    view.unlisted_caller = unlisted_.suspect(now);
    if (!participant_) return view;

    view.is_confirmed = state() != nullptr;
    const auto& accepted = participant_->acceptor().accepted;
    if (!accepted) return view;
    const consensus::Proposal& newest = view.is_confirmed ? chosen() : *accepted;
    view.state = newest.state;
    for (const consensus::AcceptorName& acceptor : newest.acceptors)
        view.acceptors.push_back(acceptor.replica);
    view.holds_lease = participant_->holds_lease(request.fence, now + request.margin);
    view.missing = participant_->missing();
    return view;
}

void Replication::submit(consensus::Change change, Span within, Ended ended) {
    if (!participant_ || may_be_a_copy())
        return ended({Refused{Refusal::not_reachable,
                              participant_ ? "this server runs on another machine too"
                                           : "this server cannot write to its disk"},
                      std::nullopt});
    ++last_request_.value;
    requests_[last_request_] = std::move(ended);
    const Instant now = clock::since_boot();
    carry_out(participant_->submit({last_request_, std::move(change), now + within}, now));
}

void Replication::note_voter(MemberId voter) {
    if (!participant_) return;
    participant_->note_voter(voter);
    carry_out(participant_->wake(clock::since_boot()));
    if (voter != MemberId{}) close_token_use();
}

Result<void> Replication::keep_key_list() {
    auto stamps = stamps_of({layout_.key_list()});
    if (!participant_ || stamps == key_list_stamps_) return {};
    QUORATE_TRY(write_key_list(layout_, participant_->acceptor()));
    key_list_stamps_ = std::move(stamps);
    return {};
}

void Replication::address_is(Ordinal replica, const std::string& address) {
    if (replica == self_.replica) return contacts_.own_address_is(address);
    consensus::Addresses one;
    one[replica] = address;
    contacts_.learn_addresses(one, clock::since_boot());
}

void Replication::carry_out(consensus::Ready ready) {
    if (ready.must_sync)
        if (auto synced = write_acceptor(layout_, participant_->acceptor()); !synced)
            return begin_again(synced.error());
    for (const consensus::Envelope& envelope : ready.messages)
        for (const Ordinal to : envelope.to ? std::vector{*envelope.to} : recipients())
            enqueue(to, envelope.message);
    for (const auto& [to, outbox] : outboxes_)
        send(to);
    wake_timer_.set(participant_->wake_at() - clock::since_boot(),
                    [this] { carry_out(participant_->wake(clock::since_boot())); });

    std::optional<consensus::SharedState> now_known;
    if (const consensus::SharedState* known = state()) {
        if (was_removed(*known, self_)) follow_removal();
        if (!is_desired(*known, given_up_by_.id)) given_up_by_ = {};
        contacts_.forget_unlisted(*known, clock::since_boot());
        remember_others();
        if (!ready.ended.empty()) now_known = *known;
    }
    hooks_.changed();
    for (consensus::RequestEnded& ended : ready.ended)
        requests_.extract(ended.id).mapped()({std::move(ended.outcome), now_known});
}

// The participant has promised what the disk may not have, so it must not go on.
void Replication::begin_again(const Failure& failure) {
    hooks_.warn(text_of(failure) + "; until that works, this server does not count for a majority");
    participant_.reset();
    wake_timer_.set(sync_retry_period, [this] {
        if (auto loaded = load(); !loaded) begin_again(loaded.error());
    });
    for (const auto& [id, ended] : std::exchange(requests_, {}))
        ended({Unknown{text_of(failure)}, std::nullopt});
}

std::vector<Ordinal> Replication::recipients() const {
    std::vector<Ordinal> all;
    for (const auto& [replica, address] : contacts_.addresses())
        if (replica != self_.replica) all.push_back(replica);
    return all;
}

// The consensus allows for lost messages, and newer ones say more.
void Replication::enqueue(Ordinal to, const consensus::Message& message) {
    std::deque<consensus::Message>& waiting = outboxes_[to].waiting;
    if (waiting.size() == batch_messages_max) waiting.pop_front();
    waiting.push_back(message);
}

void Replication::send(Ordinal to) {
    Outbox& outbox = outboxes_.at(to);
    const std::string* known = contacts_.addresses().find(to);
    if (is_a_copy()) outbox.waiting.clear();
    if (outbox.is_under_way || outbox.waiting.empty() || known == nullptr) return;
    consensus::MessageBatch batch{greeting(), {}};
    for (consensus::Message& message : std::exchange(outbox.waiting, {}))
        if (!may_be_a_copy()) batch.messages.push_back({std::move(message)});
    // Machines may have swapped their addresses. Whichever answers is then found at its new one.
    if (!outbox.client)
        outbox.client = std::make_shared<DoorClient>(layout_, self_.replica, std::nullopt);
    outbox.is_under_way = true;
    tasks_.run([this, to, client = outbox.client, bytes = wire::encode({std::move(batch)}),
                door = DoorUrl{*known, Ports(options_.port_base).door}] {
        return std::function<void()>(
            [this, to, door, answer = client->post(door, batch_path, bytes, batch_deadline)] {
                Outbox& used = outboxes_.at(to);
                used.is_under_way = false;
                // A server that was just removed still has its address.
                const bool is_expected = state() == nullptr || state()->desired.includes(to);
                if (const auto doubt = used.client->doubt(); doubt && is_expected)
                    hooks_.warn("the server at " + door.host + " " + describe_certificate(*doubt) +
                                "; see quorate status");
                take_receipt(answer, OtherServer(used.client->answered()), door.host);
                send(to);
            });
    });
}

// While a server is silent, tries the doors that a person has named. A name there may lead to a new
// address. A copy of a machine asks its original, and a server whose disk went back asks those that
// it remembers.
void Replication::seek() {
    const auto again = [this] { seek_timer_.set(seek_period, [this] { seek(); }); };
    recall_others();
    const consensus::ServerView now = view();
    if (now.is_confirmed && now.answering.size() >= now.state->servers.size()) return again();
    std::vector<std::string> doors = is_a_copy() ? std::vector<std::string>() : options_.doors;
    if (may_be_a_copy()) doors.push_back(original_.address());
    if (remembered_ && participant_ && participant_->went_back() && !is_a_copy())
        doors.insert(doors.end(), remembered_->addresses.begin(), remembered_->addresses.end());
    tasks_.run([this, again, doors,
                bytes = wire::encode({consensus::MessageBatch{greeting(), {}}})] {
        std::map<std::string, std::pair<Result<std::string>, OtherServer>> answers;
        for (const std::string& named : doors) {
            auto door = parse_door(named, Ports(options_.port_base).door);
            const auto address = door ? resolve(door->host) : tl::unexpected(door.error());
            if (!address) continue;
            DoorClient client(layout_, self_.replica, std::nullopt);
            const auto answer = client.post({*address, door->port}, batch_path, bytes, seconds(1));
            answers[*address] = {answer, client.answered()};
        }
        return std::function<void()>([this, again, answers] {
            for (const auto& [address, answer] : answers)
                take_receipt(answer.first, answer.second, address);
            again();
        });
    });
}

consensus::Reception Replication::meet(const consensus::Greeting& from,
                                       const std::string& seen_at) {
    const Instant now = clock::since_boot();
    const consensus::Reception reception = contacts_.meet(from, seen_at, own_side(), now);
    if (reception == consensus::Reception::split) {
        has_met_a_split_ = true;
        other_side_ = {seen_at, now};
    }
    return reception;
}

// Its key is not listed here, so it gets no address and no vote until a proposal has changed that.
consensus::Reception Replication::receive_newer_list(const consensus::MessageBatch& batch,
                                                     const std::string& seen_at) {
    const consensus::Reception reception = reception_of_unlisted(batch.from, own_side());
    if (reception == consensus::Reception::split) return meet(batch.from, seen_at);
    for (const auto& [message] : batch.messages)
        if (participant_ && !may_be_a_copy() &&
            may_send(consensus::Standing::admitted_later, message))
            carry_out(
                participant_->receive(batch.from.server.replica, message, clock::since_boot()));
    return reception;
}

void Replication::send_own_list(Ordinal to) {
    Outbox& outbox = outboxes_[to];
    if (!participant_ || clock::since_boot() < outbox.sends_list_at) return;
    outbox.sends_list_at = clock::since_boot() + own_list_period;
    if (const auto list = participant_->newest_list()) enqueue(to, *list);
    send(to);
}

// A list that no majority has confirmed may be an old one.
void Replication::note_unlisted_caller(const std::string& address,
                                       const std::optional<consensus::ServerName>& claimed) {
    if (state() == nullptr) return;
    const auto is_leaving = [&](const consensus::ServerName& server) {
        return was_removed(*state(), server) ||
               (server_with_id(*state(), server.id) == server && !is_desired(*state(), server.id));
    };
    // The list of keys follows a proposal before that is known to be chosen.
    const consensus::Acceptor& own = participant_->acceptor();
    const bool list_may_change = own.promised_keys || own.accepted->rank != chosen().rank;
    unlisted_.note(address, !claimed || is_leaving(*claimed) || list_may_change,
                   clock::since_boot());
    if (unlisted_.suspect(clock::since_boot()) == address)
        hooks_.warn("refuses the machine at " + address +
                    ", which has a certificate of this cluster and no listed key");
}

consensus::Receipt Replication::receive(const consensus::MessageBatch& batch,
                                        consensus::Standing standing, const std::string& seen_at) {
    if (standing == consensus::Standing::unlisted) {
        note_unlisted_caller(seen_at, batch.from.server);
        return receipt_for(batch.from, reception_of_unlisted(batch.from, own_side()), {});
    }
    consensus::Reception reception = consensus::Reception::duplicate;
    if (is_valid(batch.from) && batch.from.boot != boot_)
        reception = standing == consensus::Standing::listed ? meet(batch.from, seen_at)
                                                            : receive_newer_list(batch, seen_at);
    if (reception == consensus::Reception::welcome && !may_be_a_copy())
        for (const consensus::Posted& posted : batch.messages)
            if (participant_)
                carry_out(participant_->receive(batch.from.server.replica, posted.message,
                                                clock::since_boot()));
    hooks_.changed();
    return receipt_for(batch.from, reception, contacts_.working_addresses(clock::since_boot()));
}

// A server that was given up stops its etcd by the epoch, also if it was removed since.
consensus::Receipt Replication::receipt_for(const consensus::Greeting& caller,
                                            consensus::Reception reception,
                                            consensus::Addresses working) const {
    consensus::Receipt receipt{greeting(), reception, std::move(working)};
    if (caller.give_ups < receipt.from.give_ups && state() != nullptr && state()->record)
        receipt.epoch = state()->record->epoch;
    return receipt;
}

void Replication::take_receipt(const Result<std::string>& answer, const OtherServer& from,
                               const std::string& address) {
    const auto receipt = wire::decode_body<consensus::Receipt>(answer.value_or(""));
    if (!receipt || !is_valid(*receipt) || receipt->from.boot == boot_ ||
        receipt->from.server.replica != from.replica)
        return;
    // The other end can hold its answer back until after its key was refused.
    if (const auto list = participant_ ? key_list_of(participant_->acceptor()) : std::nullopt)
        if (standing_of(from.replica, from.keys, *list) == consensus::Standing::unlisted) return;
    const Instant now = clock::since_boot();
    if (given_up_by_.id.value == 0 && is_given_up_by(receipt->from, receipt->epoch, own_side())) {
        given_up_by_ = receipt->from.server;
        has_met_a_split_ = true;
    }
    switch (receipt->reception) {
        case consensus::Reception::welcome:
            if (from.standing == consensus::Standing::listed &&
                meet(receipt->from, address) == consensus::Reception::welcome)
                contacts_.learn_addresses(receipt->working, now);
            break;
        case consensus::Reception::removed:
            if (removal_counts(receipt->from, own_side())) follow_removal();
            break;
        case consensus::Reception::duplicate: {
            const std::string* working = receipt->working.find(self_.replica);
            original_.note(working == nullptr ? address : *working,
                           receipt->from.server.id == self_.id, now);
            break;
        }
        case consensus::Reception::split:
            other_side_ = {address, now};
            break;
        case consensus::Reception::unlisted:
            if (from.standing != consensus::Standing::listed || from.replica == self_.replica)
                break;
            address_is(from.replica, address);
            send_own_list(from.replica);
            break;
    }
    hooks_.changed();
}

consensus::Greeting Replication::greeting() const {
    consensus::GrowthCounts counts;
    if (participant_ && participant_->acceptor().accepted)
        counts = growth_of(*participant_->acceptor().accepted);
    return {self_, boot_, counts.give_ups, advertised_address(options_), counts.reconfigurations};
}

consensus::OwnSide Replication::own_side() const {
    if (!participant_) return {nullptr, 0, has_met_a_split_};
    const auto& accepted = participant_->acceptor().accepted;
    return {state(), accepted ? accepted->rank.give_ups : 0,
            has_met_a_split_ || (state() != nullptr && participant_->missing().empty()),
            &participant_->acceptor()};
}

// The one that has a quorum already goes on. The other takes no part while the first is reported.
bool Replication::may_be_a_copy() const {
    return state() == nullptr && original_.may_run(clock::since_boot());
}

bool Replication::is_a_copy() const {
    return state() == nullptr && original_.is_confirmed(clock::since_boot());
}

}  // namespace quorate::servers
