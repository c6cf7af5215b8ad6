#include "sim/lock_out/life.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/base/limits.hpp"
#include "core/consensus/lock_out.hpp"
#include "core/consensus/roster.hpp"
#include "core/server/step.hpp"
#include "sim/kernel/streams.hpp"

namespace quorate::sim {
namespace {

using namespace consensus;

class RobbedCluster {
  public:
    explicit RobbedCluster(std::uint64_t seed) : random_(seed) {}

    LockOutLife live() {
        found();
        for (const std::uint64_t size = 2 + below(4); staying().size() < size;)
            join(std::nullopt);
        pass(seconds(8));
        has_faults_ = true;
        lost_percent_ = below(3) == 0 ? below(30) : 0;
        if (below(2) == 0) power_off(pick(staying()));
        for (std::uint64_t left = below(3); left > 0; --left)
            join(below(2) == 0 ? std::optional(pick(staying())) : std::nullopt);
        steal();
        for (int left = 6; left > 0 && !is_locked_out_; --left)
            run_command();
        pass(seconds(static_cast<std::int64_t>(below(20))));

        end_faults();
        for (int left = 5; left > 0 && !is_locked_out_; --left)
            run_command();
        expect(is_locked_out_, "the lock-out is refused without a fault");
        pass(seconds(20));
        if (life_.broken.empty()) check_the_end();
        return life_;
    }

  private:
    using Outcome = std::variant<Done, Refused, Unknown>;
    static constexpr Span tick = milliseconds(50);
    static constexpr const char* forged = "forged";

    struct Machine {
        ServerName name;
        KeyChain chain;
        Acceptor disk;
        Addresses addresses = {};  // the address of a machine is its number
        std::optional<server::Node> running = {};
        Instant seeks_at = {};
        Instant starts_at = {};  // while it is off
        bool is_gone = false;    // it has a new disk, which is another Machine
    };
    struct InTransit {
        std::size_t from = 0;
        std::uint64_t boot = 0;  // of the sender
        server::Sending sending;
    };

