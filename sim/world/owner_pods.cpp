// The owner's etcd in a StatefulSet: one upgrade of the chart changes the template of all pods, and
// each new pod takes its member over by the product's table (core/rules/pod_adoption.hpp).
#include "core/rules/pod_adoption.hpp"
#include "sim/ports/volume.hpp"
#include "sim/world/owner.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {

// As `kubectl quorate adopt plan`, and then `helm upgrade`.
bool Owner::upgrade_chart() {
    if (!token_.empty() || plan_refuses(0)) return false;
    world_.say("PERSON helm upgrade");
    token_ = adoption_token(world_.cluster.status(0).cluster_id, world_.config.desired.replicas);
    for (Unit& unit : units_)
        unit.configured = Manager::quorate;
    return true;
}

bool Owner::runs_pod(std::uint8_t o) const {
    return world_.has_host() && world_.pods[o].ran && units_[o].started == Manager::owner;
}

bool Owner::has_pods() const { return world_.config.adopts && !has_finished_; }

bool Owner::pod_is_outdated(std::uint8_t o) const { return runs_pod(o) && !token_.empty(); }

// How the manager would add that member again is not modelled, so only the upgrade meets its hook.
void Owner::pod_ends(std::uint8_t o) {
    if (!world_.config.owner_removes || !pod_is_outdated(o)) return;
    const auto leader = world_.cluster.able_leader();
    const EtcdData* data = world_.cluster.data(o);
    if (!leader || data == nullptr || world_.cluster.process(*leader).conf.size() < 2) return;
    world_.say("HOOK removes member " + std::to_string(int{o}));
    world_.by_hand = true;
    world_.by_hand_at = world_.kernel.now;
    static_cast<void>(world_.cluster.remove(*leader, data->id, 0));
    world_.by_hand = false;
}

PodAdoptionFacts Owner::adoption_facts(std::uint8_t o) const {
    PodAdoptionFacts facts;
    facts.self = Ordinal{o};
    facts.replicas = world_.store.desired.replicas;
    facts.token = token_;
    facts.binary = world_.cluster.installed(o);
    facts.new_lineage = {"adopted"};
    facts.home = "namespace/etcd";
    facts.record = world_.store.record;
    facts.disk = examine(world_.volumes[o], InUse::no);
    // When all is lost, the person removes the token, as the pod then asks.
    if (has_finished_ && !world_.volumes[o].data) facts.token.clear();
    facts.asked_for = world_.kernel.now - world_.pods[o].started_at;
    for (std::uint8_t other = 0; other < Network::size; ++other) {
        facts.addresses.push_back({"", Cluster::peer_url(other), ""});
        if (other == o || other >= facts.replicas) continue;
        if (runs_pod(other)) facts.foreign_pods.push_back(Ordinal{other});
        if (!world_.network.linked(o, other)) continue;
        facts.statuses[Ordinal{other}] = world_.cluster.status(other);
        if (!facts.list && world_.cluster.serves(other))
            facts.list = world_.cluster.members(other, Freshness::linearizable);
    }
    return facts;
}

// A write is sent one tick after the reads that it rests on.
void Owner::adopt_member(std::uint8_t o) {
    Unit& unit = units_[o];
    const Pod& pod = world_.pods[o];
    const std::optional<WriteRecord> write = std::exchange(unit.write, std::nullopt);
    unit.takes_over &= pod.phase == Pod::Phase::running;
    if (!unit.takes_over || pod.held || !world_.api_admits(o)) return;
    if (write && world_.store.swap(*write)) return world_.store_changed();
    const PodAdoptionFacts facts = adoption_facts(o);
    const PodAdoptionStep step = next_pod_adoption_step(facts).step;
    unit.is_refused = step == PodAdoptionStep::refuse;
    if (step == PodAdoptionStep::write_record)
        unit.write = {facts.record ? facts.record->revision : RecordRevision{},
                      record_after_adoption(facts), Fence{}};
    if (step != PodAdoptionStep::start_agent) return;
    unit.takes_over = false;
    world_.agents[o]->start();
}

void Owner::tick_pods() {
    const bool dares = habit == OwnerHabit::tries && token_.empty() &&
                       world_.kernel.streams.chance(0, Purpose::owner, 20);
    if (dares || habit == OwnerHabit::finishes) upgrade_chart();
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        keep_etcd_running(o);
        adopt_member(o);
        // As the status asks: the next start writes the record again.
        if (habit == OwnerHabit::finishes && !has_finished_ && !world_.store.record &&
            world_.parked(o, "but no cluster record"))
            world_.crash_agent(o);
    }
    has_finished_ = has_finished_ || !has_members();
}

}  // namespace quorate::sim
