// Operations in a simulated world: what a person's command does before it asks an agent, and what
// the agent's adapters do for the rows. The rows themselves are those of the product.
#include "core/rules/operations.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mix.hpp"
#include "core/rules/damage.hpp"
#include "core/rules/slow_disks.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {

std::optional<std::uint8_t> World::agent_to_ask(std::uint8_t preferred) const {
    const std::uint32_t replicas = store.desired.replicas;
    for (std::uint32_t i = 0; i < replicas; ++i) {
        const auto o = static_cast<std::uint8_t>((preferred + i) % replicas);
        if (desires(o) && agents[o]->alive() && !agents[o]->frozen()) return o;
    }
    return std::nullopt;
}

OperationId World::next_operation_id() { return {mix(config.seed, ++operations_) | 1}; }

bool World::restore(std::uint8_t from, std::uint32_t missing) {
    const auto seed = agent_to_ask(from);
    std::optional<EtcdData> snapshot = volumes[from].data;
    if (!seed || !snapshot || !store.record || !is_founded(*store.record)) return false;
    const auto& running = store.record->operation;
    const bool is_busy = running && !has_ended(*running);
    Operation request;
    request.id = next_operation_id();
    request.epoch = store.record->epoch;
    request.title = "restore of a snapshot";
    const bool lacks_quorum = agents[*seed]->state().cluster.phase == ClusterPhase::parked;
    request.what = Restore{Ordinal{*seed}, false, lacks_quorum};
    // A damaged snapshot is as good as none, and a running restore keeps its own.
    if (snapshot->damage == Damage::none && !is_busy) {
        snapshot->log.resize(snapshot->commit - std::min<std::uint64_t>(snapshot->commit, missing));
        volumes[*seed].staged = StagedRestore{request.id, std::move(*snapshot)};
    }
    agents[*seed]->post(OperationRequested{std::move(request)});
    return true;
}

bool World::roll(Generation generation, std::optional<Ordinal> only, std::uint8_t asked,
                 bool is_lock_out) {
    const auto agent = agent_to_ask(asked);
    if (!agent) return false;
    Operation request;
    request.id = next_operation_id();
    request.title = generation.etcd == Version{} ? "change of settings" : "upgrade of etcd";
    const OperationId next = is_lock_out ? next_operation_id() : OperationId{};
    request.what = Rollout{.only = only, .next = next};
    if (is_lock_out) generations[next] = generation;
    generations[request.id] = generation;
    agents[*agent]->post(OperationRequested{std::move(request)});
    return true;
}

bool World::convert(Version to) {
    const auto agent = agent_to_ask(0);
    if (!agent) return false;
    Operation request;
    request.id = next_operation_id();
    request.title = "conversion of the data";
    request.what = Downgrade{to};
    agents[*agent]->post(OperationRequested{std::move(request)});
    return true;
}

bool World::abort_operation(std::uint8_t asked) {
    const auto agent = agent_to_ask(asked);
    if (!agent || !store.record || !store.record->operation) return false;
    agents[*agent]->post(CancelRequested{store.record->operation->id});
    return true;
}

// L1: an operation ends without its command, and leaves nothing behind.
std::string World::unfinished_operation() const {
    if (!store.record) return {};
    if (store.record->turn)
        return name(static_cast<std::uint8_t>(store.record->turn->value)) + " still has the turn";
    const auto& operation = store.record->operation;
    if (operation && !has_ended(*operation)) return "the " + operation->title + " has not ended";
    for (std::uint8_t o = 0; o < size; ++o) {
        if (!desires(o)) continue;
        if (pods[o].phase == Pod::Phase::terminating)
            return "the pod of " + name(o) + " still terminates";
        if (!operation || operation->stage == OperationStage::done) continue;
        const Settings& settings = agents[o]->state().facts.settings;
        if (settings.generation == operation->id && settings.generation_failure.empty())
            return name(o) + " still runs the configuration of a rollout that was reverted";
    }
    return {};
}

// False: the agent crashes before it has done anything.
bool Agent::load_generation() {
    const auto& record = world_.store.record;
    // An etcd that has outlived its agent keeps its generation [adapters/agent/etcd_start.hpp].
    if (world_.cluster.process(self_).life == Life::down)
        generation_ = record ? generation_to_start(*record, Ordinal{self_}) : OperationId{};
    Generation* generation = world_.generations.find(generation_);
    flaw_ = generation == nullptr ? GenerationFlaw::none : generation->flaw;
    if (flaw_ == GenerationFlaw::agent_crashes && ++generation->crashes > 3)
        flaw_ = GenerationFlaw::unreadable;
    const bool has_etcd = generation != nullptr && generation->etcd != Version{};
    etcd_ = has_etcd ? generation->etcd : world_.cluster.binary(self_);
    return flaw_ != GenerationFlaw::agent_crashes;
}

