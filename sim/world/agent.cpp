#include "sim/world/agent.hpp"

#include <algorithm>
#include <utility>

#include "core/facts/acknowledged.hpp"
#include "core/facts/growth.hpp"
#include "core/rules/former_data.hpp"
#include "core/rules/readiness.hpp"
#include "sim/ports/volume.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// The wall clock of a machine without a battery: an agent starts some seconds after the machine.
constexpr Instant without_battery = Instant{} + seconds(10);

// No known observation has this tag.
constexpr std::uint32_t unknown_tag = 4'000;

// Observations that a watch, a probe or a peer may repeat.
bool is_seen(const Observation& observation) {
    return std::holds_alternative<DesiredSeen>(observation) ||
           std::holds_alternative<RecordSeen>(observation) ||
           std::holds_alternative<ReplicaProbed>(observation) ||
           std::holds_alternative<MembersSeen>(observation) ||
           std::holds_alternative<PeerReported>(observation);
}

}  // namespace

// The digests of a simulated journal are not used, because S17 compares decisions.
Agent::Agent(World& world, std::uint8_t self)
    : PartOfWorld(world),
      self_(self),
      journal_(world.volumes[self].journal),
      engine_({*this, *this, *this},
              {world.config.step, [](const State&) { return std::uint64_t{0}; }}) {}

void Agent::open(State state) {
    committed_ = state.last_command;
    journal_.open();
    engine_.open(std::move(state));
}

Settings Agent::settings() const {
    Settings settings;
    settings.self = Ordinal{self_};
    for (std::uint8_t o = 0; o < Cluster::size; ++o) {
        const std::string name = "replica-" + std::to_string(int{o});
        settings.addresses.push_back({name, Cluster::peer_url(o), "http://" + name + ":2379"});
    }
    settings.etcd_version = etcd_;
    settings.policy = world_.config.policy;
    settings.quota = Bytes{world_.config.quota_mib << 20};
    settings.backs_up = world_.config.backs_up;
    if (const auto& server = world_.volumes[self_].server;
        server && server->given_up_by.id.value != 0)
        settings.given_up_by = server->given_up_by.replica;
    settings.generation = generation_;
    settings.feature_level = installed_build_;
    settings.site = world_.config.site_of(self_);
    settings.leader_site = world_.config.leader_site;
    if (world_.config.has_tiebreak) settings.tiebreak = simulated_tiebreak;
    if (flaw_ == GenerationFlaw::unreadable) settings.generation_failure = "its file is damaged";
    if (world_.config.begins_with_data) settings.begins_with = "restore of the first snapshot";
    return settings;
}

// The journal is on the volume [adapters/agent/agent.cpp run_agent].
bool Agent::may_open() const {
    if (!kept_from_starting_) return takes_records();
    world_.faults.felt(Fault::leftover);
    return false;
}

bool Agent::takes_records() const {
    const Medium& medium = world_.cluster.medium(self_);
    if (!medium.read_only && !medium.journal_full) return true;
    world_.faults.felt(medium.read_only ? Fault::read_only : Fault::full_journal);
    return false;
}

// The clock begins at wall time, or at the last event if that was later. Then it is steady.
void Agent::keep_time() {
    const Instant wall = std::max(world_.kernel.now + wall_, without_battery);
    ahead_ = std::max<Instant>(wall, state().now) - world_.kernel.now;
    if (ahead_ != Span{} && ahead_ == wall_) world_.faults.felt(Fault::wall_ahead);
    if (wall_ < Span{} && state().now != Instant{}) world_.faults.felt(Fault::wall_back);
    paced_since_ = world_.kernel.now;
}

