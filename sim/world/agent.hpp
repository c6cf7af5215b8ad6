// One simulated agent: the product's engine, an inbox in order, and the adapters, which this class
// stands in for. Commands take time, and their answers can be lost. The agent can die at any point
// of the engine: in its commit, before the first command or after the last.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/consensus/participant.hpp"
#include "core/engine/engine.hpp"
#include "sim/kernel/kernel.hpp"
#include "sim/ports/journal.hpp"
#include "sim/world/disk.hpp"
#include "sim/world/generations.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

// before_commit: the power fails during the commit, and nothing of it is stored.
enum class CrashPoint : std::uint8_t { none, before_commit, after_commit, after_release };

// The agent dies at its next decision with a command of this name; empty: at its next decision.
struct CrashPlan {
    CrashPoint point = CrashPoint::none;
    std::string command;
};

// The message that is lost: the request, which then has no effect, or the answer to a command that
// was carried out.
enum class LostOn : std::uint8_t { way_there, way_back };

// when_spared: the pod is replaced, so its etcd may serve until the quorum can spare it.
enum class StopUrgency : std::uint8_t { now, when_spared };

// The engine of one agent, through all its lives. An assignment copies the state of the other
// engine, but keeps the ports of its own agent.
class OwnEngine {
  public:
    OwnEngine(Engine::Ports ports, Core core) : ports_(ports), core_(core) { open(State{}); }
    OwnEngine& operator=(const OwnEngine& other) {
        open(other->state());
        return *this;
    }
    void open(State state) { engine_.emplace(ports_, std::move(state), core_); }
    Engine* operator->() { return &*engine_; }
    const Engine* operator->() const { return &*engine_; }

  private:
    Engine::Ports ports_;
    Core core_;
    std::optional<Engine> engine_;
};