void Agent::report_health(const HealthChecked& health) {
    if (std::exchange(health_, health) != health) post_health();
}

void Agent::post_health() {
    if (flaw_ == GenerationFlaw::refuses_writes) return post(HealthChecked{"etcd refuses writes"});
    HealthChecked health = health_;
    if (has_found_damage_) health.damage = "checksum mismatch in the WAL";
    post(std::move(health));
}

// The simulated log has no size, so each scrub follows after the shortest pause.
void Agent::scrub() {
    if (world_.cluster.process(self_).life == Life::down) {
        has_found_damage_ = false;
        return;
    }
    if (world_.kernel.now < scrubs_at_ || !world_.cluster.serves(self_)) return;
    scrubs_at_ = world_.kernel.now + scrub_period(world_.config.policy, {});
    const bool is_damaged = world_.cluster.data(self_)->damage != Damage::none;
    if (std::exchange(has_found_damage_, is_damaged) != is_damaged) post_health();
}

// A median shows a slow disk after half a minute. Until then no rule uses a measurement, so a life
// is spared those events.
void Agent::time_syncs() {
    bool some_is_slow = false;
    for (std::uint8_t o = 0; o < World::size; ++o)
        some_is_slow |= world_.cluster.medium(o).slow != Span{};
    if (!some_is_slow || all_fast_at_ == Instant{}) all_fast_at_ = world_.kernel.now;
    if (!posted_syncs_ && world_.kernel.now < all_fast_at_ + seconds(30)) return;
    const SyncsTimed timed{Span{world_.cluster.medium(self_).slow.us / 2} + milliseconds(1),
                           world_.election_timeout, world_.has_host() ? Span{} : seconds(5)};
    if (posted_syncs_ && !is_news(*posted_syncs_, timed)) return;
    posted_syncs_ = timed;
    post(timed);
}

void Agent::prepare_generation(const PrepareGeneration& body) {
    world_.generations[body.generation].election_timeout = body.election_timeout;
}

std::optional<Refused> Agent::prepare_data(const PrepareData& body) {
    if (medium_fails()) return Refused{Refusal::disk, "cannot write: Input/output error"};
    std::optional<StagedRestore>& staged = world_.volumes[self_].staged;
    const auto& record = state().facts.record;
    if (world_.config.begins_with_data && record && !is_founded(*record))
        staged = StagedRestore{body.operation, {}};
    if (!staged || staged->operation != body.operation)
        return Refused{Refusal::not_possible, "the snapshot is missing"};
    if (staged->is_prepared) return std::nullopt;
    staged->data = world_.cluster.cluster_of_one(staged->data, body.token, self_);
    // The jump grows with the time, as the product's does.
    staged->data.revision_base =
        static_cast<std::uint64_t>(body.served.value + world_.kernel.now.us);
    staged->data.restored_by = body.operation;
    staged->is_prepared = true;
    return std::nullopt;
}

std::optional<Refused> Agent::install_data(const InstallData& body) {
    if (medium_fails()) return Refused{Refusal::disk, "cannot rename: Input/output error"};
    Volume& volume = world_.volumes[self_];
    if (!volume.data || volume.data->restored_by != body.operation) {
        if (!volume.staged || volume.staged->operation != body.operation ||
            !volume.staged->is_prepared)
            return Refused{Refusal::not_possible, "the prepared data is missing"};
        world_.oracles.installing(self_, body.operation, volume.staged->data);
        if (volume.data) volume.set_aside.emplace_back("replaced-by-restore");
        volume.data = std::exchange(volume.staged, std::nullopt)->data;
        world_.claimed(self_);
    }
    volume.identity_before = std::exchange(volume.identity, body.identity);
    return std::nullopt;
}

void Agent::keep_generation(const KeepGeneration& body) {
    world_.oracles.keeping(body.generation);
    const Generation* generation = world_.generations.find(body.generation);
    if (generation != nullptr && generation->election_timeout != Span{})
        world_.election_timeout = generation->election_timeout;
    if (generation == nullptr || generation->etcd == Version{}) return;
    for (std::uint8_t o = 0; o < World::size; ++o)
        world_.cluster.install(o, generation->etcd);
}

}  // namespace quorate::sim
