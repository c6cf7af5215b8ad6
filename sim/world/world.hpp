// One simulated world: replicas with their volumes, networks, etcd processes and agents, the host
// that starts and stops them like a StatefulSet, and clients that write. The world knows everything
// about itself; agents know only what their adapters deliver.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/step.hpp"
#include "sim/coverage/coverage.hpp"
#include "sim/faults/episodes.hpp"
#include "sim/kernel/kernel.hpp"
#include "sim/oracles/oracles.hpp"
#include "sim/world/agent.hpp"
#include "sim/world/api.hpp"
#include "sim/world/attendant.hpp"
#include "sim/world/backups.hpp"
#include "sim/world/bucket.hpp"
#include "sim/world/cluster.hpp"
#include "sim/world/disk.hpp"
#include "sim/world/generations.hpp"
#include "sim/world/host.hpp"
#include "sim/world/names.hpp"
#include "sim/world/network.hpp"
#include "sim/world/onlooker.hpp"
#include "sim/world/owner.hpp"
#include "sim/world/parts.hpp"
#include "sim/world/servers.hpp"
#include "sim/world/store.hpp"

namespace quorate::sim {

enum class Retention : std::uint8_t { retain, on_scale_delete };

// On servers no host keeps the record, and a person starts and stops the machines.
enum class PlaceKind : std::uint8_t { pods, servers };

struct Config {
    std::uint64_t seed = 1;
    PlaceKind place = PlaceKind::pods;
    Desired desired{3, PodManagement::parallel};
    Version version{3, 5, 23};
    Policy policy;
    Retention volumes = Retention::retain;
    std::uint64_t snapshot_count = 10'000;  // as agents set it [etcd_arguments.cpp]
    Span pod_grace = seconds(60);
    std::uint64_t quota_mib = 100;   // of each member's database, from its next start on
    std::optional<Span> idle_after;  // since the beginning; from then on no client writes
    // The revisions that a write stands for when S8 is checked. The clocks of a life begin in 1970,
    // where a rebuild jumps by a million: that covers 40 minutes of such writes.
    std::int64_t revisions_per_write = 200;
    bool backs_up = false;          // the agents know a store for backups
    bool begins_with_data = false;  // the cluster begins with a restore
    bool adopts = false;            // etcd runs without Quorate at first
    bool owner_removes = false;     // in pods: its manager removes a member when the pod ends
    bool addresses_change =
        false;  // with each start, which etcd may take badly (Cluster::connected)
    bool misses_publications = false;  // Process::missed_publication, for half of the learners
    bool is_attended = false;  // a person approves repairs without being asked (Attendant::tick)
    Span stop_wait = {};       // StopRequested::waits_at_most
    OwnerHabit owner_habit = OwnerHabit::waits;
    std::uint32_t sites = 0;    // replicas take turns in so many sites, named a, b and c; 0: none
    std::string leader_site;    // Settings::leader_site
    bool has_tiebreak = false;  // only on servers
    Onlooker* onlooker = nullptr;  // must outlive the world
    std::vector<Released>* released_into = nullptr;
    // For tests of the oracles: another core, and an engine that does not store its journal.
    Step (*step)(State, const Event&) = &quorate::step;
    bool forgets_to_commit = false;
    bool leaps = true;

    std::string site_of(std::uint32_t replica) const {
        return sites == 0 ? "" : std::string(1, static_cast<char>('a' + replica % sites));
    }
    bool share_a_site(std::uint32_t one, std::uint32_t other) const {
        return one == other || (sites != 0 && one % sites == other % sites);
    }

    // A read that etcd's authentication denies has passed a quorum, so the member counts as serving
    // [etcd::Client::status]. Without TLS, etcd 3.6 denies the agent even its status, and then no
    // member seems to serve. Half of the lives have each.
    bool auth_hides_service() const { return seed % 2 == 0; }

    // A transaction has deleted a key and put it again (docs/etcd-facts.md#recreated-keys). In one
    // life of eight, every other revision has one. A scenario can give one to all up to a revision.
    Revision recreates_keys_up_to = {};
    bool recreates_keys(Revision at) const {
        return at > Revision{1} &&
               (at <= recreates_keys_up_to || (seed % 8 == 0 && at.value % 2 == 0));
    }
};

// A policy with short times: what takes minutes in production takes seconds.
Policy quick_policy();
inline constexpr std::uint64_t quick_snapshot_count = 200;

class World final : private EtcdWatcher {
  public:
    static constexpr std::uint8_t size = Network::size;

    explicit World(Config config);
    // Copies the world as it is now. Afterwards both go on independently; they share only the
    // onlooker.
    explicit World(const World& origin);
    World& operator=(const World&) = default;

    // Runs everything that happens up to and including that instant.
    void run_until(Instant until);
    void run_for(Span span) { run_until(kernel.now + span); }

