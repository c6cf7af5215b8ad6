#include "adapters/agent/agent.hpp"

#include <future>
#include <utility>

#include "adapters/agent/backup.hpp"
#include "adapters/agent/certificates.hpp"
#include "adapters/agent/control_plane.hpp"
#include "adapters/agent/db_reader.hpp"
#include "adapters/agent/etcd_metrics.hpp"
#include "adapters/agent/health/claim_checks.hpp"
#include "adapters/agent/health/replica_health.hpp"
#include "adapters/agent/inbox.hpp"
#include "adapters/agent/journaling.hpp"
#include "adapters/agent/local_backup.hpp"
#include "adapters/agent/loopback_proxy.hpp"
#include "adapters/agent/members.hpp"
#include "adapters/agent/outbox.hpp"
#include "adapters/agent/peers.hpp"
#include "adapters/agent/prober.hpp"
#include "adapters/agent/reporter.hpp"
#include "adapters/agent/stop_request.hpp"
#include "adapters/agent/store_feed.hpp"
#include "adapters/agent/tiebreaker.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/memory.hpp"
#include "adapters/base/random.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/etcd_arguments.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/log/log.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/process/open_files.hpp"
#include "adapters/status/second_store.hpp"
#include "core/facts/acknowledged.hpp"
#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/history.hpp"
#include "core/facts/memory.hpp"
#include "core/invariants.hpp"
#include "core/rules/client_port.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/readiness.hpp"

namespace quorate::agent {
namespace {

// Readers of a journal take the ordinal from this name. An adopted member's own name may have none.
std::string journal_owner(const AgentConfig& config) {
    return config.adopted ? "server-" + std::to_string(config.self.value)
                          : config.network.members.at(config.self.value).name;
}

// Probes and commands wait for the network most of the time. One thread per replica would be more
// than enough. Four keep nine replicas probed within a period when some of them hang.
constexpr std::size_t probe_threads = 4;
constexpr std::size_t command_threads = 3;
constexpr std::uint64_t ticks_per_release = 10;  // of free memory
// A second for the other voters to apply a change of the members, and one in reserve.
constexpr int probes_after_new_members = 2;

EtcdKeys etcd_keys_of(const AgentConfig& config) {
    if (config.adopted) return config.adopted->keys();
    if (!config.tls) return {};
    const std::filesystem::path& pki = config.paths.pki;
    return {etcd::Tls{pki / "ca.crt", pki / "client.crt", pki / "client.key"},
            etcd::Tls{pki / "ca.crt", pki / "peer.crt", pki / "peer.key"}};
}

// How this agent reaches the etcd of every replica, and keeps asking each for its status.
struct Probing {
    Probing(Loop& loop, const AgentConfig& config, const Settings& settings, log::Log& log,
            std::function<void(Observation)> post)
        : members(settings,
                  {config.network.own_client_url, config.network.own_peer_url,
                   config.network.own_client_address},
                  etcd_keys_of(config), config.network.own_certified_name),
          tasks(loop, probe_threads),
          names(loop, {host_of(settings.addresses.at(settings.self.value))},
                [&log](const std::string& line) { log.line(log::Level::warning, line); }),
          prober(loop, tasks, members, settings, std::move(post),
                 config.network.names_are_in_dns ? &names : nullptr,
                 config.network.machine_is_away) {}

    void stop() {
        prober.stop();
        tasks.stop();
        names.stop();
    }

    Members members;
    Tasks tasks;
    Names names;
    Prober prober;
};

// The same program with another store. Its files are read on a thread of its own, so that a volume
// that hangs still takes only one of the threads for commands.
struct SecondBackup {
    SecondBackup(Loop& loop, const BackupSpec& spec, const Backup::LogLine& log_line)
        : tasks(loop, 1),
          backup(loop, tasks, spec, [log_line](log::Level level, const std::string& line) {
              log_line(level, "second " + line);
          }) {}
    ~SecondBackup() { tasks.stop(); }

