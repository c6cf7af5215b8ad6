#include "core/rules/server_adoption.hpp"

#include <algorithm>

namespace quorate {
namespace {

bool adopts(const ServerAdoptionFacts& facts) { return facts.goal == Manager::quorate; }
// A unit that is restarted runs nothing for a while, and may fail to start.
bool goal_is_started(const ServerAdoptionFacts& facts) {
    return facts.configured == facts.goal && (facts.running == facts.goal || facts.has_restarted);
}

// Beside a member that is adopted. It must go at once, and that restarts nothing.
bool manifest_is_back(const ServerAdoptionFacts& facts) {
    return adopts(facts) && facts.pod && facts.running == Manager::quorate &&
           facts.configured == Manager::owner;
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
    return adopts(facts) && facts.is_claimed && facts.has_failed && !manifest_is_back(facts);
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

bool unit_is_unwritten(const ServerAdoptionFacts& facts) {
    return adopts(facts) && facts.pod && !facts.pod->has_unit;
}
// kubeadm leaves a pod alone while etcd is external. While etcd is local, it adds and removes
// members, and writes manifests. So etcd is external from before the first member changes hands
// until the last one is back.
bool is_undeclared(const ServerAdoptionFacts& facts) {
    return adopts(facts) && facts.pod && facts.pod->has_unit && !facts.pod->is_declared;
}
bool kubeadm_still_manages_etcd(const ServerAdoptionFacts& facts) {
    return is_undeclared(facts) && facts.configured == Manager::owner;
}
bool kubeadm_may_manage_it_again(const ServerAdoptionFacts& facts) {
    return is_undeclared(facts) && adopted_member_serves(facts);
}
bool kubeadm_is_to_manage_etcd(const ServerAdoptionFacts& facts) {
    return owner_has_it_back(facts) && facts.pod && facts.pod->is_last_agent &&
           !facts.pod->is_declared && !(facts.has_failed && facts.is_forced);
}
bool declaration_has_failed(const ServerAdoptionFacts& facts) {
    return (kubeadm_is_to_manage_etcd(facts) || kubeadm_may_manage_it_again(facts)) &&
           facts.has_failed;
}
bool pod_holds_the_data(const ServerAdoptionFacts& facts) {
    return adopts(facts) && facts.pod && facts.pod->pod_runs && facts.configured == facts.goal;
}
bool pod_does_not_end(const ServerAdoptionFacts& facts) {
    return pod_holds_the_data(facts) && facts.pod->pod_lingers;
}
// The pod would fail, and the kubelet would wait ever longer before it tries again.
bool unit_holds_the_data(const ServerAdoptionFacts& facts) {
    return !adopts(facts) && facts.pod && facts.pod->unit_runs;
}
bool pod_would_found_a_cluster(const ServerAdoptionFacts& facts) {
    return facts.pod && unit_starts_the_other(facts) && owner_would_start_without_data(facts);
}
bool all_is_ready(const ServerAdoptionFacts&) { return true; }

struct ServerAdoptionRow {
    bool (*when)(const ServerAdoptionFacts&);
    ServerAdoptionVerdict verdict;
};

// clang-format off
constexpr ServerAdoptionRow server_adoption_rows[] = {
    {declaration_has_failed,        {ServerAdoptionStep::give_up,       "the member has changed hands, and kubeadm's configuration may not say so"}},
    {kubeadm_may_manage_it_again,   {ServerAdoptionStep::declare,       "writes to kubeadm-config that etcd is external"}},
    {adopted_member_serves,         {ServerAdoptionStep::finish,        "the member serves under its agent"}},
    {adopted_member_has_failed,     {ServerAdoptionStep::give_up,       "the member is adopted, and does not serve"}},
    {adopted_member_runs,           {ServerAdoptionStep::wait,          "waits for the member to serve"}},
    {kubeadm_is_to_manage_etcd,     {ServerAdoptionStep::declare,       "writes to kubeadm-config that etcd is local again"}},
    {owner_has_it_back,             {ServerAdoptionStep::finish,        "the unit starts etcd itself again"}},
    {claimed_adoption_has_failed,   {ServerAdoptionStep::go_back,       "the member was not adopted; gives it back"}},
    {handover_has_failed,           {ServerAdoptionStep::give_up,       "the member could not change hands"}},
    {former_etcd_holds_clients_up,  {ServerAdoptionStep::end_former_etcd, "the former etcd only waits for watches; ends it"}},
    {started_member_is_claimed,     {ServerAdoptionStep::wait,          "waits for the member to serve"}},
    {manifest_is_back,              {ServerAdoptionStep::configure,     "takes the manifest from the kubelet again"}},
    {snapshot_is_missing,           {ServerAdoptionStep::take_snapshot, "takes a snapshot, and compares it with the member"}},
    {restart_could_cost_the_quorum, {ServerAdoptionStep::wait,          "waits for all other members to serve"}},
    {kubeadm_still_manages_etcd,    {ServerAdoptionStep::declare,       "writes to kubeadm-config that etcd is external"}},
    {agent_runs_in_the_owners_unit, {ServerAdoptionStep::configure,     "changes what starts etcd"}},
    {handover_is_unclaimed,         {ServerAdoptionStep::claim,         "writes to the record that this member changes hands"}},
    {record_needs_this_agent,       {ServerAdoptionStep::wait,          "waits for another agent to take over the record"}},
    {unit_is_unwritten,             {ServerAdoptionStep::write_unit,    "writes a unit with the pod's etcd"}},
    {pod_does_not_end,              {ServerAdoptionStep::end_former_etcd, "the pod's etcd has not ended; ends it"}},
    {pod_holds_the_data,            {ServerAdoptionStep::wait,          "waits for the kubelet to stop the pod"}},
    {own_member_leads,              {ServerAdoptionStep::move_leader,   "moves leadership to another member"}},
    {unit_holds_the_data,           {ServerAdoptionStep::stop_unit,     "stops the unit"}},
    {pod_would_found_a_cluster,     {ServerAdoptionStep::remove_unit,   "the member has lost its data; removes the unit, and starts no pod"}},
    {unit_starts_the_other,         {ServerAdoptionStep::configure,     "changes what starts etcd"}},
    {owner_would_start_without_data, {ServerAdoptionStep::stop,          "the member has lost its data; stops the unit"}},
    {all_is_ready,                  {ServerAdoptionStep::restart,       "restarts the member"}},
};
// clang-format on

}  // namespace

ServerAdoptionVerdict next_server_adoption_step(const ServerAdoptionFacts& facts) {
    return std::ranges::find_if(server_adoption_rows,
                                [&](const ServerAdoptionRow& row) { return row.when(facts); })
        ->verdict;
}

}  // namespace quorate
