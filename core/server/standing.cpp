#include "core/server/standing.hpp"

#include <algorithm>
#include <array>

#include "core/base/names.hpp"

namespace quorate::server {
namespace {

using enum Rule;

struct Case {
    const Facts& facts;
    const Agreement& agreement;
    OwnStanding& standing;
    std::vector<Command>& commands;

    consensus::OwnSide side() const { return own_side(agreement, standing); }
    void order(Command command) const { commands.push_back(command); }
    void end_with(Command exit) const {
        standing.course = Course::ended;
        order(exit);
    }
    bool runs_at(Trigger trigger) const {
        return standing.course == Course::runs && facts.trigger == trigger;
    }
    NodeStep node_step() const {
        return facts.machine.kubeadm ? next_node_step(*facts.machine.kubeadm) : NodeStep::run_agent;
    }
    // A stop or a pause has the agent to itself.
    bool tends_agent() const {
        return standing.course == Course::runs && standing.hold != Hold::pausing &&
               !facts.machine.is_paused;
    }
};

// The directory, and the removal of this server.

bool directory_is_marked(const Case& c) {
    return c.facts.machine.directory == Directory::marked_as_removed;
}
void exit_removed(const Case& c) { c.end_with(Command::exit_removed); }

bool directory_is_gone(const Case& c) { return c.facts.machine.directory == Directory::gone; }
void kill_etcd_and_exit(const Case& c) {
    c.order(Command::kill_etcd);
    c.end_with(Command::exit_without_directory);
}

// The last server keeps its secrets, since no other server has them.
bool removal_is_unmarked(const Case& c) {
    return c.standing.is_removed && !c.facts.is_last_server && c.facts.trigger == Trigger::look;
}
bool state_has_unlisted_it(const Case& c) {
    return !c.standing.is_removed && c.agreement.state != nullptr &&
           was_removed(*c.agreement.state, c.facts.self);
}
bool receipt_says_removed(const Case& c) {
    const auto& receipt = c.facts.receipt;
    return !c.standing.is_removed && receipt &&
           receipt->reception == consensus::Reception::removed &&
           removal_counts(receipt->from, c.side());
}
void confirm_removal(const Case& c) {
    c.standing.is_removed = true;
    c.order(Command::confirm_removal);
}

// Signals.

bool reload_is_asked(const Case& c) { return c.runs_at(Trigger::reload); }
void exit_to_reload(const Case& c) { c.end_with(Command::exit_to_reload); }

bool stop_is_repeated(const Case& c) {
    return c.standing.course != Course::runs && c.facts.trigger == Trigger::stop;
}
void kill_children(const Case& c) {
    c.standing.course = Course::kills;
    c.order(Command::kill_children);
}

bool stop_is_asked(const Case& c) { return c.runs_at(Trigger::stop); }
void stop_children(const Case& c) {
    c.standing.course = Course::stops;
    c.order(Command::stop_children);
}

bool stop_is_over(const Case& c) {
    return c.standing.course != Course::runs && c.facts.trigger == Trigger::children_stopped;
}
void exit_stopped(const Case& c) { c.end_with(Command::exit_stopped); }

// Splits and copies.

bool other_side_has_gone_on(const Case& c) {
    const auto& receipt = c.facts.receipt;
    return c.standing.given_up_by.id.value == 0 && receipt &&
           is_given_up_by(receipt->from, receipt->epoch, c.side());
}
void note_give_up(const Case& c) {
    c.standing.given_up_by = c.facts.receipt->from.server;
    c.standing.stands_alone = true;
}

bool other_side_was_removed(const Case& c) {
    return c.standing.given_up_by.id.value != 0 && c.agreement.state != nullptr &&
           !consensus::is_desired(*c.agreement.state, c.standing.given_up_by.id);
}
void forget_give_up(const Case& c) { c.standing.given_up_by = {}; }

bool meets_its_first_split(const Case& c) {
    return c.facts.has_met_a_split && !c.standing.stands_alone;
}
void stand_alone(const Case& c) { c.standing.stands_alone = true; }

// Of two machines that run as one server, the one that has a quorum already goes on.
Copy copy_by_evidence(const Case& c) {
    return c.agreement.state == nullptr ? c.facts.original : Copy::unsuspected;
}
bool becomes(const Case& c, Copy copy) {
    return copy_by_evidence(c) == copy && c.standing.copy != copy;
}
bool original_is_reported(const Case& c) { return becomes(c, Copy::suspected); }
bool original_has_answered(const Case& c) { return becomes(c, Copy::confirmed); }
bool original_is_gone(const Case& c) { return becomes(c, Copy::unsuspected); }
void note_original(const Case& c) { c.standing.copy = copy_by_evidence(c); }

// The agent.

bool agent_has_read_other_files(const Case& c) {
    return c.standing.hold == Hold::none && c.facts.published &&
           *c.facts.published != c.standing.agent_start;
}
void restart_agent(const Case& c) {
    c.standing.agent_start = *c.facts.published;
    c.order(Command::restart_agent);
}

bool agent_of_pause_is_away(const Case& c) {
    if (c.standing.hold == Hold::pausing) return c.runs_at(Trigger::children_stopped);
    return c.standing.hold == Hold::paused && c.facts.machine.is_paused && c.runs_at(Trigger::look);
}
void stop_etcd(const Case& c) {
    c.standing.hold = Hold::paused;
    c.order(Command::stop_etcd);
}

bool pause_is_asked(const Case& c) {
    return c.standing.course == Course::runs && c.facts.machine.is_paused &&
           c.standing.hold != Hold::pausing && c.standing.hold != Hold::paused;
}
void pause(const Case& c) {
    c.standing.hold = Hold::pausing;
    c.order(Command::stop_children);
}

// At SIGTERM the agent would stop its etcd, which the quorum may need.
void hold_agent(const Case& c, Hold why) {
    c.standing.hold = why;
    c.order(Command::hold_agent);
}
bool node_was_reset(const Case& c) {
    return c.tends_agent() && c.node_step() == NodeStep::leave && c.standing.hold != Hold::reset;
}
void hold_agent_and_leave(const Case& c) { hold_agent(c, Hold::reset); }

bool is_reset_at_a_look(const Case& c) {
    return c.standing.hold == Hold::reset && c.node_step() == NodeStep::leave &&
           c.runs_at(Trigger::look);
}
bool reset_is_unnoted(const Case& c) {
    return is_reset_at_a_look(c) && !c.facts.machine.kubeadm->was_reset;
}
void note_reset(const Case& c) { c.order(Command::note_reset); }

bool last_server_was_reset(const Case& c) {
    return is_reset_at_a_look(c) && c.facts.is_last_server;
}
void leave_alone(const Case& c) {
    c.standing.is_removed = true;
    c.order(Command::mark_as_removed);
}

bool static_pod_may_start(const Case& c) {
    return c.tends_agent() && c.node_step() == NodeStep::hold_agent &&
           c.standing.hold != Hold::static_pod;
}
void hold_agent_back(const Case& c) { hold_agent(c, Hold::static_pod); }

bool nothing_holds_the_agent(const Case& c) {
    return c.tends_agent() && c.node_step() == NodeStep::run_agent && c.facts.published &&
           c.standing.hold != Hold::none;
}
void allow_agent(const Case& c) {
    c.standing.hold = Hold::none;
    c.standing.agent_start = *c.facts.published;
    c.order(Command::allow_agent);
}

bool control_plane_has_old_objects(const Case& c) {
    const consensus::SharedState* state = c.agreement.state;
    return c.facts.machine.kubeadm && state != nullptr && state->record &&
           control_plane_is_stale(*state->record, c.facts.self.replica, c.facts.voter,
                                  c.standing.control_plane);
}
void restart_control_plane(const Case& c) {
    c.standing.control_plane = c.agreement.state->record->epoch;
    c.order(Command::restart_control_plane);
}

struct StandingRow {
    bool (*when)(const Case&);
    void (*action)(const Case&);
    RowText text;
};

template <auto when, auto action>
constexpr StandingRow row(Rule rule, std::string_view because) {
    return {when, action, {rule, function_name<when>(), function_name<action>(), because}};
}
template <auto when, auto action>
constexpr StandingRow routine(Rule rule, std::string_view because) {
    StandingRow made = row<when, action>(rule, because);
    made.text.is_routine = true;
    return made;
}

// clang-format off
constexpr std::array standing_rows{
    //       when                            do                      id    because
    row     <directory_is_marked,            exit_removed>          (SV01, "the directory is marked as that of a removed server; exits, and the data is set aside"),
    row     <directory_is_gone,              kill_etcd_and_exit>    (SV02, "the directory is gone; kills etcd, which no pid file names any more, and exits"),
    row     <removal_is_unmarked,            confirm_removal>       (SV03, "this server was removed, and its directory is not marked yet; marks the directory"),
    row     <state_has_unlisted_it,          confirm_removal>       (SV04, "the servers have agreed on a list without this server; marks the directory as removed"),
    row     <receipt_says_removed,           confirm_removal>       (SV05, "another server answers that this server was removed; marks the directory as removed"),

    routine <reload_is_asked,                exit_to_reload>        (SV06, "a reload was requested; starts again, and etcd keeps running"),
    row     <stop_is_repeated,               kill_children>         (SV07, "a second stop was requested; kills the agent and the migration"),
    routine <stop_is_asked,                  stop_children>         (SV08, "a stop was requested; stops the migration and the agent"),
    routine <stop_is_over,                   exit_stopped>          (SV09, "the agent has ended; stops etcd if it still runs, and exits"),

    row     <other_side_has_gone_on,         note_give_up>          (SV10, "a person has given this server up, and the other side has begun a later epoch; etcd must stop"),
    row     <other_side_was_removed,         forget_give_up>        (SV11, "a person has removed the server that gave this server up; etcd may start again"),
    row     <meets_its_first_split,          stand_alone>           (SV12, "a server of the other side of a split has answered; takes no proposal from that side"),
    row     <original_is_reported,           note_original>         (SV13, "another server knows this server at another address; takes no part in the agreement"),
    row     <original_has_answered,          note_original>         (SV14, "this machine is a copy of a server that runs; calls only that machine, and starts no etcd"),
    row     <original_is_gone,               note_original>         (SV15, "no other machine runs as this server any more; takes part in the agreement again"),

    row     <agent_has_read_other_files,     restart_agent>         (SV16, "a file has changed that the agent reads only at its start; restarts the agent, and etcd keeps running"),
    routine <agent_of_pause_is_away,         stop_etcd>             (SV17, "the cluster is paused; stops etcd if it has outlived its agent"),
    routine <pause_is_asked,                 pause>                 (SV18, "the cluster is paused; stops the migration and the agent"),
    row     <node_was_reset,                 hold_agent_and_leave>  (SV19, "kubeadm reset has run on this node; ends the agent, and asks the others to remove this server"),
    row     <reset_is_unnoted,               note_reset>            (SV20, "kubeadm reset has run on this node; notes that on the disk, since a new kubeadm join would hide it"),
    row     <last_server_was_reset,          leave_alone>           (SV21, "kubeadm reset has run on the last node; marks the directory as removed"),
    row     <static_pod_may_start,           hold_agent_back>       (SV22, "the kubelet may start a second etcd on this node; ends the agent, and etcd keeps running"),
    routine <nothing_holds_the_agent,        allow_agent>           (SV23, "a majority of the servers has confirmed the state, and nothing holds the agent back; starts the agent"),
    row     <control_plane_has_old_objects,  restart_control_plane> (SV24, "etcd's data was restored or rebuilt; ends the control plane, which the kubelet starts again"),
};
// clang-format on

constexpr auto standing_texts = [] {
    std::array<RowText, standing_rows.size()> texts{};
    std::ranges::transform(standing_rows, texts.begin(), &StandingRow::text);
    return texts;
}();

}  // namespace

consensus::OwnSide own_side(const Agreement& agreement, const OwnStanding& standing) {
    const consensus::Acceptor* own = agreement.acceptor;
    return {agreement.state, own != nullptr && own->accepted ? own->accepted->rank.give_ups : 0,
            standing.stands_alone || agreement.has_majority, own};
}

Verdict judge_standing(const OwnStanding& before, const Facts& facts, const Agreement& agreement) {
    Verdict verdict{before};
    const Case c{facts, agreement, verdict.standing, verdict.commands};
    for (const StandingRow& each : standing_rows) {
        if (verdict.standing.course == Course::ended) break;
        if (!each.when(c)) continue;
        each.action(c);
        verdict.rules.push_back(each.text.rule);
    }
    return verdict;
}

std::span<const RowText> standing_table() { return standing_texts; }

}  // namespace quorate::server