    Tasks tasks;
    Backup backup;
};

// Wires the parts of one agent to each other. They are listed in the order of their construction,
// and destroyed in reverse order.
class Agent {
  public:
    Agent(const AgentConfig& config, Place& place, std::unique_ptr<log::Log> log,
          std::unique_ptr<Journaling> journal, State state)
        : config_(config),
          settings_(settings_of(config)),
          log_(std::move(log)),
          reporter_(
              loop_, config_, settings_, place, *log_,
              {[this]() -> const State& { return inbox_.state(); },
               [this] { return status_extras(); },
               [this]() -> ClaimChecks& { return claim_checks_; }, poster(),
               std::bind_front(fetch_etcd_metrics, config_.network, etcd_keys_of(config_).client)}),
          probing_(loop_, config_, settings_, *log_, poster()),
          tasks_(loop_, command_threads),
          health_(loop_, config_, tasks_, probing_.members, probing_.prober, health_hooks()),
          claim_checks_(config_, place, probing_.members),
          db_reader_(config_.paths.volume / "etcd", config_.policy.probe_period * 5),
          peers_(loop_, config_, random_number(), peers_hooks()),
          outbox_(loop_, config_, settings_, *place.store(), tasks_, probing_.members,
                  probing_.prober, outbox_hooks()),
          inbox_(loop_, std::move(journal), std::move(state), outbox_, *log_,
                 {[this](const Record& record) { reporter_.decided(record); }, [this] { taken(); },
                  [this](const std::string& why) { journal_failed(why); }}),
          feed_(place.watch(loop_), *log_,
                {poster(), [this]() -> const Facts& { return inbox_.state().facts; }}),
          tick_timer_(loop_),
          stop_(loop_, place, config_.desired_wait, *log_,
                {poster(), [this](const Desired& desired) { feed_.desired_is(desired); },
                 [this](const std::string& reason) { leave(reason); }}),
          control_plane_(loop_, config_.control_plane,
                         {std::bind_front(logger(), log::Level::warning),
                          std::bind_front(logger(), log::Level::info), [this] { count_exits(); }}) {
        if (config_.backup) {
            backup_.emplace(loop_, tasks_, *config_.backup, logger());
            local_backup_.emplace(loop_, config_, quota_of(settings_), logger());
            if (config_.second_backup) second_.emplace(loop_, *config_.second_backup, logger());
        }
        if (config_.tiebreak) tiebreaker_.emplace(loop_, config_, poster());
        // An etcd that does not share its port could not start beside the proxy.
        if (config_.network.loopback_proxy && config_.etcd_version >= Version{3, 5, 0} &&
            !options_in(config_.extra_arguments).contains("socket-reuse-port"))
            proxy_.emplace(*config_.network.loopback_proxy);
    }

    AgentResult run() {
        // Posted first: what the store reports during the setup must come after this.
        const auto running = outbox_.find_running_etcd();
        if (!running) return ends_with(Exit::failed, running.error());
        post(AgentStarted{settings_, random_number(), random_uuid(), *running});
        if (config_.restore.request) post(OperationRequested{*config_.restore.request});
        if (auto watched = feed_.start(); !watched) return ends_with(Exit::failed, watched.error());
        if (auto served = reporter_.start(); !served)
            return ends_with(Exit::failed, served.error());
        stop_.listen();
        tick();
        health_.start();
        if (backup_) backup_->refresh();
        if (second_) second_->backup.refresh();
        start_peer_exchange();
        outbox_.former_data().look();
        loop_.run();
        reporter_.stop();
        peers_.stop();
        feed_.stop();
        probing_.stop();
        tasks_.stop();
        control_plane_.kill();
        backup_.reset();
        second_.reset();
        local_backup_.reset();
        tiebreaker_.reset();
        outbox_.abandon_etcd();
        return ended_;
    }

  private:
    std::function<void(Observation)> poster() {
        return [this](Observation observation) { post(std::move(observation)); };
    }
    std::function<void(log::Level, const std::string&)> logger() {
        return [this](log::Level level, const std::string& line) { log_->line(level, line); };
    }
    std::function<void(const std::string&)> warner() {
        return [this](const std::string& line) { log_->line(log::Level::warning, line); };
    }

    ReplicaHealth::Hooks health_hooks() {
        const auto certificate_ends = [this](const std::string& name, Instant end) {
            reporter_.metrics().certificate_ends(name, end);
        };
        return {poster(), {logger(), certificate_ends}};
    }

