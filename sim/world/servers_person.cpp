// What a person does on servers: founds the cluster, lists the servers that are desired, gives up
// those that are missing, and ends a split as docs/runbooks/split-cluster.md says.
#include <algorithm>
#include <utility>

#include "core/consensus/give_up.hpp"
#include "core/consensus/lock_out.hpp"
#include "core/consensus/roster.hpp"
#include "sim/world/servers.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// Longer than a side that was given up may take to stop (S29).
constexpr Span split_lasts = seconds(30);
constexpr Span listing_deadline = seconds(3);

consensus::ServerKey key_of(consensus::ServerId id) { return {std::to_string(id.value)}; }

}  // namespace

void Servers::found() {
    const consensus::AcceptorId id{world_.kernel.streams.draw(0, Purpose::consensus)};
    consensus::Acceptor first =
        consensus::founding_acceptor({Ordinal{0}, id}, world_.store.desired);
    const consensus::ServerId server{++last_id_};
    admit({"1", server, {}, {key_of(server)}}, first.accepted->state);
    first.accepted->state.desired = world_.store.desired;
    if (world_.config.has_tiebreak)
        first.accepted->state.files = {{std::string(consensus::tiebreak_file), simulated_tiebreak}};
    newest_ = *first.accepted;
    hand_out_names(newest_);
    world_.volumes[0].acceptor = std::move(first);
}

void Servers::found(const consensus::Acceptor& first) {
    mirror(*first.accepted);
    world_.volumes[first.name.replica.value].acceptor = first;
}

void Servers::forget(std::uint8_t o) {
    machines_[o].last_files.reset();
    machines_[o].memory = {};
    world_.volumes[o].server.reset();
    world_.volumes[o].acceptor.reset();
}

// A machine that has just been listed gets the files that the answer to its request would give it.
void Servers::hand_out_names(const consensus::Proposal& chosen) {
    for (const auto& [replica, listed] : chosen.state.servers) {
        const auto sponsor = sponsors_.find(listed.id);
        if (sponsor != sponsors_.end() && sponsor->second.empty()) continue;
        const auto o = static_cast<std::uint8_t>(replica.value);
        ServerFiles files{{replica, listed.id, listed.admission}, {{listed.key, listed.admission}}};
        if (sponsor != sponsors_.end()) {
            files.keys.insert(files.keys.end(), sponsor->second.begin(), sponsor->second.end());
        } else {
            // The founder, or a member that is adopted through any server.
            for (const Machine& other : machines_)
                if (other.last_files && other.last_files->self.replica != replica &&
                    files.keys.size() == 1)
                    files.keys.insert(files.keys.end(), other.last_files->keys.begin(),
                                      other.last_files->keys.end());
        }
        sponsors_[listed.id].clear();
        files.list = trusted_keys(chosen.state);
        for (const auto& [other, server] : chosen.state.servers)
            files.addresses[other] = address_of(static_cast<std::uint8_t>(other.value));
        if (machines_[o].node) {
            end(o);
            world_.agents[o]->leave_etcd();
        }
        machines_[o].memory = {};
        machines_[o].last_files = files;
        world_.volumes[o].server = std::move(files);
        const consensus::AcceptorId id{world_.kernel.streams.draw(o, Purpose::consensus)};
        keep_chosen(world_.volumes[o].acceptor.emplace(consensus::Acceptor{{replica, id}, {}, {}}),
                    chosen);
    }
}

// The lowest replica goes first, since a new server gets the lowest one that is free.
void Servers::list_next_server() {
    if (world_.kernel.now < lists_at_ || world_.owner.has_members()) return;
    const consensus::SharedState& state = newest_.state;
    const auto lacks_server = [&](Ordinal replica) {
        const std::optional<ServerFiles>& on_volume = world_.volumes[replica.value].server;
        const std::optional<ServerFiles>& files = on_volume && on_volume->self.replica == replica
                                                      ? on_volume
                                                      : machines_[replica.value].last_files;
        const consensus::ListedServer* listed = state.servers.find(replica);
        if (listed == nullptr || !files) return true;
        // A server that runs under a former name learns of its removal by itself.
        return listed->id != files->self.id && !was_removed(state, files->self);
    };
    const std::vector<Ordinal> desired = state.desired.ordinals();
    const auto next = std::ranges::find_if(desired, lacks_server);
    if (next == desired.end()) return;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        if (!answers(o) || is_apart(o) || Ordinal{o} == *next || !reaches_quorum(o) ||
            state_of(*machines_[o].node) == nullptr)
            continue;
        const consensus::ServerId id{++last_id_};
        const consensus::ListedServer* former = state.servers.find(*next);
        sponsors_[id] = world_.volumes[o].server->keys;
        lists_at_ = world_.kernel.now + listing_deadline;
        return submit(
            o, unawaited,
            consensus::AdmitServer{former != nullptr ? former->name : std::to_string(id.value),
                                   id,
                                   former != nullptr ? former->id : consensus::ServerId{},
                                   {key_of(id)}},
            listing_deadline);
    }
}

void Servers::tend() {
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        Machine& machine = machines_[o];
        if (machine.is_on && !machine.node && world_.kernel.now >= machine.starts_at) start(o);
        note_side(o);
        if (world_.faults.goes_on(Fault::take_over, o))
            take_over(o);
        else
            has_approved_[o] = false;
    }
    choose_a_side();
    if (is_split_) is_split_ = split_goes_on();
    list_next_server();
}

