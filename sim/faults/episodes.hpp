// The faults of one life while it runs. Each begins, lasts, and ends after its time or when
// `end_all` ends everything. Then an audit lists what has not ended as it should.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/model/command.hpp"
#include "sim/faults/catalogue.hpp"
#include "sim/kernel/kernel.hpp"
#include "sim/world/network.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

// A command that an agent released, numbered as `at command` counts them.
struct Released {
    std::uint64_t number = 0;
    std::uint8_t agent = 0;
    bool opens = false;  // the first of its decision: the others share its commit
    Command command;
    std::optional<std::uint8_t> leader;  // the replica that could commit then ...
    std::size_t members = 0;             // ... of how many
    Instant at;
};

class Episodes : private PartOfWorld {
  public:
    explicit Episodes(World& world) : PartOfWorld(world) {}

    // Begins a fault now. False: it does not apply to the world as it is, and nothing happened.
    bool begin(const Episode& episode);
    // Begins a fault later, when its command reaches its edge.
    void plan(const Episode& episode) { planned_.push_back(episode); }
    // The planned faults whose command has not come yet, in the order of planning. `plan_only`
    // replaces them.
    const std::vector<Episode>& planned() const { return planned_; }
    void plan_only(std::vector<Episode> episodes) { planned_ = std::move(episodes); }

    // Ends active faults: all, those of one family, or one fault of one replica. Lost data stays
    // lost.
    void end_all();
    void end(Family family);
    void end(Fault fault, std::uint8_t one);

    bool goes_on(Fault fault, std::uint8_t one) const { return is_active(fault, one); }
    bool ever_took(Fault fault) const { return counts_[static_cast<std::size_t>(fault)].took > 0; }

    // All faults that are still active, and all their effects that the world still has; empty after
    // `end_all`.
    std::vector<std::string> audit() const;

    std::string active_verbs() const;  // of the active faults: "partition, freeze"

    // One bit for each family that is active, or was within the time `recently`.
    std::uint8_t families_active(Span recently) const;
    // No fault is active; and when one last began or ended.
    bool none_active() const { return active_.empty(); }
    Instant last_at() const;

    // How often a fault was begun (`asked`), and how often it applied (`took`). For a fault that
    // lasts and has no effect by itself: how often something met it (`felt`).
    struct Count {
        std::uint64_t asked = 0;
        std::uint64_t took = 0;
        std::uint64_t felt = 0;
    };
    void felt(Fault fault) { ++counts_[static_cast<std::size_t>(fault)].felt; }
    void strikes_late(Fault fault);  // it has its effect only now, long after it began
    const std::array<Count, faults_count>& counts() const { return counts_; }
    std::uint64_t injected() const;
    // Of the faults that waited for a command: how often they applied.
    std::uint64_t took_at_commands() const { return took_at_commands_; }

    void refresh_network();  // also when a host name begins or ceases to resolve

    // The world calls these as its agents go on with their commands.
    void committing(std::size_t commands);
    void committed(std::size_t commands);
    void command_released(std::uint8_t agent, const Command& command);
    void command_in_flight(std::uint64_t number) { reach_soon(Edge::in_flight, number); }
    void command_took_effect(std::uint64_t number) { reach_soon(Edge::after_effect, number); }
    void happen(const Happening& what);
    std::uint64_t commands() const { return commands_; }
    // Deletes keys that a person stored and no longer needs, again and again until they are gone.
    void delete_what_filled();

  private:
    struct Active {
        Episode episode;
        std::uint64_t id = 0;
        Instant since;
    };

    // The meaning of `payload` in a pending Happening of the faults.
    static constexpr std::uint32_t begins = 1;
    static constexpr std::uint32_t ends = 2;
    static constexpr std::uint32_t filled = 3;
    static constexpr std::uint32_t next_step = 4;
    static constexpr std::uint32_t churns = 5;

    void note_in_a_repair(Fault fault);
    bool apply(const Episode& episode);
    bool apply_now(const Episode& episode);
    bool applies(const Episode& episode) const;
    bool wipe_most(std::uint8_t first);
    void begin_at_command(const Episode& episode);
    void reach_at_once(Edge edge, std::size_t commands);
    void reach_soon(Edge edge, std::uint64_t number);
    void step_by_step(const Episode& episode);
    void take_next_step();
    bool lose_tail(const Episode& episode);
    bool remove_by_hand(std::uint8_t o);
    bool add_by_hand(std::uint8_t o);
    bool accuse(std::uint8_t o);
    void raise_nospace();
    void churn(std::uint64_t id);
    template <class Ends>
    void end_those(Ends ends);
    void refresh();
    void refresh_api();
    void refresh_names();
    void refresh_host();
    void refresh_volumes();
    void refresh_processes();
    void refresh_binary(std::uint8_t o, std::uint32_t release);
    bool is_active(Fault fault, std::uint8_t one) const;
    // nullopt: it is not active.
    std::optional<std::uint32_t> number_of_active(Fault fault, std::uint8_t one) const;
    std::string still_suffers(std::uint8_t o) const;

    std::vector<Active> active_;
    std::vector<Episode> planned_;
    std::vector<Episode> due_;  // planned faults whose command was released
    std::array<Count, faults_count> counts_{};
    std::array<Instant, families> last_{};  // when a fault of the family last began or ended
    std::array<bool, Network::size> agent_still_{};
    std::array<bool, Network::size> etcd_still_{};
    std::array<bool, Network::size> server_still_{};
    std::array<bool, Network::size> left_over_{};
    std::array<std::uint32_t, Network::size> wrong_{};  // the release of a wrong binary
    std::array<Version, Network::size> right_{};        // ... and what was there before it
    bool deletes_ = false;
    std::uint64_t ids_ = 0;
    std::uint64_t commands_ = 0;
    bool opens_ = false;  // the next command is the first of its decision
    std::uint64_t took_at_commands_ = 0;
};

}  // namespace quorate::sim
