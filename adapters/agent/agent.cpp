#include "adapters/agent/agent.hpp"

#include <malloc.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <future>
#include <map>
#include <string_view>
#include <utility>

#include "adapters/agent/health.hpp"
#include "adapters/agent/journaling.hpp"
#include "adapters/agent/members.hpp"
#include "adapters/agent/outbox.hpp"
#include "adapters/agent/peers.hpp"
#include "adapters/agent/prober.hpp"
#include "adapters/agent/service.hpp"
#include "adapters/agent/side_program.hpp"
#include "adapters/agent/store_feed.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/random.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/etcd_arguments.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/http/server.hpp"
#include "adapters/log/log.hpp"
#include "adapters/metrics/metrics.hpp"
#include "adapters/places/machine/file_lock.hpp"
#include "adapters/process/open_files.hpp"
#include "adapters/status/conditions_of.hpp"
#include "adapters/status/findings.hpp"
#include "adapters/status/notices_of.hpp"
#include "adapters/status/pages.hpp"
#include "adapters/status/status.hpp"
#include "core/engine/engine.hpp"
#include "core/explain.hpp"
#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/invariants.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/readiness.hpp"
#include "core/wire/digest.hpp"

namespace quorate::agent {
namespace {

// Probes and commands wait for the network most of the time. One thread per replica would be more
// than enough. Four keep nine replicas probed within a period when some of them hang.
constexpr std::size_t probe_threads = 4;
constexpr std::size_t command_threads = 3;

constexpr int exit_ok = 0;
constexpr int exit_failed = 1;
constexpr int exit_journal = 6;

constexpr Span jump_worth_logging = seconds(10);

int fail(const Failure& failure, int code) {
    std::fprintf(stderr, "quorate: %s: %s\n", failure.where.c_str(), failure.what.c_str());
    return code;
}

std::optional<etcd::Tls> tls_of(const AgentConfig& config, const std::string& name) {
    if (!config.tls) return std::nullopt;
    const std::filesystem::path& pki = config.paths.pki;
    return etcd::Tls{pki / "ca.crt", pki / (name + ".crt"), pki / (name + ".key")};
}

// All parts of one agent, in the order of their construction. They are destroyed in reverse order.
class Agent {
  public:
    Agent(const AgentConfig& config, SharedStore shared, std::unique_ptr<log::Log> log,
          std::unique_ptr<Journaling> journal, State state)
        : config_(config),
          store_(std::move(shared.store)),
          notices_(std::move(shared.notices)),
          conditions_(std::move(shared.conditions)),
          settings_(settings_of(config)),
          log_(std::move(log)),
          journal_(std::move(journal)),
          clock_(state.now),
          members_(settings_, {config.network.own_client_url, config.network.own_peer_url},
                   tls_of(config, "client"), tls_of(config, "peer")),
          probe_tasks_(loop_, probe_threads),
          tasks_(loop_, command_threads),
          names_(loop_, {host_of(settings_.addresses.at(settings_.self.value))},
                 [this](const std::string& line) { log_->line(log::Level::warning, line); }),
          prober_(
              loop_, probe_tasks_, members_, settings_,
              [this](Observation o) { post(std::move(o)); },
              config.network.by_name ? &names_ : nullptr),
          peers_(loop_, config_, random_number(),
                 {[this] { return own(); },
                  [this](const Lineage& last_reported) { return founded(last_reported); },
                  [this](Observation o) { post(std::move(o)); },
                  [this](const std::string& line) { log_->line(log::Level::warning, line); },
                  [this](Ordinal peer) {
                      metrics_.peer_reported(peer);
                      peer_reported_at_ = clock::since_boot();
                  },
                  [this](const char* why) { refused(why); },
                  [this](Ordinal peer, const std::string& address) {
                      if (config_.network.by_name) members_.came_from(peer, address);
                  },
                  [this](const std::string& member, std::function<void()> drained) {
                      drain(member, std::move(drained));
                  }}),
          outbox_(loop_, config_, settings_, *store_, tasks_, members_, prober_,
                  {[this](Observation o) { post(std::move(o)); }, [this](Instant at) { wake(at); },
                   [this](std::string reason) { leave(std::move(reason)); },
                   [this](const std::vector<Ordinal>& peers) { peers_.ask(peers); },
                   [this] { return engine_.state().facts.desired; },
                   [this] { return engine_.state().facts.record; },
                   [this](std::function<void()> then) { without_control_plane(then); },
                   [this](const std::string& line) { log_->line(log::Level::warning, line); },
                   [this](bool wanted) {
                       if (backup_) backup_->run(wanted);
                   }}),
          engine_({*journal_, outbox_, clock_}, std::move(state), {.digest = wire::digest}),
          feed_(shared.watch(loop_), *log_,
                {[this](Observation o) { post(std::move(o)); },
                 [this]() -> const Facts& { return engine_.state().facts; }}),
          wake_timer_(loop_),
          tick_timer_(loop_),
          stop_(loop_, std::move(shared.stop), config_.desired_wait, *log_,
                {[this](Observation o) { post(std::move(o)); },
                 [this](const Desired& desired) { feed_.desired_is(desired); },
                 [this](std::string reason) { leave(std::move(reason)); }}) {
        journal_->on_record([this](const Record& record) { log_record(record); });
        if (config_.certificates)
            certificates_.emplace(
                loop_, tasks_, *config_.certificates,
                Certificates::Hooks{
                    [this](log::Level level, const std::string& line) { log_->line(level, line); },
                    [this](const std::string& name, Instant end) {
                        metrics_.certificate_ends(name, end);
                    }});
        if (config_.backup)
            backup_.emplace(
                loop_, tasks_, *config_.backup,
                [this](log::Level level, const std::string& line) { log_->line(level, line); });
        if (!config_.control_plane) return;
        metrics_.control_plane_is(false, 0);
        control_plane_.emplace(
            loop_, *config_.control_plane,
            SideProgram::Hooks{
                [this](log::Level level, const std::string& line) { log_->line(level, line); },
                [this] {
                    metrics_.control_plane_is(control_plane_->running(), control_plane_->exits());
                }});
    }