// A person takes over on a server that has its data, and first lets an operation end.
bool Servers::begin_take_over(std::uint8_t o) {
    const auto& record = newest_.state.record;
    // The oracles would follow the person's side, although the other half may win the tie.
    if (world_.config.has_tiebreak) return false;
    if (!is_acceptor(o) || newest_.acceptors.size() < 2 || !world_.cluster.serves(o) ||
        world_.oracles.has_lost(o) || world_.owner.has_members() || !record || record->rebuild ||
        (record->operation && !has_ended(*record->operation)))
        return false;
    give_ups_before_split_ = newest_.rank.give_ups;
    epoch_before_split_ = record->epoch;
    cluster_before_split_ = world_.cluster.data(o)->cluster;
    return is_split_ = true;
}

bool Servers::split_goes_on() const {
    for (std::uint8_t o = 0; o < Network::size; ++o)
        if (world_.faults.goes_on(Fault::take_over, o) || (machines_[o].is_on && etcd_is_apart(o)))
            return true;
    return false;
}

// The person takes the servers beyond a partition for lost, and approves the rebuild.
void Servers::take_over(std::uint8_t o) {
    const consensus::Participant* participant = participant_of(o);
    if (!answers(o) || participant == nullptr || has_approved_[o] || is_apart(o) ||
        !machines_[o].node->requests.empty())
        return;
    if (const std::vector<Ordinal> missing = participant->missing(); !missing.empty()) {
        world_.say("PERSON gives up the servers that server " + std::to_string(int{o}) + " misses");
        return submit(o, unawaited, consensus::GiveUpAcceptors{missing}, seconds(30));
    }
    const Agent& agent = *world_.agents[o];
    const auto is_near = [&](const consensus::AcceptorName& one) {
        return world_.config.share_a_site(o, one.replica.value);
    };
    if (agent.alive() && agent.state().cluster.phase == ClusterPhase::parked &&
        std::ranges::all_of(newest_.acceptors, is_near) && is_acceptor(o) &&
        newest_.rank.give_ups > 0) {
        world_.say("PERSON approves the rebuild");
        has_approved_[o] = world_.approve_rebuild();
    }
}

// After the fault "take over" the person stays with that side. Old volumes that a person has
// brought back are worth more than a side that has given them up and has not rebuilt since.
std::vector<std::uint8_t> Servers::side_that_leaves(std::vector<std::uint8_t> apart) const {
    const consensus::Proposal& theirs = *world_.volumes[apart.front()].acceptor->accepted;
    const auto& record = newest_.state.record;
    const bool has_rebuilt = record && (record->rebuild || !theirs.state.record ||
                                        theirs.state.record->epoch < record->epoch);
    if (is_split_ || has_rebuilt || theirs.rank.give_ups >= newest_.rank.give_ups) return apart;
    std::vector<std::uint8_t> later;
    for (std::uint8_t o = 0; o < Network::size; ++o)
        if (const auto& stored = world_.volumes[o].acceptor;
            stored && stored->accepted && stored->accepted->rank.give_ups > theirs.rank.give_ups)
            later.push_back(o);
    return later;
}

// The servers of one side leave alone and join again, and their data never comes back.
void Servers::choose_a_side() {
    std::vector<std::uint8_t> apart;
    bool is_due = false;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        if (is_apart(o)) apart.push_back(o);
        Machine& machine = machines_[o];
        const bool reports =
            machine.node && (machine.node->standing.given_up_by.id.value != 0 ||
                             (!machine.node->other_side.empty() &&
                              world_.kernel.now < machine.node->other_side_seen_at + seconds(5)));
        if (!reports) machine.split_since.reset();
        if (reports && !machine.split_since) machine.split_since = world_.kernel.now;
        is_due |= reports && world_.kernel.now >= *machine.split_since + split_lasts;
    }
    if (!is_due) return;
    // The side that gave a server up may be lost since, while the others serve without that server.
    const bool one_side_is_left = apart.empty();
    for (std::uint8_t o = 0; one_side_is_left && o < Network::size; ++o)
        if (machines_[o].node && machines_[o].node->standing.given_up_by.id.value != 0 &&
            !world_.cluster.serves(o) && world_.cluster.able_leader())
            apart.push_back(o);
    for (const std::uint8_t o : one_side_is_left ? apart : side_that_leaves(apart)) {
        world_.say("PERSON lets server " + std::to_string(int{o}) + " leave alone and join again");
        world_.wipe(o);
        world_.claimed(o);
        forget(o);
    }
}

// Servers have no pause, so 0 stands for the removal of one that is not the highest. A person never
// removes the last server.
bool Servers::scale(std::uint32_t replicas) {
    const auto agent = world_.agent_to_ask(0);
    const Desired& before = world_.store.desired;
    if (!agent || (replicas == 0 && before.size() < 2)) return false;
    Desired desired{replicas, before.policy};
    if (replicas == 0)
        desired = consensus::without_replica(
            before, before.ordinals()[world_.config.seed % (before.size() - 1)]);
    submit(*agent, unawaited, consensus::SetDesired{desired},
           world_.config.policy.command_deadline);
    return true;
}

// The server with the highest proposal knows best which acceptors there are. One that waits for the
// servers that it remembers has only that memory to give up.
bool Servers::give_up() {
    std::optional<std::uint8_t> best;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const consensus::Participant* one = participant_of(o);
        if (!answers(o) || one == nullptr || (one->missing().empty() && !one->went_back()))
            continue;
        if (!best ||
            participant_of(*best)->acceptor().accepted->rank < one->acceptor().accepted->rank)
            best = o;
    }
    if (!best) return false;
    if (participant_of(*best)->went_back()) {
        machines_[*best].memory = world_.volumes[*best].server->memory = {};
        return true;
    }
    world_.oracles.agreement().give_up_is_asked(*best);
    submit(*best, unawaited, consensus::GiveUpAcceptors{participant_of(*best)->missing()},
           seconds(30));
    return true;
}

}  // namespace quorate::sim