    // Begins a fault now, written as in a scenario: "hold 2 for 20s". False: it does not apply.
    bool suffer(const std::string& fault);
    // Ends every fault that can end. Lost data stays lost.
    void end_faults() { faults.end_all(); }

    // Single effects of faults and operators. sim/faults combines them.
    bool scale(std::uint32_t replicas);  // false: on servers, no agent could be asked
    void set_policy(PodManagement policy);
    void kill_etcd(std::uint8_t o) { cluster.end(o, ExitClass::killed); }
    void kill_agent(std::uint8_t o) { agents[o]->die(); }
    void crash_agent(std::uint8_t o);  // its etcd runs on, unless the pod is ending
    // Replaces the agent by a newer release, which knows the observations that this one does not.
    void replace_agent(std::uint8_t o) {
        agents[o]->forget_unknown();
        if (agents[o]->halted()) agents[o]->die();
    }
    // Breaks every connection of this replica; false: it has none.
    bool reset(std::uint8_t o);
    void delete_pod(std::uint8_t o, StopUrgency urgency = StopUrgency::now);
    void stop_agent(std::uint8_t o,
                    StopUrgency urgency =
                        StopUrgency::now);  // SIGTERM to its container, SIGKILL after the grace
    void wipe(std::uint8_t o);
    void save(std::uint8_t o) { saved_[o] = volumes[o]; }
    bool roll_back(std::uint8_t o);
    void losing(std::uint8_t o);  // a fault is about to change or destroy the data of this volume
    void claimed(std::uint8_t o) { as_it_was_[o].reset(); }  // its agent goes on with what is there
    // Puts each volume that lost data back as it was, as a person does; false: there is none.
    bool bring_volumes_back();
    // What a person asks of the agents. Each returns false if no agent runs that could be asked.
    // The snapshot has the committed writes of this replica, but for the last ones.
    bool restore(std::uint8_t from, std::uint32_t missing);
    bool roll(Generation generation, std::optional<Ordinal> only, std::uint8_t asked,
              bool is_lock_out = false);
    bool convert(Version to);  // prepares a downgrade to this minor release
    bool abort_operation(std::uint8_t asked);
    void swap(std::uint8_t a, std::uint8_t b);
    void clone(std::uint8_t from, std::uint8_t to);
    // Installs another etcd for this replica and replaces its pod, as a rollout does.
    void upgrade(std::uint8_t o, Version version);
    void hold(std::uint8_t o, bool held);
    void trouble_host(const HostTrouble& trouble);
    void trouble_names(const Names::Trouble& trouble);
    // Each returns false if there is nothing to do it to.
    bool delete_claim(std::uint8_t o);  // the claim goes together with its pod
    bool strip_claim(std::uint8_t o);   // it goes at once, together with its pod
    void finish_deletions();            // ends all claims that are `terminating`
    bool lose_node(std::uint8_t o);     // for good: a new pod is started elsewhere
    bool force_delete(std::uint8_t o);
    bool set_retention(Retention now);
    void roll_out();  // changes the StatefulSet's template
    void cut_store(std::uint8_t o, bool cut);
    bool change_content(std::uint8_t o);
    bool damage(std::uint8_t o, Damage kind);  // its files, while no etcd runs there
    bool misdirect(std::uint8_t o);            // a write ends up in the middle of its log
    bool lose_rename(std::uint8_t o);          // of its newest identity file, when the power fails
    bool erase(std::uint64_t mib);             // deletes keys that are no longer needed
    void lose_journal(std::uint8_t o, std::size_t records);  // the last ones
    void swap_journals(std::uint8_t a, std::uint8_t b);
    std::optional<Ordinal> best_survivor() const;
    bool approve_rebuild();  // with the token of the plan; false: there is none
    bool take_record_back(std::uint32_t writes);  // to the one from so many writes ago
    bool lose_record();
    bool disarm_nospace();  // as a person does, with or without free space
    void trouble_api(const Api::Trouble& trouble);
    void lose_answers(std::uint32_t percent) { lost_answers_percent = percent; }

    // The truth, which no agent can see as a whole.
    bool repair_under_way() const;  // by an agent that runs and holds authority
    bool steady() const;
    bool content_differs(std::uint8_t a, std::uint8_t b) const;
    std::string why_not_steady() const;
    std::optional<std::string> parked() const;  // the reason, from the first agent that is parked
    // The first reason of this agent that contains the text `holding`.
    std::optional<std::string> parked(std::uint8_t o, const std::string& holding = "") const;
    bool runs(std::uint8_t o) const { return agents[o]->alive(); }
    std::size_t bytes_held() const;  // on the heap, about; for checkpoints

