// The owner of an etcd that runs before Quorate does: a manager that starts each member without an
// agent, and a person who runs `quorate adopt` on the machines. The command's steps are those of
// the product (core/rules/server_adoption.hpp). It acts on what it saw one tick ago, as a real one
// does. In pods the person upgrades the chart instead (owner_pods.cpp).
#pragma once

#include <array>
#include <optional>
#include <string>

#include "core/consensus/change.hpp"
#include "core/rules/pod_adoption.hpp"
#include "core/rules/server_adoption.hpp"
#include "sim/world/network.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

// What the person does without a line of a scenario.
enum class OwnerHabit : std::uint8_t {
    waits,
    tries,     // adopts, gives back and kills commands at random, on several machines at once
    finishes,  // adopts every member that is left
};

class Owner : private PartOfWorld {
  public:
    explicit Owner(World& world) : PartOfWorld(world) {}

    void begin();  // the manager runs every desired replica
    void tick();
    // A machine has started its unit, or a pod its container. True: no agent starts, or not yet.
    bool starts_unit(std::uint8_t o, bool pod_is_new);

    bool upgrade_chart();                 // false: the plan refuses, or it is done already
    bool runs_pod(std::uint8_t o) const;  // the pod exists, and has the owner's template
    bool pod_is_outdated(std::uint8_t o) const;
    bool has_pods() const;  // or will have: not all were adopted at once yet
    void pod_ends(std::uint8_t o);

    // False: the command refuses, or one runs there already.
    bool run_command(std::uint8_t o, Manager goal);
    void kill_command(std::uint8_t o) { units_[o].command.reset(); }
    OwnerHabit habit = OwnerHabit::waits;

    bool is_adopted(std::uint8_t o) const;
    bool has_members() const;  // that are not adopted
    // What only the owner can repair, before the adoption can go on; empty: nothing.
    std::string obstacle() const;

  private:
    struct Command {
        ServerAdoptionFacts facts;
        ServerAdoptionStep next = ServerAdoptionStep::wait;
        Instant since;
    };
    struct Unit {
        Manager configured = Manager::quorate;
        Manager started = Manager::quorate;
        bool is_stopped = false;  // until its owner has repaired the member
        bool is_new = false;      // its etcd has yet to found the cluster
        // A command has restarted it, and its member has not served since: the etcd that ran then.
        std::optional<std::uint64_t> restarted;
        consensus::ServerId id;
        std::optional<Command> command;
        // Only in pods.
        bool takes_over = false;
        bool is_refused = false;
        std::optional<WriteRecord> write;
    };

    void tick_pods();
    PodAdoptionFacts adoption_facts(std::uint8_t o) const;
    void adopt_member(std::uint8_t o);
    void keep_etcd_running(std::uint8_t o);
    void act_by_habit(std::uint8_t o);
    bool another_stays_adopted(std::uint8_t o) const;
    bool all_serve_but(std::uint8_t o) const;
    bool plan_refuses(std::uint8_t o) const;
    std::optional<VolumeClaim> claim_of(std::uint8_t o) const;
    bool has_data(std::uint8_t o) const;
    void observe(std::uint8_t o, Command& command) const;
    void carry_out(std::uint8_t o, Command& command);
    void ask(std::uint8_t o, VolumeClaim claim);
    void restart(std::uint8_t o);
    void give_back(std::uint8_t o);

    std::array<Unit, Network::size> units_;
    bool has_record_ = false;
    std::string token_;  // in the chart's values
    bool has_finished_ = false;
};

}  // namespace quorate::sim
