// The steps by which one member changes hands between its owner's manager and Quorate, on the
// machine of that member. An ordered decision table: the first row whose condition holds answers.
// It asks only what is true now, so a command that was killed goes on when it is run again.
//
// No agent runs before a member is adopted, so `quorate adopt` carries these steps out.
#pragma once

#include <cstdint>
#include <optional>

namespace quorate {

enum class Manager : std::uint8_t { none, owner, quorate };

// Of a member that kubeadm runs in a static pod. Its owner's manager is the kubelet, and Quorate
// writes a unit of its own, which does not start while the pod's manifest exists. So `configured`
// is Quorate only with that unit and without the manifest.
struct StaticPodFacts {
    bool has_unit = false;
    bool unit_runs = false;
    bool pod_runs = false;
    // Its manifest is gone, and its etcd only waits for watches, or the kubelet does not stop it.
    bool pod_lingers = false;
    bool is_last_agent = false;
    // This run of the command has made kubeadm's configuration agree with the goal.
    bool is_declared = false;
};

struct ServerAdoptionFacts {
    Manager goal = Manager::quorate;
    Manager configured = Manager::owner;  // what the unit starts
    Manager running = Manager::owner;

    // What this run of the command has done for this goal.
    bool is_claimed = false;  // the record says that this member changes hands
    bool has_restarted = false;

    bool needs_snapshot = false;    // no member is adopted, and there is no proven snapshot
    bool is_adopted = false;        // by the record
    bool is_last_acceptor = false;  // the other agents could not write the record without this one
    bool has_data = true;           // as holds_its_member() says, and its agent has not refused it
    bool own_serves = false;
    bool own_leads = false;  // and there is another voter
    bool others_serve = false;
    // The only member's former etcd was asked to stop a second ago. It takes no new request, and
    // waits for watches that never end (docs/etcd-facts.md#stop).
    bool only_member_lingers = false;
    bool has_failed = false;  // the time is over, or etcd will not serve without a person
    bool is_forced = false;   // a person accepts an outage, and a record that is not written
    std::optional<StaticPodFacts> pod = {};
};

enum class ServerAdoptionStep : std::uint8_t {
    wait,
    take_snapshot,
    claim,
    move_leader,
    configure,
    restart,
    stop,
    end_former_etcd,
    // Only for a static pod. There `configure` moves the manifest, and `stop` finds the unit
    // stopped.
    write_unit,
    stop_unit,
    remove_unit,
    declare,  // in kubeadm's configuration: etcd is external, or for the owner local again
    finish,
    go_back,  // the owner's manager becomes the goal
    give_up,  // this run ends, and leaves the member as it is
};

struct ServerAdoptionVerdict {
    ServerAdoptionStep step;
    const char* because;
};
ServerAdoptionVerdict next_server_adoption_step(const ServerAdoptionFacts& facts);

}  // namespace quorate