    int run() {
        // Posted first: what the store reports during the setup must come after this.
        former_start_ = engine_.state().facts.started_at;
        const auto running = outbox_.find_running_etcd();
        if (!running) return fail(running.error(), exit_failed);
        post(AgentStarted{settings_, random_number(), random_uuid(), *running});
        if (auto watched = feed_.start(); !watched) return fail(watched.error(), exit_failed);
        if (auto served = serve_people(); !served) return fail(served.error(), exit_failed);
        stop_.listen();
        pass_signals_on();
        tick();
        if (certificates_) certificates_->start();
        if (backup_) backup_->refresh();
        start_peer_exchange();
        outbox_.former_data().look();
        loop_.run();
        pages_.reset();
        service_.reset();
        peers_.stop();
        prober_.stop();
        feed_.stop();
        probe_tasks_.stop();
        names_.stop();
        tasks_.stop();
        control_plane_.reset();
        backup_.reset();
        outbox_.abandon_etcd();
        return exit_code_;
    }

  private:
    void post(Observation observation) {
        // A joining replica decides on probes made after it read the record
        // (model/observation.hpp).
        if (std::holds_alternative<RecordSeen>(observation) &&
            engine_.state().replica.phase != ReplicaPhase::serving) {
            prober_.ask_anew();
            // An agent that wrote to the record runs. No cluster is founded before it has reported.
            peers_.ask_again();
        }
        if (auto* exited = std::get_if<EtcdExited>(&observation))
            health_.etcd_exited(engine_.state(), exited->exit);
        if (const auto* seen = std::get_if<RecordSeen>(&observation))
            if (seen->record && seen->record->operation) expect(*seen->record->operation);
        if (const auto* requested = std::get_if<OperationRequested>(&observation))
            expect(requested->operation);
        waiting_.push_back(std::move(observation));
        if (waiting_.size() > 1) return;  // already on its way
        loop_.post([this] { take(); });
    }

    // The core must doubt this replica's health before it learns of a rollout.
    void expect(const Operation& operation) {
        if (!std::holds_alternative<Rollout>(operation.what) || has_ended(operation) ||
            std::exchange(expected_rollout_, operation.id) == operation.id)
            return;
        health_.check_anew();
        report_health();
    }

    void report_health() {
        const std::vector<Problem> all = problems();
        const Problem* unready = first_unready(all);
        std::string problem = unready != nullptr ? unready->what : health_.doubt(engine_.state());
        if (std::exchange(health_problem_, problem) != problem)
            post(HealthChecked{std::move(problem)});
    }

    void clean_up_after_rollout() {
        const auto& record = engine_.state().facts.record;
        if (!record || !record->operation || !has_ended(*record->operation)) return;
        const OperationId id = record->operation->id;
        if (std::exchange(ended_operation_, id) == id) return;
        if (certificates_) certificates_->forget_ca_stage();
        tasks_.run([&discard = config_.generation.discard, id] {
            discard(id);
            return std::function<void()>([] {});
        });
    }