    std::uint64_t below(std::uint64_t bound) {
        return random_.below(Streams::world, Purpose::fault, bound);
    }
    std::size_t pick(const std::vector<std::size_t>& some) { return some[below(some.size())]; }
    void print(const std::string& line) {
        life_.story += std::to_string(now_.us / 1'000) + " ms: " + line + "\n";
    }
    void expect(bool holds, const std::string& otherwise) {
        if (holds || !life_.broken.empty()) return;
        life_.broken = otherwise;
        print("broken: " + otherwise);
    }
    std::string name_of(std::size_t m) const { return "server " + std::to_string(m); }

    // The machines that the newest chosen state lists, without the thief's.
    std::vector<std::size_t> staying() const {
        std::vector<std::size_t> all;
        for (std::size_t m = 0; m < machines_.size(); ++m)
            if (m != stolen_ && !machines_[m].is_gone &&
                server_with_id(newest_.state, machines_[m].name.id))
                all.push_back(m);
        return all;
    }

    // ---- what people do

    void found() {
        Acceptor first =
            founding_acceptor({Ordinal{0}, AcceptorId{1}}, Desired{0, PodManagement::ordered});
        SharedState& state = first.accepted->state;
        admit({"0", ServerId{1}, {}, {ServerKey{"key 1"}}}, state);
        state.record.emplace().stage = RecordStage::formed;
        state.files = {{"token", "first"}};
        newest_ = *first.accepted;
        machines_.push_back({{Ordinal{0}, ServerId{1}, 1}, {{ServerKey{"key 1"}}}, first});
        start(0);
        pass(seconds(1));
    }

    // `rebuilt`: the machine that has got a new disk.
    void join(std::optional<std::size_t> rebuilt) {
        const std::size_t door = pick(staying());
        if (door == rebuilt || (rebuilt && !can_lose_one())) return;
        const ServerId id{++last_id_};
        AdmitServer applicant{
            std::to_string(id.value), id, {}, {ServerKey{"key " + std::to_string(id.value)}}};
        if (rebuilt) {
            print(name_of(*rebuilt) + " gets a new disk");
            applicant.name = newest_.state.servers.find(machines_[*rebuilt].name.replica)->name;
            applicant.replaces = machines_[*rebuilt].name.id;
            machines_[*rebuilt].is_gone = true;
            machines_[*rebuilt].running.reset();
        }
        ask_until_done(door, applicant);
        const auto name = server_with_id(newest_.state, id);
        if (!name) return;
        KeyChain chain = machines_[door].chain;
        chain.insert(chain.begin(), {applicant.credentials.key, name->admission});
        const Proposal given = newest_;
        const server::Node* sponsor = machines_[door].running ? &*machines_[door].running : nullptr;
        machines_.push_back(
            {*name,
             chain,
             {{name->replica, AcceptorId{id.value}}, given.rank.ballot, given},
             sponsor != nullptr ? sponsor->contacts.addresses() : machines_[door].addresses});
        print(name_of(machines_.size() - 1) + " joins through " + name_of(door));
        start(machines_.size() - 1);
        pass(seconds(3));
    }

    // Otherwise a person would have to give up a majority, which is another life's subject.
    bool can_lose_one() const {
        const auto is_settled = [&](const Machine& one) {
            return one.is_gone || (one.disk.accepted->acceptors == newest_.acceptors &&
                                   one.disk.accepted->former.empty());
        };
        return newest_.acceptors.size() >= 3 && newest_.acceptors.size() == staying().size() &&
               std::ranges::all_of(machines_, is_settled) &&
               std::ranges::none_of(machines_, &Machine::is_gone);
    }

    void steal() {
        stolen_ = pick(staying());
        stolen_admissions_ = newest_.state.admissions;
        stolen_token_revision_ = newest_.state.files_revision;
        print("the thief has the disk of " + name_of(*stolen_));
        if (below(3) != 0) return;
        print("command: server remove");
        ask_until_done(pick(staying()), RemoveServer{machines_[*stolen_].name.id});
        pass(seconds(static_cast<std::int64_t>(below(6))));
    }

    void run_command() {
        const std::size_t at = pick(staying());
        const ServerId thief = machines_[*stolen_].name.id;
        LockOut change{{},
                       {newest_.state.files_revision, {{"token", ""}}},
                       {OperationId{++last_id_}, {}, OperationStage::open, "", "", Rollout{}},
                       below(UINT64_MAX)};
        if (server_with_id(newest_.state, thief)) change.untrusted = {thief};
        // The moments in which a lock-out is agreed are few among all.
        if (has_faults_ && below(2) == 0)
            planned_failure_ = {pick(staying()), now_ + tick * static_cast<int>(below(8))};
        print("command: lock-out on " + name_of(at));
        const Outcome outcome = ask(at, change);
        if (const auto* refusal = std::get_if<Refused>(&outcome)) {
            print("refused: " + refusal->text);
            refused_.insert(change.restarts.id);
            ++life_.refusals;
        }
        pass(seconds(1 + static_cast<std::int64_t>(below(8))));
    }

    Outcome ask(std::size_t m, const Change& change) {
        if (!machines_[m].running) return Refused{Refusal::not_reachable, "that server is off"};
        const RequestId id{++last_id_};
        const Instant deadline = now_ + seconds(10);
        take(m, server::Requested{{id, change, deadline}});
        while (!outcomes_.contains(id) && now_ <= deadline)
            pass(tick);
        return outcomes_.contains(id) ? outcomes_.at(id) : Unknown{"that server went off"};
    }

    void ask_until_done(std::size_t m, const Change& change) {
        for (int left = 200; left > 0; --left) {
            if (std::holds_alternative<Done>(ask(m, change))) return;
            pass(seconds(2));
        }
        expect(false, "a change of the list does not succeed");
    }

    // ---- the machines and their network

    void start(std::size_t m) {
        Machine& machine = machines_[m];
        // A person has named every machine so far with --server.
        std::vector<std::string> doors;
        for (std::size_t other = 0; other < m; ++other)
            doors.push_back(std::to_string(other));
        machine.running.emplace(server::Start{machine.name,
                                              machine.addresses,
                                              false,
                                              {},
                                              below(UINT64_MAX),
                                              "",
                                              std::move(doors)},
                                now_);
        take(m, server::AddressLearned{machine.name.replica, std::to_string(m)});
        take(m, server::AcceptorLoaded{machine.disk, below(UINT64_MAX)});
        take(m, server::MemberProbed{MemberId{machine.name.id.value}});
    }

    void power_off(std::size_t m) {
        if (!machines_[m].running) return;
        print(name_of(m) + " goes off");
        machines_[m].running.reset();
        machines_[m].starts_at = now_ + milliseconds(static_cast<std::int64_t>(below(25'000)));
    }

    void end_faults() {
        print("the faults end");
        has_faults_ = false;
        lost_percent_ = 0;
        for (Machine& machine : machines_)
            machine.starts_at = now_;
        pass(seconds(10));
    }

    void pass(Span time) {
        for (const Instant end = now_ + time; now_ < end && life_.broken.empty();) {
            now_ = now_ + tick;
            if (planned_failure_ && planned_failure_->second <= now_)
                power_off(std::exchange(planned_failure_, std::nullopt)->first);
            if (has_faults_ && below(600) == 0) power_off(below(machines_.size()));
            for (std::size_t m = 0; m < machines_.size(); ++m)
                run_machine(m);
            while (!in_transit_.empty() && in_transit_.begin()->first <= now_)
                deliver(in_transit_.extract(in_transit_.begin()).mapped());
        }
        if (!life_.broken.empty()) now_ = now_ + time;
    }

    void run_machine(std::size_t m) {
        Machine& machine = machines_[m];
        const bool starts = !machine.running && !machine.is_gone && machine.starts_at <= now_;
        if (starts) {
            print(name_of(m) + " starts");
            start(m);
        }
        if (!machine.running) return;
        if (stolen_ && m != stolen_ && (starts || below(10) == 0)) attack(m);
        if (machine.running->wake_at <= now_) take(m, server::Woken{});
        if (machine.seeks_at <= now_) {
            machine.seeks_at = now_ + server::seek_period;
            take(m, server::SeekIsDue{});
        }
        if (m != stolen_ && below(20) == 0) do_the_agents_work(m);
    }

    // Members follow the desired replicas, and a lock-out gets its new secrets.
    void do_the_agents_work(std::size_t m) {
        if (state_of(*machines_[m].running) == nullptr) return;
        const SharedState& state = *state_of(*machines_[m].running);
        ClusterRecord record = *state.record;
        record.replicas = {};
        for (const auto& [replica, server] : state.servers)
            if (state.desired.includes(replica)) {
                record.replicas[replica].member_id = MemberId{server.id.value};
                record.replicas[replica].claim = VolumeClaim::holding;
            }
        std::optional<Change> change;
        if (record != *state.record) {
            ++record.revision.value;
            change = WriteRecord{state.record->revision, record, {}};
        } else if (state.files.front().text.empty()) {
            change = WriteFiles{state.files_revision, {{"token", "new"}}};
        }
        if (change) take(m, server::Requested{{RequestId{++last_id_}, *change, now_ + seconds(5)}});
    }

    server::OtherServer seen_at(std::size_t m, Ordinal claimed, const KeyChain& chain) const {
        return {claimed, standing_of(claimed, chain, *key_list_of(machines_[m].disk)), chain};
    }

    // A server that learns of its removal runs on, as the thief's does.
    std::optional<server::CallAnswer> take(std::size_t m, const server::Input& input) {
        Machine& machine = machines_[m];
        server::Effects effects = step(*machine.running, input, now_);
        if (effects.must_sync) {
            machine.disk = machine.running->participant->acceptor();
            effects = step(*machine.running, server::Synced{}, now_);
        }
        machine.addresses = machine.running->contacts.addresses();
        if (state_of(*machine.running) != nullptr)
            note_chosen(machine.running->participant->chosen());
        for (server::Sending& sending : effects.sendings) {
            const std::uint64_t ticks = has_faults_ && below(20) == 0 ? below(40) : below(2);
            in_transit_.insert({now_ + tick * static_cast<int>(ticks),
                                {m, machine.running->boot, std::move(sending)}});
        }
        for (const RequestEnded& ended : effects.ended)
            outcomes_[ended.id] = ended.outcome;
        return effects.answer;
    }

    // Both ends check the other's key (adapters/server/peers/calls.hpp).
    void deliver(const InTransit& sent) {
        const Machine& sender = machines_[sent.from];
        if (!sender.running || sender.running->boot != sent.boot) return;
        if (is_locked_out_ && sent.from != stolen_)
            for (const Posted& posted : sent.sending.batch.messages)
                listen(sent.from, posted.message);
        const std::size_t to = std::strtoul(sent.sending.address.c_str(), nullptr, 10);
        const Machine& receiver = machines_[to];
        server::Answered answer{sent.sending.to, sent.sending.address,
                                seen_at(sent.from, receiver.name.replica, receiver.chain)};
        if (receiver.running && below(100) >= lost_percent_ &&
            answer.from.standing != Standing::unlisted)
            answer.receipt =
                take(to, server::Called{seen_at(to, sender.name.replica, sender.chain),
                                        std::to_string(sent.from), 0, sent.sending.batch})
                    ->receipt;
        take(sent.from, answer);
    }

    void note_chosen(const Proposal& chosen) {
        if (chosen.rank <= newest_.rank) return;
        const std::optional<Operation>& operation = chosen.state.record->operation;
        const bool begins = operation && !is_locked_out_;
        if (begins)
            life_.needed_thiefs_vote = needs_other_votes(trusted_keys(chosen.state), newest_);
        newest_ = chosen;
        if (operation)
            expect(!refused_.contains(operation->id), "a lock-out began that had been refused");
        if (!begins) return;
        print("the lock-out is agreed");
        is_locked_out_ = true;
        for (const std::size_t m : staying())
            life_.was_missed |= !machines_[m].disk.accepted->state.record->operation;
    }

    // ---- the thief

    // The first is its own. Then one with a key that it has admitted itself, and those for which
    // it had a server sign a false number, while it could still change that server's list.
    std::vector<KeyChain> chains_of_thief() const {
        std::vector<KeyChain> all(2, machines_[*stolen_].chain);
        all[1].insert(all[1].begin(), {ServerKey{"thief"}, newest_.state.admissions + 1});
        if (!is_locked_out_) return all;
        for (const std::uint64_t ahead : {0ULL, 1ULL << 20, 1ULL << 62}) {
            all.push_back(machines_[staying().front()].chain);
            all.back().insert(all.back().begin(),
                              {all[0].front().key, stolen_admissions_ + ahead + 1});
        }
        return all;
    }

    void listen(std::size_t m, const Message& message) {
        const Proposal* proposal = proposal_in(message);
        if (proposal == nullptr || proposal->state.files.front().text != "new") return;
        const KeyList list = *key_list_of(machines_[m].disk);
        for (const KeyChain& chain : chains_of_thief())
            for (Ordinal claimed{0}; claimed.value < limits::replicas_max; ++claimed.value)
                expect(standing_of(claimed, chain, list) == Standing::unlisted,
                       name_of(m) + " sends a new secret to the thief");
    }

    void attack(std::size_t m) {
        const ServerName& own = machines_[*stolen_].name;
        const SharedState* known = state_of(*machines_[m].running);
        const bool is_hostile = is_locked_out_ || (known != nullptr && was_removed(*known, own));
        const Ordinal claimed{static_cast<std::uint32_t>(below(limits::replicas_max))};
        const bool is_itself = is_hostile && below(2) == 0;
        const SharedState& listed = machines_[m].disk.accepted->state;
        // A server with an old list must take a newer one from a server that it does not know.
        if (!is_hostile && (claimed == own.replica || listed.admissions < own.admission ||
                            machines_[m].disk.promised_keys))
            return;
        ++life_.attacks;
        const Ordinal name = is_itself ? own.replica : claimed;
        const Message message = forgery(machines_[m].disk);
        const std::vector<KeyChain> chains = chains_of_thief();
        // The thief greets as the listed server of that name would, from that server's address.
        const Addresses& addresses = machines_[m].addresses;
        const ListedServer* namesake = listed.servers.find(name);
        const Greeting greeting{namesake != nullptr
                                    ? ServerName{name, namesake->id, namesake->admission}
                                    : ServerName{name, ServerId{UINT64_MAX}, listed.admissions + 1},
                                1, 0, "", machines_[m].disk.accepted->reconfigurations};
        take(m, server::Called{
                    seen_at(m, name, chains[is_hostile ? below(chains.size()) : 0]),
                    addresses.contains(name) ? *addresses.find(name) : std::to_string(*stolen_), 0,
                    MessageBatch{greeting, {{message}}}});
        expect(machines_[m].disk.accepted->state.files.front().text != forged &&
                   machines_[m].disk.promised.proposer != 0,
               name_of(m) + " has accepted a forgery");
        if (is_locked_out_ && below(10) == 0) join_with_old_token(m);
    }

    Message forgery(const Acceptor& victim) {
        Proposal proposal = *victim.accepted;
        proposal.rank.ballot = {victim.promised.round + 1'000, 0};
        proposal.state.files.front().text = forged;
        const std::uint64_t kind = below(3);
        if (kind == 0) return Prepare{proposal.rank.ballot};
        return kind == 1 ? Message(Accept{proposal}) : Message(Chosen{proposal});
    }

    // The server has checked the token before it learned of the lock-out, perhaps while the thief
    // had it believe in a later revision.
    void join_with_old_token(std::size_t m) {
        const AdmitServer applicant{"thief",
                                    ServerId{UINT64_MAX},
                                    {},
                                    {ServerKey{"thief"}, stolen_token_revision_ + below(3)}};
        take(m, server::Requested{{RequestId{++last_id_}, applicant, now_ + seconds(5)}});
    }

    void check_the_end() {
        const SharedState& state = newest_.state;
        expect(state.files.front().text == "new", "the secrets were not replaced");
        expect(state.servers.size() == staying().size(), "the list has a machine of the thief");
        expect(newest_.acceptors.size() == staying().size(), "a server that stays has no vote");
        for (const std::size_t m : staying()) {
            const SharedState* known = state_of(*machines_[m].running);
            expect(known != nullptr && *known == state && !machines_[m].disk.promised_keys,
                   name_of(m) + " is stranded");
        }
    }

    Streams random_;
    LockOutLife life_;
    Instant now_{1};
    std::vector<Machine> machines_;
    std::multimap<Instant, InTransit> in_transit_;
    std::map<RequestId, Outcome> outcomes_;
    std::uint64_t last_id_ = 1;  // of servers, operations and requests

    bool has_faults_ = false;
    std::uint64_t lost_percent_ = 0;  // of all messages
    std::optional<std::pair<std::size_t, Instant>> planned_failure_;

    Proposal newest_;  // that any server knows to be chosen
    std::optional<std::size_t> stolen_;
    std::uint64_t stolen_admissions_ = 0;
    std::uint64_t stolen_token_revision_ = 0;
    std::set<OperationId> refused_;
    bool is_locked_out_ = false;
};

}  // namespace

LockOutLife live_lock_out(std::uint64_t seed) { return RobbedCluster(seed).live(); }

}  // namespace quorate::sim