    Peers::Hooks peers_hooks() {
        return {[this] { return own(); },
                [this](const Lineage& last_reported) { return founded(last_reported); },
                poster(),
                warner(),
                [this](Ordinal peer) { reporter_.peer_reported(peer); },
                [this](const char* why) {
                    reporter_.metrics().peer_refused(why);
                    health_.peer_was_refused(why);
                },
                [this](Ordinal peer, const std::string& address) {
                    if (config_.network.by_name) probing_.members.came_from(peer, address);
                },
                [this](const std::string& member, std::function<void()> drained) {
                    drain(member, std::move(drained));
                },
                std::bind_front(&DbReader::hash, &db_reader_),
                [this](std::string_view request) -> Result<std::string> {
                    if (local_backup_) return local_backup_->answer(request);
                    return refused("has no local backup", "this replica");
                }};
    }

    Outbox::Hooks outbox_hooks() {
        return {poster(), [this](Instant at) { inbox_.wake(at); },
                [this](const std::string& reason) { leave(reason); },
                [this](const std::vector<Ordinal>& peers) { peers_.ask(peers); },
                [this] { return inbox_.state().facts.desired; },
                [this] { return inbox_.state().facts.record; },
                [this](std::function<void()> then) { control_plane_.stop(std::move(then)); },
                warner(),
                [this](bool wanted) {
                    if (backup_) backup_->run(wanted);
                    if (second_) second_->backup.run(wanted);
                    if (local_backup_) local_backup_->run(wanted);
                },
                // The core asks only an agent that has one (Settings::backs_up).
                [this](Backup::Question question) { backup_->ask(std::move(question)); },
                [this](Ordinal replica) { return agent_of(replica); },
                [this] {
                    follow_replacement();
                    return proxy_ && proxy_->shares_port_with_next_etcd();
                },
                [this](CommandId id, const BreakTie& command, Span within) {
                    tiebreaker_->break_tie(id, command, within);
                }};
    }

    AskForHash agent_of(Ordinal replica) {
        if (replica != config_.self) return line_for_hashes(config_, replica);
        return std::bind_front(&DbReader::hash, &db_reader_, replica);
    }

    void post(Observation observation) {
        // A joining replica decides on probes made after it read the record
        // (model/observation.hpp).
        if (std::holds_alternative<RecordSeen>(observation) &&
            inbox_.state().replica.phase != ReplicaPhase::serving) {
            probing_.prober.ask_anew();
            // An agent that wrote to the record runs. No cluster is founded before it has reported.
            peers_.ask_again();
        }
        if (std::holds_alternative<MembersSeen>(observation) ||
            std::holds_alternative<TiebreakSet>(observation))
            probes_to_repeat_ = probes_after_new_members;
        health_.preview(inbox_.state(), observation);
        inbox_.post(std::move(observation));
    }

    void taken() {
        reporter_.metrics().state_is(inbox_.state());
        follow_state();
        peers_.send_first_report();
    }

    void follow_state() {
        const State& state = inbox_.state();
        health_.follow(state);
        claim_checks_.follow({state, probing_.prober.latest(), outbox_.etcd_pid(),
                              backup_ ? &*backup_ : nullptr, second_ ? &second_->backup : nullptr});
        db_reader_.follow(health_.own_status());
        if (local_backup_) local_backup_->follow(state, health_.own_status());
        control_plane_.follow(state, health_.own_status());
        follow_replacement();
        reporter_.publish();
    }

    void follow_replacement() {
        if (!proxy_) return;
        const State& state = inbox_.state();
        const MemberStatus own = health_.own_status();
        if (!own_member_is_replaced(state, own, proxy_->listens())) return proxy_->close();
        // An etcd that is starting may not have its port yet, and would fail to get it.
        const bool etcd_runs = outbox_.etcd_pid() != 0;
        if (!etcd_runs || own.answers) proxy_->listen(etcd_runs);
        std::optional<etcd::Url> url;
        if (const auto leader = other_leader(state.facts))
            url = *etcd::parse_url(settings_.addresses.at(leader->value).client_url);
        proxy_->forward_to(url);
    }

    void post_live_settings() {
        const auto live = config_.read_live_settings();
        if (!live) return;
        if (live->asks_first != inbox_.state().facts.settings.policy.asks_first)
            post(RepairsSet{live->asks_first});
        if (live->leader_site != inbox_.state().facts.settings.leader_site)
            post(LeaderSiteSet{live->leader_site});
    }