    // All waiting observations go into one batch with one sync.
    void take() {
        std::vector<Observation> batch;
        batch.swap(waiting_);
        if (engine_.take(batch) == Durable::no) {
            log_->line(log::Level::error, "the journal cannot be written: " + journal_->failure());
            std::fprintf(stderr,
                         "quorate: replica %u: the journal cannot be written: %s; free up space on "
                         "the volume, or repair it; the agent stops and will be started again\n",
                         config_.self.value, journal_->failure().c_str());
            exit_code_ = exit_journal;
            loop_.stop();
            return;
        }
        if (const auto note = journal_->keep(engine_.state()); !note.empty())
            log_->line(log::Level::warning, note);
        metrics_.state_is(engine_.state());
        clean_up_after_rollout();
        publish();
        peers_.send_first_report();
    }

    void log_record(const Record& record) {
        metrics_.decided(record.decision);
        const std::string number = "event=" + std::to_string(record.event.seq.value) + " ";
        if (const auto* ended = std::get_if<CommandEnded>(&record.event.observation)) {
            const bool well = std::holds_alternative<Done>(ended->outcome);
            log_->line(well ? log::Level::info : log::Level::warning,
                       number + explain(record.event.observation));
        }
        if (!record.decision.hits.empty()) {
            const bool only_looks =
                std::all_of(record.decision.hits.begin(), record.decision.hits.end(),
                            [](const RuleHit& hit) { return hit.machine == Machine::look; });
            if (!only_looks)
                log_->line(log::Level::info, number + "\"" + explain(record.decision) + "\"");
        }
        if (notices_)
            for (Notice& notice : notices_of(record.decision, config_.self))
                notices_->report(std::move(notice));
        if (auto step = step_in(record.decision); !step.empty()) last_step_ = std::move(step);
        if (service_) service_->decided(record);
    }

    void publish() {
        report_health();
        outbox_.former_data().others_serve(others_serve(engine_.state()));
        if (!expects_peers()) peer_reported_at_ = clock::since_boot();
        // The control plane stops first, for a restart as for a removal. While a stop waits for
        // the quorum, the control plane serves too.
        if (control_plane_ && engine_.state().facts.stop_requested) control_plane_->leave([] {});
        if (control_plane_) control_plane_->etcd_is(use_of_etcd());
        if (service_) service_->publish(engine_.state(), surroundings());
        if (conditions_)
            conditions_->are(conditions_of(
                engine_.state(), {latest(), last_step_, control_plane_report(), problems()}));
    }

    StatusExtras surroundings() const {
        return {.etcd_pid = outbox_.etcd_pid(),
                .latest = latest(),
                .authority = store_->holder(),
                .control_plane = control_plane_report(),
                .etcd_trusts = outbox_.etcd_trusts(),
                .certificate = certificate_warning(),
                .former_data = outbox_.former_data().found(),
                .backup = backup_report(),
                .problems = problems(),
                .checked = health_.passed_at()};
    }

    std::string certificate_warning() const {
        if (!certificates_) return {};
        const std::string warning = certificates_->warning();
        if (!warning.empty() || running_rollout(engine_.state().facts) != nullptr) return warning;
        return certificates_->unfinished_rotation(outbox_.etcd_trusts());
    }

    BackupReport backup_report() const { return backup_ ? backup_->report() : BackupReport(); }

    std::vector<Problem> problems() const {
        std::vector<Problem> all = health_.problems(engine_.state());
        if (!etcd_is_refused()) return all;
        // The certificate is why connections fail, and a restart would not help.
        std::erase_if(all, [](const Problem& one) { return one.unready == "NoNewConnections"; });
        all.insert(all.begin(), certificates_->problem());
        return all;
    }

    // The prober may use connections that are older than the certificate. New connections to this
    // replica's etcd fail when its certificate has expired or is missing; then it does not serve.
    std::map<std::uint32_t, MemberStatus> latest() const {
        auto all = prober_.latest();
        const auto own = all.find(config_.self.value);
        if (own != all.end() && etcd_is_refused()) own->second.serves = false;
        return all;
    }

    bool etcd_is_refused() const {
        return certificates_ && config_.tls && certificates_->etcd_is_refused();
    }

    void refused(const char* why) {
        metrics_.peer_refused(why);
        if (certificates_ && std::string_view(why) == peer::name_of(peer::Doubt::expired))
            certificates_->check_soon();
    }

    bool expects_peers() const {
        const std::optional<Desired>& desired = engine_.state().facts.desired;
        return config_.policy.peers_wait != Span{} && desired && desired->replicas > 1;
    }

    std::optional<ControlPlaneReport> control_plane_report() const {
        return control_plane_ ? std::optional(control_plane_->report()) : std::nullopt;
    }