class Agent final : private PartOfWorld,
                    private JournalPort,
                    private OutboxPort,
                    private ClockPort {
  public:
    Agent(World& world, std::uint8_t self);

    bool alive() const { return alive_; }
    bool frozen() const { return frozen_; }
    bool runs_backup() const { return alive_ && runs_backup_; }
    bool crash_planned() const { return crash_.point != CrashPoint::none; }
    const State& state() const { return engine_->state(); }
    std::uint64_t life() const { return life_; }
    void plan_crash(CrashPlan plan) { crash_ = std::move(plan); }
    void freeze(bool frozen);
    // Sets its clock ahead by so much more. The clock never goes back.
    void jump(Span ahead) { ahead_ = ahead_ + ahead; }
    // How far its wall clock is ahead of the world's. Read once in a life [adapters/clock
    // EventClock].
    void set_wall(Span ahead) { wall_ = ahead; }
    void install_build(FeatureLevel level) { installed_build_ = level; }  // for its next life
    // How far its clock moves while the world's moves by a million. A clock that stands still moves
    // a little, or nothing would ever be due.
    static constexpr std::int64_t usual_pace = 1'000'000;
    static constexpr std::int64_t standing_pace = 10'000;
    void set_pace(std::int64_t pace);
    std::int64_t pace() const { return pace_; }
    bool clock_stood_after(Instant since) const {
        return pace_ == standing_pace || stood_until_ > since;
    }
    Instant now() override;
    Span until_overdue(const Command& command);  // until its outcome is `unknown`

    void start();
    void die();         // ends at once, with its etcd and its server
    void leave_etcd();  // ends at once; its etcd runs on, and the next life finds it
    void keep_from_starting(bool kept) { kept_from_starting_ = kept; }
    // Posts every observation twice that a watch, a probe or a peer can repeat.
    void post_twice(bool twice) { twice_ = twice; }
    bool posts_twice() const { return twice_; }
    Instant reported_falsely_at() const { return reported_falsely_at_; }
    // `how`: the number of the fault, which selects what is false; nullopt: its reports are true.
    void report_falsely(std::optional<std::uint32_t> how) { false_reports_ = how; }
    bool ages() const { return !frozen_ && pace_ != standing_pace; }  // its clock moves
    void post(Observation observation);
    // Posts an observation of a newer release, as from its journal or an adapter.
    void post_unknown();
    void forget_unknown();  // unless the core has got it already
    // For the rest of this life it makes no decisions beyond its own replica.
    bool halted() const { return alive_ && !state().facts.halted_because.empty(); }
    // Requests of this agent that are under way to the etcd of replica `via` get no answer.
    void break_off(std::uint8_t via);
    // False: no command with this number is on its way to another place.
    bool lose(std::uint64_t number, LostOn way);
    void ask_to_stop(StopUrgency urgency);
    void report_health(const HealthChecked& health);  // when it has changed
    void store_changed();                             // its watch reports the change a little later
    // Ends its watch, so that it lists anew; false: it has none.
    bool drop_watch();
    // Connects it to this API server at once; false: it has no watch, or is connected there
    // already.
    bool fail_over(std::uint8_t instance);
    void request_ended(CommandId id, std::variant<Done, Refused, Unknown> outcome,
                       CommandResult result);
    // Without a host: the other agents have answered a request to the store.
    void store_answered(consensus::RequestEnded ended);
    bool can_sync() { return takes_records() && !medium_fails(); }
    void happen(const Happening& what);

    // The memory that this agent has of another replica's volume; and since when the agent has run
    // without a stop, which is only valid while it is not stopped.
    const Remembered& memory_of(std::uint8_t o) const { return memory_[o]; }
    Instant runs_since() const { return runs_since_; }

    // Readiness as its status reports it. Both are false while the agent is stopped.
    bool says_ready() const;
    bool passes_readiness_probe() const;

    // The number of decisions, for the report of the run.
    std::uint64_t decisions() const { return decisions_; }

  private:
    struct PostedStatus {
        std::optional<MemberStatus> status;
        Instant at;
    };
    struct Waiting {
        Command command;
        std::uint64_t number = 0;  // as faults count commands
        bool request_lost = false;
        bool answer_lost = false;
        bool begun = false;  // carried out; only the answer is still to come
        bool free = true;
        CommandResult result = Nothing{};  // of a command that has begun
    };
    // A report from another agent that is on its way to this one.
    struct ReportInTransit {
        PeerReport report;
        std::uint8_t from = 0;
        bool answered = false;  // it is an answer, and gets none
        bool free = true;
    };
    struct Peer {
        Remembered reported;                           // what this agent last reported to it
        std::optional<ContentFound> reported_content;  // for content, without what grows
        std::optional<Reach> reported_reach;
        std::optional<PeerReport> posted;
        PeerReport posted_identities;  // without what grows by itself
        Instant reported_at;
        Instant posted_at;
        bool asked = false;
        std::pair<std::uint64_t, std::uint64_t> newest;  // boot and sequence of its reports
    };
    struct Execute;

    // The engine's ports.
    Durable commit(std::span<const Record> records) override;
    void release(std::span<const Command> commands) override;

    void note_coverage(const Record& record);
    void open(State state);  // the engine of a new life
    void run();
    bool crashes_at(CrashPoint point, std::span<const Command> commands);
    void schedule_run(Span before);
    void start_command(const Command& command);
    void execute(std::uint32_t slot);
    void answer(const Waiting& waiting, std::variant<Done, Refused, Unknown> outcome,
                CommandResult result = Nothing{});
    void answer_after(const Waiting& waiting, Span takes);
    void await_in_vain(std::uint32_t slot);
    Span way_to_bucket();
    bool ask_other_agents(std::uint32_t slot);
    void lease_granted(const Waiting& waiting, Fence fence);
    bool medium_fails();
    bool may_open() const;
    bool takes_records() const;
    bool needs_password() const;
    void keep_time();
    StorageStatus storage() const;
    void probe();
    void look_at_former_data();
    // agent_api.cpp: the adapter of the host's API.
    using Watches = std::uint32_t;  // a set of the next two
    static constexpr Watches of_record = 1, of_set = 2, both_watches = of_record | of_set;
    void look_at_api(Watches watches);
    void look_later(Watches watches, Span delay);
    void relist(Watches watches);
    void relist_later(Watches watches);
    void post_version_again(std::uint64_t version);
    bool post_desired(const std::optional<Desired>& desired);
    bool post_record(const std::optional<ClusterRecord>& record);
    bool read_store();
    std::optional<Refused> api_refuses() const;
    std::optional<Refused> desired_moved_on();
    void renew_lease(std::uint64_t fence);
    void leave(const std::string& why);
    Settings settings() const;
    // operations.cpp; nullopt: the command has succeeded.
    bool load_generation();
    void post_health();
    void scrub();
    void time_syncs();
    void prepare_generation(const PrepareGeneration& body);
    std::optional<Refused> prepare_data(const PrepareData& body);
    std::optional<Refused> install_data(const InstallData& body);
    void keep_generation(const KeepGeneration& body);
    // agent_peers.cpp: the counterpart of adapters/agent/peers.cpp.
    void begin_peers();
    void tick_peers();
    void exchange();
    void send_report(std::uint8_t peer, bool answered);
    ReportInTransit& put_in_transit();
    void deliver_report(std::uint32_t slot);
    void receive_report(std::uint8_t from, const PeerReport& report);
    void write_report(PeerReport& report);
    std::optional<Reach> reach_so_far() const;

    ContentCompared compare(const std::vector<Ordinal>& replicas) const;
    Span begin_hashing(const ContentCompared& compared);

    const MemberStatus& own_status() const;
    bool fenced(Fence fence) const;

    std::uint8_t self_;
    bool alive_ = false;
    bool frozen_ = false;
    bool twice_ = false;
    std::optional<std::uint32_t> false_reports_;
    Instant reported_falsely_at_;
    Span ahead_;
    Span wall_;
    std::int64_t pace_ = usual_pace;
    Instant stood_until_;  // by the world's clock
    Instant paced_since_;  // by the world's clock, when its clock was `ahead_` of it
    std::uint64_t life_ = 0;
    Version etcd_;  // the release that this life found installed
    FeatureLevel installed_build_ = feature_level_of_build;
    OperationId generation_;  // that this life has started with
    GenerationFlaw flaw_ = GenerationFlaw::none;
    HealthChecked health_;
    bool has_found_damage_ = false;
    Instant scrubs_at_;
    bool kept_from_starting_ = false;
    VolumeJournal journal_;
    OwnEngine engine_;
    std::deque<Observation> inbox_;
    bool run_scheduled_ = false;
    CommandId committed_;
    CrashPlan crash_;
    std::vector<Waiting> waiting_;
    std::uint64_t wake_guard_ = 0;

    std::vector<Ordinal> probed_;
    bool runs_backup_ = false;
    std::array<PostedStatus, 16> posted_{};
    std::optional<MemberList> posted_list_;
    std::optional<Desired> posted_desired_;
    std::optional<SyncsTimed> posted_syncs_;
    Instant all_fast_at_;  // when no disk was slow
    std::optional<DeleteFormerData> posted_deletion_;
    bool posted_record_ = false;
    RecordRevision posted_revision_;
    Watches watching_ = 0;
    std::uint64_t posted_version_ = 0;  // of the store, as the API numbers it
    Fence lease_;
    Instant former_start_;  // of the state until AgentStarted is in the journal
    Instant runs_since_;

    std::uint64_t boot_ = 0;
    std::uint64_t sequence_ = 0;
    Lineage lineage_;
    Remembered own_;
    std::optional<ContentFound> found_identities_;  // its last, without what grows
    std::array<Remembered, 16> memory_{};
    std::array<Peer, 16> peers_{};
    std::vector<ReportInTransit> in_transit_;
    PeerReport last_report_;  // the last report, without what grows by itself
    std::uint64_t decisions_ = 0;
};

}  // namespace quorate::sim
