// What a server takes itself for: whether it was removed, given up or copied, whether its agent may
// run, and whether it stops. One ordered table changes that standing, and gives every command by
// which a server starts, stops or kills a process. Each row whose condition holds applies, from top
// to bottom.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/consensus/protocol.hpp"
#include "core/rules/kubeadm_node.hpp"
#include "core/server/rules.hpp"

namespace quorate::server {

// `kills`: a second signal has cut the stop short.
enum class Course : std::uint8_t { runs, stops, kills, ended };

// Why no agent may run.
enum class Hold : std::uint8_t { unconfirmed, none, pausing, paused, static_pod, reset };

// Whether this machine is a copy of one that runs (consensus::OriginalMachine).
enum class Copy : std::uint8_t { unsuspected, suspected, confirmed };

// What an agent reads from the server's files only when it starts.
struct AgentStart {
    consensus::ServerName given_up_by;
    std::uint64_t members_revision = 0;  // one more for each change of the adopted members' URLs
    bool operator==(const AgentStart&) const = default;
};

// The server's journal stores the structs of this file, so fields and enumerators are only
// appended.
struct OwnStanding {
    Course course = Course::runs;
    Hold hold = Hold::unconfirmed;
    Copy copy = Copy::unsuspected;
    bool is_removed = false;
    bool stands_alone = false;               // it has once met the other side of a split
    consensus::ServerName given_up_by = {};  // id 0: by none
    AgentStart agent_start = {};             // of the agent that may run
    Epoch control_plane = {};                // at the last restart of kubeadm's control plane
    bool operator==(const OwnStanding&) const = default;
};

enum class Directory : std::uint8_t { there, marked_as_removed, gone };

// What a server finds on its machine. It looks once a second.
struct MachineSeen {
    Directory directory = Directory::there;
    bool is_paused = false;
    std::optional<KubeadmNode> kubeadm = {};  // only if its unit has replaced a static pod
};

enum class Trigger : std::uint8_t { other, look, stop, reload, children_stopped };

// All that the table reads, beside the Agreement.
struct Facts {
    consensus::ServerName self;
    MachineSeen machine = {};
    // Absent until the server has copied a state that a majority has confirmed in this life. The
    // copy on a disk that was rolled back would confirm that disk.
    std::optional<AgentStart> published = {};
    Copy original = Copy::unsuspected;  // by the answers of other servers
    MemberId voter = {};                // that serves on this machine; 0: none
    bool is_last_server = false;        // so its removal was refused
    // These three are about the present input alone.
    Trigger trigger = Trigger::other;
    std::optional<consensus::Receipt> receipt = {};
    bool has_met_a_split = false;
};

// This server's part in the consensus. Both pointers are null while it cannot write to its disk.
struct Agreement {
    const consensus::SharedState* state = nullptr;  // Participant::state()
    const consensus::Acceptor* acceptor = nullptr;
    bool has_majority = false;
};
consensus::OwnSide own_side(const Agreement& agreement, const OwnStanding& standing);

enum class Command : std::uint8_t {
    allow_agent,    // and start it again whenever it ends
    restart_agent,  // by SIGKILL, so its etcd runs on until the next agent decides
    hold_agent,     // the same, and no agent follows
    stop_children,  // by SIGTERM, the migration first; ends with the input ChildrenStopped
    kill_children,
    stop_etcd,  // one that has outlived its agent
    kill_etcd,  // the last one that a pid file has named
    restart_control_plane,
    note_reset,
    confirm_removal,  // and mark the directory
    mark_as_removed,
    exit_stopped,
    exit_to_reload,
    exit_removed,
    exit_without_directory,
};

struct Verdict {
    OwnStanding standing;
    std::vector<Rule> rules = {};
    std::vector<Command> commands = {};  // in this order
    bool operator==(const Verdict&) const = default;
};

Verdict judge_standing(const OwnStanding& before, const Facts& facts, const Agreement& agreement);

}  // namespace quorate::server