    // Usable: etcd serves linearizable reads (S15), and the core is not about to stop it.
    EtcdUse use_of_etcd() const {
        const State& state = engine_.state();
        return is_ready(state, own_status()) && state.process.phase == ProcessPhase::serving
                   ? EtcdUse::usable
                   : EtcdUse::not_usable;
    }

    MemberStatus own_status() const {
        const auto all = latest();
        const auto own = all.find(config_.self.value);
        return own == all.end() ? MemberStatus{} : own->second;
    }

    // Only a surplus replica gives up its clients, whatever another agent asks.
    void drain(const std::string& member, std::function<void()> drained) {
        const MemberStatus own = own_status();
        if (!departing(engine_.state().facts) || member != hex(own.member_id)) return;
        log_->line(log::Level::info, "this member is about to be removed; closes its client port");
        outbox_.drain_etcd(std::move(drained));
    }

    void without_control_plane(const std::function<void()>& then) {
        if (control_plane_)
            control_plane_->stop(then);
        else
            then();
    }

    void wake(Instant at) {
        wake_timer_.set(std::max(Span{}, at - clock_.now()), [this] { post(TimerFired{}); });
    }

    void pass_signals_on() {
        if (!control_plane_) return;
        passed_on_.emplace(loop_, std::initializer_list<int>{SIGHUP, SIGUSR1, SIGUSR2});
        passed_on_->listen([this](int number) { control_plane_->signal(number); });
    }

    void tick() {
        tick_timer_.set(seconds(1), [this] {
            const Span jump = jumps_.jumped();
            if (jump > jump_worth_logging || jump < Span{-jump_worth_logging.us})
                log_->line(log::Level::warning, "the system clock jumped by " +
                                                    std::to_string(jump.us / 1'000'000) +
                                                    " s; the agent's timeouts are not affected, "
                                                    "but certificate validity may be");
            if (backup_) backup_->refresh();
            health_.tick(engine_.state(), outbox_.etcd_pid());
            publish();  // indexes change without events; this shows them to people
            stop_.tick(engine_.state(), outbox_.etcd_pid() != 0);
            announce();
            tick();
        });
    }

    void announce() {
        auto findings = findings_of(diagnosis_of(engine_.state(), latest()));
        for (const Problem& problem : problems())
            findings.push_back(finding_of(problem, config_.self));
        if (const auto problem = backup_report().problem) findings.push_back(*problem);
        const Prompt prompt = prompt_of(settings_, config_.paths.volume.parent_path());
        for (Notice& notice : announcer_.news(findings, prompt, clock_.now())) {
            log_->line(log::Level::warning, notice.text);
            if (notices_) notices_->report(std::move(notice));
        }
    }

    void leave(std::string reason) {
        if (std::exchange(leaves_, true)) return;
        log_->line(log::Level::info, "exit: " + reason);
        const auto end = [this] { loop_.post([this] { loop_.stop(); }); };
        if (control_plane_)
            control_plane_->leave(end);
        else
            end();
    }

    // The agent can run without its HTTP pages. Without its API, `wait` and `status` cannot find
    // it.
    Result<void> serve_people() {
        auto pages =
            http::Server::start(loop_, config_.network.pages,
                                {[this](const http::Call& call) { return page(call.path); }});
        if (pages) {
            pages_ = std::move(*pages);
        } else {
            log_->line(log::Level::warning, "cannot serve probes and metrics: " +
                                                pages.error().where + ": " + pages.error().what);
        }
        auto service = Service::start(config_, [this](const Observation& request) {
            loop_.post([this, request] { post(request); });
        });
        if (!service) return tl::unexpected(service.error());
        service_ = std::move(*service);
        return {};
    }

    http::Page page(std::string_view path) {
        MemberStatus own = own_status();
        if (first_unready(problems()) != nullptr) own.serves = false;
        if (path == "/metrics") {
            metrics_.ready_is(is_ready(engine_.state(), own));
            metrics_.peers_silent(clock::since_boot() - peer_reported_at_);
            const BackupReport backup = backup_report();
            metrics_.backup_is({.enabled = !backup.store.empty(),
                                .has_problem = backup.problem.has_value(),
                                .next_snapshot = backup.progress.next_snapshot});
            return {200, metrics_.text() + backup_metrics(backup), "text/plain; version=0.0.4"};
        }
        if (path == "/status")
            return {200, status_json(engine_.state(), surroundings()), "application/json"};
        const Beside beside = !control_plane_             ? Beside::nothing
                              : control_plane_->running() ? Beside::running
                                                          : Beside::down;
        return probe_page(path, engine_.state(), own, beside);
    }