    // A take-over needs to have seen that all voters have applied the last change of the members
    // (core/facts/acknowledged.hpp). An index that only grows is posted only at the heartbeat.
    void repeat_probes() {
        if (probes_to_repeat_ == 0) return;
        --probes_to_repeat_;
        if (may_be_taken_over(inbox_.state().facts.settings)) probing_.prober.ask_anew();
    }

    std::optional<TiebreakReport> tiebreak_report() const {
        auto report = tiebreaker_ ? tiebreaker_->report(inbox_.state()) : std::nullopt;
        if (report && probes_to_repeat_ > 0) report->is_prepared = false;
        return report;
    }

    void tick() {
        tick_timer_.set(seconds(1), [this] {
            if (backup_) {
                const ReplicaEvidence evidence = claim_checks_.evidence();
                backup_->follow_readings(evidence);
                backup_->refresh();
                if (second_) {
                    second_->backup.follow_readings(of_second_store(evidence));
                    second_->backup.refresh();
                }
                local_backup_->refresh();
            }
            outbox_.exit_for_other_release();
            post_live_settings();
            repeat_probes();
            if (tiebreaker_) tiebreaker_->tick(inbox_.state());
            health_.tick(inbox_.state(), outbox_.etcd_pid());
            health_.post_sync_time();
            probing_.prober.syncs_take(health_.sync_time_so_far());
            probing_.prober.disk_has_free(health_.disk_free());
            reporter_.metrics().disk_has_free(health_.disk_free());
            probing_.prober.live_data_takes(db_reader_.live_size());
            probing_.prober.backup_has_read(read_by_backups());
            follow_state();  // indexes change without events; this shows them to people
            stop_.tick(inbox_.state(), outbox_.etcd_pid() != 0);
            reporter_.tick(inbox_.now());
            if (++ticks_ % ticks_per_release == 0) release_free_memory();
            tick();
        });
    }

    std::optional<Revision> read_by_backups() const {
        if (!backup_) return std::nullopt;
        const auto lower = [](std::optional<Revision> one, std::optional<Revision> other) {
            return one && other ? std::min(one, other) : std::max(one, other);
        };
        const auto read = lower(backup_->read_up_to(), local_backup_->read_up_to());
        const bool has_second = second_ && second_->backup.is_enabled();
        return has_second ? lower(read, second_->backup.read_up_to()) : read;
    }

    StatusExtras status_extras() const {
        BackupReport backup = backup_ ? backup_->report() : BackupReport();
        if (local_backup_) backup.local = {local_backup_->report()};
        if (second_) add_second(backup, second_->backup.report());
        std::vector<Finding> problems = health_.problems(inbox_.state());
        if (auto unread = feed_.problem()) problems.push_back(std::move(*unread));
        if (auto failing = is_off(backup) ? local_backup_->problem() : std::nullopt)
            problems.insert(problems.begin(), std::move(*failing));
        return {.etcd_pid = outbox_.etcd_pid(),
                .latest = health_.latest(),
                .control_plane = control_plane_.report(),
                .etcd_trusts = outbox_.etcd_trusts(),
                .certificate = health_.certificate_warning(inbox_.state(), outbox_.etcd_trusts()),
                .former_data = outbox_.former_data().found(),
                .backup = std::move(backup),
                .problems = std::move(problems),
                .sync_time = health_.sync_time(),
                .build = config_.release,
                .tiebreak = tiebreak_report(),
                .round_trips = peers_.round_trips()};
    }

    // Only a surplus replica gives up its clients, whatever another agent asks.
    void drain(const std::string& member, std::function<void()> drained) {
        const MemberStatus own = health_.own_status();
        if (!departing(inbox_.state().facts) || member != hex(own.member_id)) return;
        log_->line(log::Level::info, "this member is about to be removed; closes its client port");
        outbox_.drain_etcd(std::move(drained));
    }

    void count_exits() {
        if (const auto report = control_plane_.report())
            reporter_.metrics().control_plane_is(report->running, report->exits);
    }

    void journal_failed(const std::string& why) {
        log_->line(log::Level::error, "the journal cannot be written: " + why);
        ended_ = ends_with(Exit::journal, {FailureKind::unavailable,
                                           "the journal cannot be written: " + why +
                                               "; free up space on the volume, or repair it; the "
                                               "agent stops and will be started again",
                                           "replica " + std::to_string(config_.self.value)});
        loop_.stop();
    }