    // For the parts of the world.
    bool desires(std::uint8_t o) const { return store.desired.includes(Ordinal{o}); }
    bool has_host() const { return config.place == PlaceKind::pods; }
    bool reaches_store(std::uint8_t o) const {
        return has_host() ? network.reaches_store(o) : servers.reaches_quorum(o);
    }
    std::optional<std::uint8_t> agent_to_ask(std::uint8_t preferred) const;
    void agent_ended(std::uint8_t o);
    void store_changed();  // the store has changed
    // The API answers this agent, even if only with "too many requests".
    bool api_admits(std::uint8_t o) const {
        return !has_host() || (network.reaches_store(o) && !api.trouble.forbidden[o]);
    }
    bool no_set() const { return host.no_set; }  // the number of desired replicas is unknown
    void set_journal_aside(std::uint8_t o);
    std::uint64_t await_request(std::uint8_t via, std::uint8_t agent, const Command& command,
                                std::uint64_t number, bool answer_lost);
    void forget_request(std::uint64_t uid) { requests_.erase(uid); }
    bool watched() const { return config.onlooker != nullptr; }
    void say(const std::string& line) const {  // to the onlooker
        if (watched()) config.onlooker->said(*this, line);
    }

    Config config;
    Kernel kernel;
    Network network;
    std::array<Volume, Network::size> volumes;
    Store store;
    Api api;
    Servers servers;
    Owner owner;
    Attendant attendant;
    Cluster cluster;
    Oracles oracles;
    Episodes faults;
    Coverage coverage;
    std::array<Placed<Agent>, Network::size> agents;
    std::array<Pod, Network::size> pods;
    std::array<Claim, Network::size> claims;
    HostTrouble host;
    Generations generations;
    Span election_timeout = seconds(1);  // that the place keeps
    Names names;
    Backups backups;
    Bucket bucket;
    std::uint32_t lost_answers_percent = 0;
    std::uint32_t conflicts_percent = 0;
    std::array<Span, Network::size> watch_lag{};
    std::uint64_t destructive_commands = 0;  // those that agents released
    Instant changed_at;                      // when a fault last changed values on a disk
    Instant by_hand_at;                      // when a person last changed the membership
    bool by_hand = false;                    // a person is changing the membership now

  private:
    struct Request {
        std::uint8_t via = 0;
        std::uint8_t agent = 0;
        std::uint64_t life = 0;
        std::uint64_t write = 0;   // the number of a client's write; else 0
        std::uint64_t number = 0;  // of an agent's command, as faults count commands
        bool answer_lost = false;
        Command command;
    };

    void happen(const Happening& what);
    void show(std::uint8_t instance, std::uint64_t version);

    // supervisor.cpp
    void reconcile();
    void start_pod(std::uint8_t o, Span after);
    void terminate_pod(std::uint8_t o, StopUrgency urgency);
    void pod_is_gone(std::uint8_t o);
    void pod_starts(std::uint8_t o);
    void restart_container(std::uint8_t o);
    bool ready(std::uint8_t o);
    bool has_yet_to_leave(std::uint8_t o) const;
    bool all_others_ready(std::uint8_t o);
    void disrupt();

    // operations.cpp
    OperationId next_operation_id();
    std::string unfinished_operation() const;

    // names.cpp
    void address_changed(std::uint8_t o);
    void look_up(std::uint8_t from, std::uint8_t to, Span stale);
    void name_found(const Happening& what);

    // claims.cpp
    bool may_be_made(std::uint8_t o);
    void bind(std::uint8_t o);
    void finish_claim(std::uint8_t o);
    void lose_volume(std::uint8_t o);

    // client.cpp
    void put();

    // EtcdWatcher
    void starting(std::uint8_t ordinal, const EtcdData& data) override;
    void founding(std::uint8_t ordinal, const EtcdData& data) override;
    void exited(std::uint8_t ordinal, ExitClass why) override;
    void applied(std::uint8_t ordinal, const LogEntry& entry, bool accepted) override;
    void established(std::uint8_t ordinal) override;
    void removal_asked(std::uint8_t leader, MemberId target) override;
    void promotion_asked(std::uint8_t leader, MemberId target) override;
    void suffered(Fault fault) override { faults.felt(fault); }
    void answer_request(const Request& request, const LogEntry& entry, bool accepted);

    std::array<std::optional<Volume>, Network::size> saved_;
    struct AsItWas {
        Volume volume;
        bool had_lost_before = false;
    };
    // Before the volume lost data; absent once its agent goes on with what is left.
    std::array<std::optional<AsItWas>, Network::size> as_it_was_;
    Retention retention_;
    std::uint64_t operations_ = 0;  // how many were asked for
    std::map<std::uint64_t, Request> requests_;
    std::uint64_t next_uid_ = 0;
    std::uint64_t next_write_ = 0;
};

}  // namespace quorate::sim
