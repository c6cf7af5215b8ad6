#include "core/rules/server_adoption.hpp"

#include <algorithm>

namespace quorate {
namespace {

bool adopts(const ServerAdoptionFacts& facts) { return facts.goal == Manager::quorate; }
// A unit that is restarted runs nothing for a while, and may fail to start.
bool goal_is_started(const ServerAdoptionFacts& facts) {
    return facts.configured == facts.goal && (facts.running == facts.goal || facts.has_restarted);
}

bool adopted_member_runs(const ServerAdoptionFacts& facts) {
    return adopts(facts) && goal_is_started(facts) && facts.is_adopted;
}
bool adopted_member_serves(const ServerAdoptionFacts& facts) {
    return adopted_member_runs(facts) && facts.own_serves;
}
bool adopted_member_has_failed(const ServerAdoptionFacts& facts) {
    return adopted_member_runs(facts) && facts.has_failed;
}
// A member whose data is lost cannot serve, and its owner needs it back to repair it.
bool owner_has_it_back(const ServerAdoptionFacts& facts) {
    return !adopts(facts) && goal_is_started(facts) && facts.is_claimed &&
           (facts.own_serves || facts.has_failed || !facts.has_data);
}
bool claimed_adoption_has_failed(const ServerAdoptionFacts& facts) {
    return adopts(facts) && facts.is_claimed && facts.has_failed;
}
bool handover_has_failed(const ServerAdoptionFacts& facts) { return facts.has_failed; }
bool started_member_is_claimed(const ServerAdoptionFacts& facts) {
    return goal_is_started(facts) && facts.is_claimed;
}
// Clients would wait so long that their leases could end. An agent stops its own etcd in this way.
bool former_etcd_holds_clients_up(const ServerAdoptionFacts& facts) {
    return facts.has_restarted && facts.running == Manager::owner && adopts(facts) &&
           facts.only_member_lingers;
}
bool snapshot_is_missing(const ServerAdoptionFacts& facts) {
    return adopts(facts) && facts.needs_snapshot;
}
bool restart_could_cost_the_quorum(const ServerAdoptionFacts& facts) {
    return !goal_is_started(facts) && facts.own_serves && !facts.others_serve && !facts.is_forced;
}
// After an interrupted undo. That agent records the adoption as soon as it is claimed, and by then
// the unit must no longer start etcd without it.
bool agent_runs_in_the_owners_unit(const ServerAdoptionFacts& facts) {
    return adopts(facts) && facts.running == Manager::quorate && facts.configured != facts.goal;
}
bool handover_is_unclaimed(const ServerAdoptionFacts& facts) { return !facts.is_claimed; }
bool record_needs_this_agent(const ServerAdoptionFacts& facts) {
    return !adopts(facts) && facts.is_last_acceptor && !facts.is_forced;
}
bool own_member_leads(const ServerAdoptionFacts& facts) {
    return facts.own_leads && facts.others_serve;
}
bool unit_starts_the_other(const ServerAdoptionFacts& facts) {
    return facts.configured != facts.goal;
}
// The owner's flags may say that the cluster is new, and a cluster of one would then serve no keys.
bool owner_would_start_without_data(const ServerAdoptionFacts& facts) {
    return !adopts(facts) && !facts.has_data;
}
bool all_is_ready(const ServerAdoptionFacts&) { return true; }

struct ServerAdoptionRow {
    bool (*when)(const ServerAdoptionFacts&);
    ServerAdoptionVerdict verdict;
};

// clang-format off
constexpr ServerAdoptionRow server_adoption_rows[] = {
    {adopted_member_serves,         {ServerAdoptionStep::finish,        "the member serves under its agent"}},
    {adopted_member_has_failed,     {ServerAdoptionStep::give_up,       "the member is adopted, and does not serve"}},
    {adopted_member_runs,           {ServerAdoptionStep::wait,          "waits for the member to serve"}},
    {owner_has_it_back,             {ServerAdoptionStep::finish,        "the unit starts etcd itself again"}},
    {claimed_adoption_has_failed,   {ServerAdoptionStep::go_back,       "the member was not adopted; gives it back to its unit"}},
    {handover_has_failed,           {ServerAdoptionStep::give_up,       "the member could not change hands"}},
    {former_etcd_holds_clients_up,  {ServerAdoptionStep::end_former_etcd, "the former etcd only waits for watches; ends it"}},
    {started_member_is_claimed,     {ServerAdoptionStep::wait,          "waits for the member to serve"}},
    {snapshot_is_missing,           {ServerAdoptionStep::take_snapshot, "takes a snapshot, and compares it with the member"}},
    {restart_could_cost_the_quorum, {ServerAdoptionStep::wait,          "waits for all other members to serve"}},
    {agent_runs_in_the_owners_unit, {ServerAdoptionStep::configure,     "changes what the unit starts"}},
    {handover_is_unclaimed,         {ServerAdoptionStep::claim,         "writes to the record that this member changes hands"}},
    {record_needs_this_agent,       {ServerAdoptionStep::wait,          "waits for another agent to take over the record"}},
    {own_member_leads,              {ServerAdoptionStep::move_leader,   "moves leadership to another member"}},
    {unit_starts_the_other,         {ServerAdoptionStep::configure,     "changes what the unit starts"}},
    {owner_would_start_without_data, {ServerAdoptionStep::stop,          "the member has lost its data; stops the unit"}},
    {all_is_ready,                  {ServerAdoptionStep::restart,       "restarts the unit"}},
};
// clang-format on

}  // namespace

ServerAdoptionVerdict next_server_adoption_step(const ServerAdoptionFacts& facts) {
    return std::ranges::find_if(server_adoption_rows,
                                [&](const ServerAdoptionRow& row) { return row.when(facts); })
        ->verdict;
}

}  // namespace quorate