void Agent::start() {
    if (!may_open() || !load_generation()) return world_.agent_ended(self_);
    Volume& volume = world_.volumes[self_];
    ++life_;
    ++wake_guard_;
    alive_ = true;
    frozen_ = false;
    inbox_.clear();
    run_scheduled_ = false;
    waiting_.clear();
    probed_.clear();
    runs_backup_ = false;
    posted_.fill(PostedStatus{});
    posted_list_.reset();
    posted_desired_.reset();
    posted_deletion_.reset();
    posted_syncs_.reset();
    has_found_damage_ = false;
    posted_record_ = false;
    posted_revision_ = RecordRevision{};
    posted_version_ = 0;
    lease_ = Fence{};
    if (volume.journal.owner != self_)
        world_.set_journal_aside(self_);  // it belongs to another replica
    if (volume.journal.flipped) {
        world_.faults.felt(Fault::flip_journal);
        world_.oracles.journal_lost(self_);
        world_.set_journal_aside(self_);  // damaged
    }
    open(journal_.folded());
    keep_time();
    AgentStarted started;
    started.settings = settings();
    started.entropy = world_.kernel.streams.draw(self_, Purpose::identity);
    started.fresh_lineage =
        Lineage{"lineage-" + std::to_string(world_.kernel.streams.draw(self_, Purpose::identity))};
    if (world_.cluster.process(self_).life != Life::down)
        started.running = RunningEtcd{static_cast<std::int32_t>(life_ * 100), volume.identity};
    post(std::move(started));
    if (health_ != HealthChecked{} || flaw_ == GenerationFlaw::refuses_writes) post_health();
    Happening next;
    next.target = self_;
    next.guard = life_;
    next.kind = Kind::relist;
    next.payload = both_watches;
    if (world_.has_host()) world_.kernel.schedule(milliseconds(5), next);
    next.payload = 0;
    next.kind = Kind::probe;
    world_.kernel.schedule(milliseconds(50), next);
    begin_peers();
    if (!world_.has_host()) world_.servers.agent_started(self_);
}

void Agent::leave_etcd() {
    if (!alive_) return;
    alive_ = false;
    ++life_;
    world_.agent_ended(self_);
}

void Agent::die() {
    const bool server_was_on = world_.servers.switch_off(self_);
    if (!alive_) {
        world_.cluster.end(self_, ExitClass::killed);  // the leftover etcd, if any
        if (server_was_on) world_.agent_ended(self_);
        return;
    }
    const ChangePhase change = state().change.phase;
    if (change == ChangePhase::expelling || change == ChangePhase::adding)
        world_.coverage.is_true(Sometimes::an_agent_dies_between_removal_and_addition);
    if (state().replica.phase == ReplicaPhase::rebuilding)
        world_.coverage.is_true(Sometimes::an_approved_rebuild_is_interrupted);
    alive_ = false;
    ++life_;
    world_.cluster.end(self_, ExitClass::killed);
    world_.agent_ended(self_);
}

void Agent::freeze(bool frozen) {
    if (frozen_ && !frozen) runs_since_ = world_.kernel.now;
    frozen_ = frozen;
    if (!frozen && alive_ && !inbox_.empty()) schedule_run({});
}

void Agent::leave(const std::string&) {
    alive_ = false;
    ++life_;
    world_.cluster.end(self_, ExitClass::stopped);
    world_.agent_ended(self_);
}

void Agent::post(Observation observation) {
    if (!alive_) return;
    world_.kernel.note_deed(std::uint64_t{self_} << 8 | observation.index());
    world_.oracles.observed(self_, observation);
    // A joining replica needs answers that were asked for after the record arrived, so all probe
    // results are posted again [adapters/agent/agent.cpp].
    if (std::holds_alternative<RecordSeen>(observation) &&
        state().replica.phase != ReplicaPhase::serving)
        for (PostedStatus& posted : posted_)
            posted.status.reset();
    // The core drops what it knew of this etcd, so an equal answer of the next one is posted again
    // [adapters/agent/outbox.cpp Outbox::etcd_exited].
    if (std::holds_alternative<EtcdExited>(observation)) {
        posted_[self_].status.reset();
        posted_list_.reset();
    }
    if (twice_ && is_seen(observation)) {
        world_.faults.felt(Fault::post_twice);
        inbox_.push_back(observation);
    }
    inbox_.push_back(std::move(observation));
    const Span slow = world_.cluster.medium(self_).slow;
    schedule_run(slow.us > 0 ? world_.kernel.streams.between(self_, Purpose::weather, Span{}, slow)
                             : Span{});
}