    // An agent that cannot report to others still serves. Then the record alone decides.
    void start_peer_exchange() {
        if (config_.policy.peers_wait == Span{}) return;
        if (auto exchanging = peers_.start(engine_.state().facts); !exchanging)
            log_->line(log::Level::warning,
                       "cannot exchange reports with other agents: " + exchanging.error().where +
                           ": " + exchanging.error().what);
    }

    Peers::Own own() {
        const State& state = engine_.state();
        Peers::Own own;
        if (state.facts.record && is_founded(*state.facts.record))
            own.lineage = state.facts.record->lineage;
        const auto status = prober_.latest().find(config_.self.value);
        if (status != prober_.latest().end()) own.self = own_report(state.facts, status->second);
        own.content = own_finding(state, clock_.now());
        own.record = founded_record(state.facts);
        // The state is that of the former life until AgentStarted is in the journal, and the volume
        // may have been replaced since.
        if (state.facts.started_at != former_start_) own.reach = own_reach(state.facts);
        own.replicas = state.probed;
        return own;
    }

    std::optional<Lineage> founded(const Lineage& last_reported) const {
        const Facts& facts = engine_.state().facts;
        if (!can_report(facts, last_reported)) return std::nullopt;
        return founded_cluster(facts, last_reported);
    }

    const AgentConfig config_;
    const std::shared_ptr<RecordStore> store_;
    const std::shared_ptr<Notices> notices_;
    const std::shared_ptr<Conditions> conditions_;
    Settings settings_;
    std::unique_ptr<log::Log> log_;
    std::unique_ptr<Journaling> journal_;
    clock::EventClock clock_;
    clock::JumpWatch jumps_;
    Loop loop_;
    Members members_;
    Tasks probe_tasks_;
    Tasks tasks_;
    Names names_;
    Prober prober_;
    Health health_{loop_, config_, members_, prober_};
    Instant former_start_;
    Peers peers_;
    Outbox outbox_;
    Engine engine_;
    StoreFeed feed_;
    Timer wake_timer_;
    Timer tick_timer_;
    StopRequest stop_;
    std::optional<Signals> passed_on_;  // to the control plane
    metrics::Metrics metrics_{config_.self};
    std::optional<Certificates> certificates_;
    std::optional<SideProgram> control_plane_;
    std::optional<Backup> backup_;
    std::unique_ptr<http::Server> pages_;
    std::unique_ptr<Service> service_;
    std::vector<Observation> waiting_;
    Announcer announcer_;
    std::string health_problem_;  // as last posted
    OperationId expected_rollout_;
    OperationId ended_operation_;
    std::string last_step_;  // step_in()
    // Since boot: when another agent last reported, or when no report was expected.
    Instant peer_reported_at_ = clock::since_boot();
    bool leaves_ = false;
    int exit_code_ = exit_ok;
};

}  // namespace

int run_agent(AgentConfig config, SharedStore shared, const Preparation& prepare) {
    // The agent has thirty threads that mostly wait. With one malloc arena each, they would hold
    // memory that none of them uses.
    ::mallopt(M_ARENA_MAX, 2);
    process::raise_limit_of_open_files();
    const Paths paths = config.paths;
    for (const std::filesystem::path& file : {paths.etcd_log, paths.lock}) {
        std::error_code error;
        std::filesystem::create_directories(file.parent_path(), error);
        if (error)
            return fail({FailureKind::refused, error.message(), file.parent_path()}, exit_failed);
    }
    for (const std::filesystem::path& of_earlier_releases :
         {paths.journal, paths.etcd_log.parent_path()})
        keep_private(of_earlier_releases);
    auto lock = machine::FileLock::attempt(paths.lock);
    if (!lock) return fail(lock.error(), exit_failed);
    auto log = paths.agent_log.empty() ? log::Log::to_stderr() : log::Log::open(paths.agent_log);
    if (!log) return fail(log.error(), exit_failed);
    auto opening = std::async(
        std::launch::async,
        [journal = paths.journal, max = Bytes{config.journal_bytes_max},
         owner = config.network.members.at(config.self.value).name, release = config.release] {
            return Journaling::open(journal, owner, release, max, clock::wall());
        });
    if (const int code = prepare ? prepare(config) : exit_ok; code != exit_ok) return code;
    auto opened = opening.get();
    if (!opened) return fail(opened.error(), exit_journal);
    if (!opened->note.empty()) (*log)->line(log::Level::warning, opened->note);
    Agent agent(config, std::move(shared), std::move(*log), std::move(opened->journal),
                std::move(opened->state));
    return agent.run();
}

}  // namespace quorate::agent