    void leave(const std::string& reason) {
        if (std::exchange(leaves_, true)) return;
        log_->line(log::Level::info, "exit: " + reason);
        control_plane_.leave([this] { loop_.post([this] { loop_.stop(); }); });
    }

    // An agent that cannot report to others still serves. Then the record alone decides.
    void start_peer_exchange() {
        if (config_.policy.peers_wait == Span{}) return;
        if (auto exchanging = peers_.start(inbox_.state().facts); !exchanging)
            log_->line(log::Level::warning,
                       "cannot exchange reports with other agents: " + exchanging.error().where +
                           ": " + exchanging.error().what);
    }

    Peers::Own own() {
        const State& state = inbox_.state();
        const auto& latest = probing_.prober.latest();
        Peers::Own own;
        if (state.facts.record && is_founded(*state.facts.record))
            own.lineage = state.facts.record->lineage;
        const auto status = latest.find(config_.self.value);
        if (status != latest.end()) own.self = own_report(state.facts, status->second);
        own.content = own_finding(state, inbox_.now());
        own.record = founded_record(state.facts);
        // The volume may have been replaced since the agent's former life.
        if (inbox_.has_started()) own.reach = own_reach(state.facts);
        own.replicas = state.probed;
        if (state.facts.syncs) own.sync_time = state.facts.syncs->median;
        for (const Ordinal replica : state.probed)
            if (serves_beside(state.facts, replica)) own.serving_beside.insert(replica);
        own.first_served = first_served_of(state.facts, own.self);
        return own;
    }

    std::optional<Lineage> founded(const Lineage& last_reported) const {
        const Facts& facts = inbox_.state().facts;
        if (!can_report(facts, last_reported)) return std::nullopt;
        return founded_cluster(facts, last_reported);
    }

    const AgentConfig config_;
    const Settings settings_;
    const std::unique_ptr<log::Log> log_;
    Loop loop_;
    Reporter reporter_;
    Probing probing_;
    Tasks tasks_;
    ReplicaHealth health_;
    ClaimChecks claim_checks_;
    DbReader db_reader_;
    Peers peers_;
    Outbox outbox_;
    Inbox inbox_;
    StoreFeed feed_;
    Timer tick_timer_;
    StopRequest stop_;
    ControlPlane control_plane_;
    std::optional<Backup> backup_;
    std::optional<LocalBackup> local_backup_;  // whenever there is `backup_`
    std::optional<SecondBackup> second_;
    std::optional<LoopbackProxy> proxy_;
    std::optional<Tiebreaker> tiebreaker_;
    int probes_to_repeat_ = 0;
    std::uint64_t ticks_ = 0;
    bool leaves_ = false;
    AgentResult ended_;
};

AgentResult start_and_run(AgentConfig config, Place& place) {
    process::raise_limit_of_open_files();
    const Paths paths = config.paths;
    for (const std::filesystem::path& file : {paths.etcd_log, paths.lock}) {
        std::error_code error;
        std::filesystem::create_directories(file.parent_path(), error);
        if (error)
            return ends_with(Exit::failed,
                             {FailureKind::refused, error.message(), file.parent_path()});
    }
    for (const std::filesystem::path& of_earlier_releases :
         {paths.journal, paths.etcd_log.parent_path()})
        keep_private(of_earlier_releases);
    auto lock = machine::FileLock::attempt(paths.lock);
    if (!lock) return ends_with(Exit::failed, lock.error());
    auto log = paths.agent_log.empty() ? log::Log::to_stderr() : log::Log::open(paths.agent_log);
    if (!log) return ends_with(Exit::failed, log.error());
    auto opening = std::async(
        std::launch::async, [journal = paths.journal, max = Bytes{config.journal_bytes_max},
                             owner = journal_owner(config), release = config.release] {
            return Journaling::open(journal, owner, release, max, clock::wall());
        });
    if (auto prepared = place.prepare(config); !prepared) return prepared;
    auto opened = opening.get();
    if (!opened) return ends_with(Exit::journal, opened.error());
    if (!opened->note.empty()) (*log)->line(log::Level::warning, opened->note);
    Agent agent(config, place, std::move(*log), std::move(opened->journal),
                std::move(opened->state));
    return agent.run();
}

}  // namespace

AgentResult run_agent(Place& place, const std::string& release) {
    AgentConfig config = place.config();
    config.release = release;
    return place.finish(start_and_run(std::move(config), place));
}

}  // namespace quorate::agent