// What a stop means depends on the desired replicas. So they are read first, as the host does.
void Agent::ask_to_stop(StopUrgency urgency) {
    const bool unread = world_.has_host() && !read_store();
    if (unread) posted_desired_.reset();  // posted once they can be read, even if unchanged
    post(StopRequested{unread, urgency == StopUrgency::when_spared, world_.config.stop_wait});
}

// Observations that wait for one sync share it, so only the first one adds the delay `before`.
void Agent::schedule_run(Span before) {
    if (run_scheduled_ || frozen_) return;
    run_scheduled_ = true;
    Happening next;
    next.kind = Kind::agent_run;
    next.target = self_;
    next.guard = life_;
    const Span usual = world_.kernel.streams.between(self_, Purpose::agent_delay, microseconds(300),
                                                     microseconds(3'000));
    world_.kernel.schedule(usual + before, next);
}

bool Agent::crashes_at(CrashPoint point, std::span<const Command> commands) {
    if (crash_.point != point) return false;
    const bool fits = crash_.command.empty() ||
                      std::any_of(commands.begin(), commands.end(), [&](const Command& one) {
                          return crash_.command == name_of(one.body);
                      });
    if (!fits) return false;
    crash_ = CrashPlan{};
    return true;
}

void Agent::run() {
    run_scheduled_ = false;
    if (frozen_ || inbox_.empty()) return;
    Observation first = std::move(inbox_.front());
    inbox_.pop_front();
    ++decisions_;
    if (engine_->take({&first, 1}) == Durable::no) return die();
    if (alive_ && !inbox_.empty()) schedule_run({});
}

Instant Agent::now() {
    const Instant world = world_.kernel.now;
    if (pace_ == usual_pace) return world + ahead_;
    const std::int64_t passed = (world - paced_since_).us;
    return paced_since_ + ahead_ + Span{passed * pace_ / usual_pace};
}

void Agent::set_pace(std::int64_t pace) {
    ahead_ = now() - world_.kernel.now;
    paced_since_ = world_.kernel.now;
    if (pace_ == standing_pace) stood_until_ = world_.kernel.now;
    pace_ = pace;
    if (pace != standing_pace && pace != usual_pace)
        world_.faults.felt(pace > usual_pace ? Fault::clock_fast : Fault::clock_slow);
}

void Agent::post_unknown() {
    if (alive_) post(UnknownObservation{unknown_tag, ""});
}

void Agent::forget_unknown() {
    std::erase_if(inbox_, [](const Observation& observation) {
        return std::holds_alternative<UnknownObservation>(observation);
    });
}

bool Agent::medium_fails() {
    const std::uint32_t errors = world_.cluster.medium(self_).errors;
    if (errors == 0 || !world_.kernel.streams.chance(self_, Purpose::weather, errors)) return false;
    world_.faults.felt(Fault::disk_errors);
    return true;
}

Durable Agent::commit(std::span<const Record> records) {
    for (const Record& record : records)
        if (crashes_at(CrashPoint::before_commit, record.decision.commands))
            journal_.fail_next_commit();
    if (!world_.cluster.medium(self_).sound() && (!takes_records() || medium_fails()))
        journal_.fail_next_commit();
    for (const Record& record : records)
        world_.faults.committing(record.decision.commands.size());
    if (!alive_) return Durable::no;
    if (!world_.config.forgets_to_commit && journal_.commit(records) == Durable::no)
        return Durable::no;
    for (const Record& record : records) {
        const Decision& decision = record.decision;
        if (!decision.commands.empty() && !world_.config.forgets_to_commit)
            committed_ = decision.commands.back().id;
        if (world_.watched())
            world_.config.onlooker->decided(world_, self_, record.event, decision);
        note_coverage(record);
        for (const RuleHit& hit : decision.hits)
            world_.kernel.note_deed((static_cast<std::uint64_t>(hit.rule) << 24) |
                                    (std::uint64_t{hit.from} << 16) | (std::uint64_t{hit.to} << 8) |
                                    static_cast<std::uint64_t>(hit.verdict));
    }
    return Durable::yes;
}

// Called before the decision is installed, so these are the phases in which the event arrived.
void Agent::note_coverage(const Record& record) {
    Coverage& coverage = world_.coverage;
    if (!record.decision.hits.empty()) {
        const std::uint8_t families_active = world_.faults.families_active(seconds(5));
        for (const RuleHit& hit : record.decision.hits)
            coverage.answered(hit.rule, hit.verdict, families_active);
    }
    const State& met = state();
    const std::size_t observation = record.event.observation.index();
    const auto note = [&](Machine machine, auto phase) {
        coverage.met(machine, static_cast<std::uint8_t>(phase), observation);
    };
    note(Machine::replica, met.replica.phase);
    note(Machine::volume, met.volume.phase);
    note(Machine::process, met.process.phase);
    note(Machine::cluster, met.cluster.phase);
    note(Machine::membership_change, met.change.phase);
    note(Machine::authority, met.lease.phase);
    note(Machine::alarm, met.alarm.phase);
    note(Machine::space, met.space.phase);
}

void Agent::release(std::span<const Command> commands) {
    // The engine takes one observation at a time here, so the last decision led to this state.
    Journal& journal = world_.volumes[self_].journal;
    const std::vector<Record>& durable = journal.records;
    if (durable.size() >= Journal::records_most)
        world_.oracles.refold(journal, Journal::records_least);
    if (!durable.empty()) {
        world_.oracles.decided(self_, state(), durable.back().decision);
        // Facts about peers change with a report or a probe, and after an absence in which none
        // could arrive.
        const Observation& seen = durable.back().event.observation;
        if (std::holds_alternative<PeerReported>(seen) ||
            std::holds_alternative<ReplicaProbed>(seen) ||
            std::holds_alternative<AgentStarted>(seen) || state().facts.slept_at == state().now)
            journal.peers = state().facts.peers;
        if (std::holds_alternative<AgentStarted>(seen)) journal.settings = state().facts.settings;
        journal.settings.generation = state().facts.settings.generation;
        keep_newest(journal, state());
    }
    world_.faults.committed(commands.size());
    if (!alive_) return;
    if (crashes_at(CrashPoint::after_commit, commands)) return die();
    const bool dies = crashes_at(CrashPoint::after_release, commands);
    for (const Command& command : commands) {
        start_command(command);
        if (!alive_) return;
    }
    if (dies) die();
}

bool Agent::says_ready() const { return alive_ && !frozen_ && is_ready(state(), own_status()); }
bool Agent::passes_readiness_probe() const {
    return alive_ && !frozen_ && quorate::passes_readiness_probe(state(), own_status());
}
const MemberStatus& Agent::own_status() const {
    static const MemberStatus unknown;
    const ProbeFact* own = state().facts.probes.find(Ordinal{self_});
    return own == nullptr ? unknown : own->status;
}

StorageStatus Agent::storage() const {
    const auto compacted = static_cast<std::int64_t>(world_.cluster.process(self_).compacted);
    return {.compacted = Revision{compacted},
            .disk_free = Bytes{world_.cluster.medium(self_).full ? 0 : 1ULL << 40},
            .live = Bytes{world_.cluster.process(self_).stored_mib << 20}};
}

void Agent::look_at_former_data() {
    FormerDataSeen seen{former_folders(world_.volumes[self_], *storage().disk_free)};
    const auto due = next_deletion(seen.folders);
    if (std::exchange(posted_deletion_, due) != due) post(std::move(seen));
}

void Agent::probe() {
    look_at_former_data();
    scrub();
    time_syncs();
    bool list_has_changed = false;
    bool all_serve = true;  // a learner does not serve, and is probed as often [Prober::tick]
    for (const Ordinal ordinal : probed_) {
        const auto o = static_cast<std::uint8_t>(ordinal.value);
        MemberStatus status =
            world_.network.connects(self_, o) ? world_.cluster.status(o) : MemberStatus{};
        if (status.serves && needs_password())
            status.serves = status.refuses_agents = !world_.config.auth_hides_service();
        if (status.serves) world_.cluster.read_through(o);
        if (!status.answers) world_.oracles.probe_failed(self_, o);
        if (!status.answers && o != self_) status.unresolved = !world_.names.answers(self_, o);
        if (!status.answers && o != self_ && !world_.has_host())
            status.machine_is_away = !world_.agents[o]->alive() || !world_.network.linked(self_, o);
        if (const Process& etcd = world_.cluster.process(o);
            o == self_ && etcd.up() && !etcd.frozen && etcd.missed_publication && !etcd.ready)
            status.published_after = seconds(1);
        if (o == self_ && status.serves && !status.refuses_agents) status.storage = storage();
        if (const auto& record = state().facts.record; o == self_ && status.serves &&
                                                       runs_backup_ && record &&
                                                       record->cluster_id == status.cluster_id)
            world_.backups.save({record->lineage, record->epoch, record->cluster_id},
                                status.revision);
        all_serve &= status.serves;
        PostedStatus& posted = posted_[o];
        const bool changed =
            !posted.status || is_news(*posted.status, status, Bytes{world_.config.quota_mib << 20});
        if (changed || world_.kernel.now >= posted.at + world_.config.policy.heartbeat_period) {
            posted = {status, world_.kernel.now};
            post(ReplicaProbed{ordinal, status});
        }
        if (o == self_ && !world_.has_host())
            world_.servers.note_voter(self_, status.serves ? status.member_id : MemberId{});
        if (!alive_) return;
        if (o != self_ || !status.answers || status.learner) continue;
        auto list = world_.cluster.members(o, Freshness::local);
        if (list && posted_list_ != list) {
            posted_list_ = list;
            post(MembersSeen{std::move(*list)});
            list_has_changed = true;
        }
    }
    // The core must see that all voters have applied the change [adapters/agent/agent.cpp tick].
    if (list_has_changed && may_be_taken_over(state().facts.settings))
        for (PostedStatus& posted : posted_)
            posted.status.reset();
    Happening next;
    next.kind = Kind::probe;
    next.target = self_;
    next.guard = life_;
    const Span period = world_.config.policy.probe_period;
    world_.kernel.schedule(all_serve ? period : std::min(period, milliseconds(200)), next);
}

void Agent::renew_lease(std::uint64_t fence) {
    if (!alive_ || lease_.value != fence) return;
    const Span ttl = world_.config.policy.authority_ttl;
    const Instant now = world_.kernel.now;
    const bool reached = world_.has_host() && !frozen_ && !api_refuses();
    const bool ours = !world_.has_host() ? fenced(lease_)
                      : reached          ? world_.store.renew(self_, lease_, ttl, now)
                                         : world_.store.holds(self_, lease_, now + seconds(1));
    if (!ours) {
        post(LeaseLost{lease_, "the lease was not renewed"});
        lease_ = Fence{};
        return;
    }
    Happening next;
    next.kind = Kind::renew_lease;
    next.target = self_;
    next.guard = fence;
    world_.kernel.schedule(Span{ttl.us / 3}, next);
    if (!world_.has_host() && !frozen_)
        world_.servers.submit(self_, Servers::unawaited, consensus::RenewLease{lease_},
                              Span{ttl.us / 3});
}

void Agent::happen(const Happening& what) {
    if (what.kind == Kind::renew_lease) return renew_lease(what.guard);
    if (what.kind == Kind::wake) {
        if (alive_ && what.guard == wake_guard_) post(TimerFired{});
        return;
    }
    if (!alive_ || what.guard != life_) return;
    if (frozen_ && what.kind != Kind::agent_run) {
        // A frozen agent handles nothing. The event comes again a little later.
        Happening again = what;
        return world_.kernel.schedule(milliseconds(100), again);
    }
    if (what.kind == Kind::agent_run) return run();
    if (what.kind == Kind::probe) return probe();
    if (what.kind == Kind::peers) return tick_peers();
    if (what.kind == Kind::peer_report) return deliver_report(what.payload);
    if (what.kind == Kind::watch) return look_at_api(watching_ & what.payload);
    if (what.kind == Kind::relist) return relist(what.payload);
    if (what.kind == Kind::news_again) return post_version_again(what.payload);
    if (what.kind == Kind::execute) return execute(what.payload);
    if (what.kind == Kind::answer_overdue) {
        const CommandId id = waiting_[what.payload].command.id;
        waiting_[what.payload].free = true;
        post(CommandEnded{id, Unknown{"no answer by the deadline"}, Nothing{}});
    }
}

}  // namespace quorate::sim
