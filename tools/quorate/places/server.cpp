#include "tools/quorate/places/server.hpp"
#include "tools/quorate/systemd/etcd_unit.hpp"

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/journal/server_journal.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/questions/door_line.hpp"
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/loopback.hpp"
#include "adapters/server/peers/other_servers.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/shared_files.hpp"
#include "adapters/status/claims.hpp"
#include "core/consensus/give_up.hpp"
#include "core/rules/checkup/checkup.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/quorum.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/user/path_owners.hpp"

namespace quorate::cli {
namespace {

bool is_reached(const consensus::ServerView& view, Ordinal replica) {
    return std::ranges::count(view.answering, replica) > 0;
}

using Doubts = std::map<Ordinal, peer::Doubt>;
using GiveUpCause = consensus::GiveUpRefusal::Cause;

consensus::SignsOfLife signs_of_life(const agent::MemberReports& members, const Doubts& doubts) {
    consensus::SignsOfLife signs;
    for (const MemberReport& member : members)
        if (agent::serves_clients(member)) signs.serving.push_back(member.ordinal);
    for (const auto& [replica, doubt] : doubts)
        signs.untrusted.push_back(replica);
    return signs;
}

std::string describe_unreachable(const consensus::ServerView& view, Ordinal serving) {
    return "this server cannot reach server " + servers::names_of_servers(*view.state, {serving}) +
           ", which serves";
}

std::string describe_doubt(const consensus::ServerView& view, Ordinal replica, peer::Doubt doubt) {
    const std::string* address = view.addresses.find(replica);
    return "server " + servers::names_of_servers(*view.state, {replica}) +
           (address == nullptr ? "" : " at " + *address) + " " +
           servers::describe_certificate(doubt);
}

void name_silent_server(Finding& problem, const machine::Layout& layout,
                        const consensus::ServerView& view, const Doubts& doubts) {
    const Ordinal replica = problem.replica.value_or(no_replica);
    const consensus::ListedServer* server = view.state->servers.find(replica);
    // No command can fetch the log of etcd from a silent server on another machine.
    if (problem.topic == Topic::member && server != nullptr && !is_reached(view, replica) &&
        !present(layout.of_replica(replica).etcd_log(replica)))
        problem.next_step = {"bring its server back, which does not answer"};
    if (problem.topic != Topic::agent || server == nullptr) return;
    if (layout.is_of_up() && !has_server(layout.of_replica(replica))) {
        problem.what = layout.of_replica(replica).root().string() + " holds no server";
        problem.doing = "replaces the server while a majority of the servers answers";
        problem.next_step = {view.missing.empty() ? "wait" : "see the last problem"};
        return;
    }
    if (is_reached(view, replica) && view.is_confirmed && view.state->desired.includes(replica) &&
        std::ranges::count(view.acceptors, replica) == 0) {
        problem.what = "the server is joining";
        problem.doing = "starts its agent, which then asks for a member";
        problem.next_step = {"wait; if it takes too long, look for the cause in the server's log"};
        return;
    }
    if (is_reached(view, replica)) {
        problem.what = "its agent does not answer";
        if (!view.is_confirmed) problem.doing = "starts it once a majority of the servers answers";
        return;
    }
    problem.doing = "keeps calling it";
    if (const auto doubt = doubts.find(replica); doubt != doubts.end()) {
        problem.what = describe_doubt(view, replica, doubt->second);
        problem.next_step = {"run quorate status on that server"};
        return;
    }
    const std::string* address = view.addresses.find(replica);
    problem.what = "the server does not answer" + (address == nullptr ? "" : " at " + *address);
    problem.next_step = {"start it, or repair its network"};
    if (layout.is_of_up())
        problem.next_step = {
            "quorate up starts it again; its log has the cause",
            agent::program_action({"tail", as_word(layout.of_replica(replica).server_log())})};
    if (!view.missing.empty() || layout.is_of_up()) return;
    if (!view.state->desired.includes(replica)) {
        problem.doing = "completes the removal of this server once the cluster has quorum";
        problem.next_step = {"wait; to keep the server after all",
                             agent::verb_action({"server", "remove", "--cancel"})};
        return;
    }
    problem.next_step.advice += "; if it is lost for good";
    problem.next_step.action = agent::verb_action({"server", "remove", server->name});
}

Finding problem_of_given_up(const consensus::ServerView& view, const agent::Prompt& prompt,
                            const machine::Layout& layout) {
    const auto typed = [&](std::vector<std::string> words) {
        return "`" + agent::command_line(prompt, agent::verb_action(std::move(words))) + "`";
    };
    const consensus::ListedServer* other = view.state->servers.find(*view.given_up_by);
    const std::string name = other == nullptr ? "NAME" : other->name;
    const std::string snapshot = std::string(prompt.uses_sudo ? "sudo " : "") +
                                 "quorate backup create STORE --data " +
                                 as_word(layout.replica(view.self.replica));
    return {Topic::quorum,
            {},
            {},
            "this server was given up, and server " + name +
                " has gone on without it. Each side may have writes that the other lacks",
            "has stopped etcd here, and keeps its data",
            {"to save the writes of this side, run `" + snapshot +
                 "`. To keep this side instead of the other, run " +
                 typed({"server", "remove", as_word(name)}) +
                 ". Otherwise run this, and then join again",
             agent::verb_action({"server", "leave", "--alone"})}};
}

Finding problem_of_old_copy(const servers::RememberedServers& others) {
    std::vector<std::string> give_up{"server", "give-up"};
    give_up.insert(give_up.end(), others.names.begin(), others.names.end());
    return {Topic::quorum,
            {},
            {},
            servers::describe_awaited(others),
            "keeps the data, starts no etcd here, and keeps calling those servers",
            {"bring them back, or repair the network. Only if they are lost for good, and the "
             "writes since the copy with them",
             agent::verb_action(std::move(give_up))}};
}

// The last problem is the one to deal with first.
std::optional<Finding> problem_of_servers(const consensus::ServerView& view,
                                          const agent::MemberReports& members, const Doubts& doubts,
                                          bool is_of_up, bool takes_over_by_plan = false) {
    const StepAction leave_alone = agent::verb_action({"server", "leave", "--alone"});
    if (!view.original_at.empty())
        return Finding{Topic::quorum,
                       {},
                       {},
                       "this machine is a copy of the server that runs at " + view.original_at,
                       "starts no etcd here",
                       {"stop the other machine, and this one takes over in two minutes; or set "
                        "the data of this one aside",
                        leave_alone}};
    if (!view.split_from.empty())
        return Finding{
            Topic::quorum,
            {},
            {},
            "the cluster is split: servers have gone on apart after a give-up, or from "
            "an older copy of a disk. The server at " +
                view.split_from + " is on the other side",
            "keeps the data of both sides, since each may have writes that the other lacks",
            {"choose the side to keep. On each server of the other side, run this, and "
             "then join again",
             leave_alone}};
    // The advice to give servers up is only given where the command would follow it.
    const auto refusal =
        consensus::refusal_of_give_up(view.missing, view, signs_of_life(members, doubts));
    if (refusal && refusal->cause == GiveUpCause::server_serves)
        return Finding{Topic::quorum,
                       {},
                       {},
                       describe_unreachable(view, refusal->server),
                       "keeps calling it",
                       {"repair the network between the two"}};
    if (refusal && refusal->cause == GiveUpCause::server_is_untrusted) {
        const peer::Doubt doubt = doubts.at(refusal->server);
        return Finding{
            Topic::quorum,
            {},
            {},
            describe_doubt(view, refusal->server, doubt),
            "keeps all data, and starts no etcd here",
            doubt == peer::Doubt::expired
                ? NextStep{"correct the clock here, or run quorate status on that server"}
                : NextStep{"run quorate status there. If your cluster serves, this disk is from "
                           "before a change of its CA or servers: run this, and then join again",
                           leave_alone}};
    }
    if (refusal) return std::nullopt;
    return Finding{
        Topic::quorum,
        {},
        {},
        "no majority of the servers answers; missing: " +
            servers::names_of_servers(*view.state, view.missing),
        "keeps all data; no etcd is started, and no member is replaced",
        {is_of_up ? "bring their directories back. Only if they are lost for good"
                  : "bring them back, and let no firewall close Quorate's ports. After a change of "
                    "addresses, give the new address of one server to the others with --server. "
                    "Only if they are lost for good",
         takes_over_by_plan
             ? agent::verb_action({"recover", "plan"})
             : agent::verb_action({"server", "give-up",
                                   servers::names_of_servers(*view.state, view.missing, " ")})}};
}

// It has taken the connection, unlike a server that is stopped or starts.
bool is_stuck(const Result<consensus::ServerView>& view) {
    return !view && view.error().kind == FailureKind::unknown;
}

// A lock-out that is under way ends both problems.
void add_problems_of_trust(const machine::Layout& layout, const consensus::ServerView& view,
                           ClusterStatus& status) {
    const auto& record = view.state->record;
    if (record && record->operation && !has_ended(*record->operation) &&
        is_lock_out(*record->operation))
        return;
    const StepAction lock_out = agent::verb_action({"lock-out", "--secrets"});
    const auto ca = pki::read_ca(layout.pki()).value_or(std::nullopt);
    const bool is_unfinished = ca && ca->lock_out != 0;
    if (is_unfinished || read_file(layout.token()).value_or(std::nullopt) == "")
        status.problems.insert(
            status.problems.begin(),
            {Topic::replica,
             view.self.replica,
             {},
             (is_unfinished ? "" : layout.token().string() + " is empty, as when ") +
                 "a lock-out was cancelled or has failed, so the untrusted machine "
                 "can still reach etcd",
             "keeps refusing that machine as a server",
             {is_unfinished ? "run it again" : "for a new token and a new CA, run", lock_out}});
    else if (!view.unlisted_caller.empty())
        status.problems.insert(
            status.problems.begin(),
            {Topic::replica,
             view.self.replica,
             {},
             "the machine at " + view.unlisted_caller +
                 " calls with a certificate of this cluster, but is no listed server",
             "gives it nothing, but etcd accepts whatever the cluster's CA has signed",
             {"if it is a former server of yours, stop Quorate there. Otherwise run", lock_out}});
}

// Quorate never writes the files of an owner. Each machine reports its own.
void add_problems_of_owners_files(const machine::Layout& layout, Ordinal self,
                                  ClusterStatus& status) {
    const auto adopted = agent::read_owners_etcd(layout).value_or(std::nullopt);
    if (!adopted) return;
    if (const auto unit = EtcdUnit::find(adopted->start().unit);
        unit && unit->has_drop_in() && !unit->drop_in_has_the_units_command().value_or(true))
        status.problems.insert(
            status.problems.begin(),
            {Topic::replica,
             self,
             {},
             "the ExecStart of " + unit->name() + " differs from its copy in " +
                 unit->drop_in().string(),
             "starts etcd as the copy says; quorate adopt undo goes back to the unit's",
             {"make the two equal, run systemctl daemon-reload, and restart the unit"}});
    std::set<std::filesystem::path> files = adopted->certificate_files();
    const bool is_node = kubeadm::replaces_static_pod(adopted->start());
    if (is_node) files.insert(kubeadm::api_server_certificate);
    std::vector<checkup::Certificate> certificates;
    for (const std::filesystem::path& file : files)
        if (const auto validity = pki::validity_of(file);
            validity && !(is_node && kubeadm::will_be_renewed(file)))
            certificates.push_back(
                {file, validity->end - clock::wall(), validity->begin - clock::wall()});
    for (const checkup::Finding& one : checkup::judge(certificates))
        status.problems.insert(status.problems.begin(),
                               {Topic::replica,
                                self,
                                {},
                                one.evidence,
                                is_node ? "renews it only with the key of a CA that lasts, in " +
                                              kubeadm::etcd_pki.string()
                                        : "never writes the certificates of an adopted etcd",
                                {one.next_step + (is_node ? "" : " as before")}});
}

}  // namespace

std::vector<Ordinal> majority_without_directory(const machine::Layout& layout,
                                                const consensus::ServerView& view) {
    std::vector<Ordinal> gone;
    for (const Ordinal replica : view.acceptors)
        if (layout.is_of_up() && !has_server(layout.of_replica(replica))) gone.push_back(replica);
    if (view.acceptors.size() >= gone.size() + quorum(view.acceptors.size())) gone.clear();
    return gone;
}

Doubts ServerRemote::doubts() const {
    Doubts all;
    for (const auto& [replica, door] : doors_)
        if (const auto doubt = door->doubt()) all[replica] = *doubt;
    return all;
}

// False: the problem is another one, or the server does not know why its agent is silent.
bool ServerRemote::name_failing_agent(Finding& problem, const consensus::ServerView& view) const {
    const Ordinal replica = problem.replica.value_or(no_replica);
    if (problem.topic != Topic::agent || !is_reached(view, replica)) return false;
    const std::string error =
        is_here(replica)
            ? servers::last_agent_failure(layout().of_replica(replica))
            : post(replica, servers::agent_failure_path, "", ask_deadline).value_or("");
    if (error.empty()) return false;
    problem.what = "its agent cannot start: " + error.substr(0, 2 * limits::detail_max);
    problem.doing = "keeps trying to start the agent";
    problem.next_step = {"correct that on its machine"};
    return true;
}

// Clients that read the member list, such as Patroni without use_proxies, go to the wrong address.
void ServerRemote::add_former_addresses(ClusterStatus& status) const {
    for (const MemberReport& member : status.members) {
        if (!member.agent || !member.ready) continue;
        const std::string url =
            is_here(member.ordinal)
                ? servers::advertised_client_url(layout(), member.ordinal)
                : post(member.ordinal, servers::client_url_path, "", ask_deadline).value_or("");
        if (url.empty() || member.client_url.empty() || url == member.client_url) continue;
        status.problems.insert(
            status.problems.begin(),
            {Topic::replica,
             member.ordinal,
             {},
             "etcd's member list has server " + member.name + " at " + url +
                 ", and the servers reach it at " + member.client_url,
             "corrects the list when that etcd starts again",
             {"if clients take their addresses from the list, restart Quorate on " + member.name +
              " while a majority serves without it"}});
    }
}

ServerRemote::ServerRemote(const machine::Layout& layout)
    : LocalRemote(layout),
      local_(servers::read_local_server(layout).value_or(servers::LocalServer{})) {
    name_servers(layout);
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        doors_[replica] =
            std::make_unique<servers::DoorClient>(layout, local_.self.replica, replica);
}

Result<void> ServerRemote::change_config(const machine::ConfigChange& change) const {
    if (layout().is_of_up() && !check_running()) {
        auto stopped = QUORATE_TRY(servers::StoppedServers::open(layout()));
        return servers::change_shared_config(stopped.asker(), change);
    }
    QUORATE_TRY(check_running());
    return servers::change_shared_config(servers::through_server(layout()), change);
}

machine::ChangeConfig ServerRemote::config_changer() const {
    return std::bind_front(&ServerRemote::change_config, this);
}

std::string ServerRemote::command_to_check_store(const std::string& store) const {
    return "quorate backup check " + as_word(store) + in_dir(layout());
}

agent::Prompt ServerRemote::prompt() const {
    agent::Prompt prompt = agent::prompt_on_machine(layout().root());
    if (layout().home() == normal_path(default_dir())) prompt.flags.clear();
    prompt.uses_sudo = caller_of_sudo().has_value();
    return prompt;
}

Result<void> ServerRemote::check_owner() const { return must_own(layout()); }

Result<ServingMember> ServerRemote::member(MemberChoice choice) {
    const auto adopted = QUORATE_TRY(agent::read_owners_etcd(layout()));
    return ready_member(*this, choice, layout().pki(), cluster_name(layout()),
                        adopted ? std::optional(adopted->keys()) : std::nullopt);
}

std::vector<Replica> ServerRemote::replicas() const {
    const auto view = servers::ask_view(layout());
    std::vector<Replica> all;
    if (!view || !view->state) {
        for (const machine::Layout& server : servers_beside(layout()))
            if (const auto local = servers::read_local_server(server))
                all.push_back(
                    {local->self.replica, "server " + local->options.name, local->options.name});
        return all;
    }
    for (const auto& [replica, server] : view->state->servers)
        all.push_back({replica, "server " + server.name, server.name});
    return all;
}

std::string ServerRemote::how_to_reach_others() const {
    if (layout().is_of_up()) return {};
    if (const auto view = servers::ask_view(layout()); view && view->state) return {};
    return "run this on another server, or start this one with " + start_command(layout());
}

std::string ServerRemote::title() const {
    return layout().is_of_up() ? layout().home().filename().string() : cluster_name(layout());
}

questions::ReplicaFiles ServerRemote::files_of(Ordinal replica) const {
    const machine::Layout server = layout().of_replica(replica);
    const auto etcd = [server, replica]() -> Result<std::string> {
        const machine::Setup setup = QUORATE_TRY(kept_setup(server));
        return etcd_of(setup, replica).string();
    };
    questions::ReplicaFiles files{.replica = replica,
                                  .volume = {server.replica(replica)},
                                  .journal = server.journal(replica),
                                  .etcd_log = server.etcd_log(replica),
                                  .pki = server.pki(),
                                  .agent_socket = server.socket(replica),
                                  .workplace = server.root(),
                                  .migration = server.cluster(),
                                  .etcd = etcd};
    files.former_servers = servers::former_servers(server);
    files.server_journal = journal::server_journal_in(server.cluster());
    return files;
}

Result<std::string> ServerRemote::post(Ordinal replica, std::string_view path, std::string body,
                                       Span deadline, std::size_t answer_max) const {
    const servers::LocalServer now = QUORATE_TRY(servers::read_local_server(layout()));
    const std::string* address = now.addresses.find(replica);
    if (address == nullptr) return unavailable("its address is not known", named({replica}));
    return doors_.at(replica)->post({*address, servers::Ports(now.options.port_base).door}, path,
                                    std::move(body), deadline, answer_max);
}

std::vector<AgentStatus> ServerRemote::ask_agents() {
    const auto view = servers::ask_view(layout());
    std::vector<Replica> asked = replicas();
    // The server's files say where the others are. Otherwise they would pass for the silent ones.
    if (is_stuck(view) && !layout().is_of_up() && !local_.stands_alone &&
        local_.given_up_by.id.value == 0)
        for (const auto& [replica, address] : local_.addresses)
            if (!is_here(replica)) asked.push_back({replica, named({replica})});
    // The other side of a split has another cluster by now.
    if (view && (!view->split_from.empty() || view->given_up_by))
        std::erase_if(asked, [&](const Replica& one) { return !is_here(one.ordinal); });
    std::vector<AgentStatus> answers;
    for (auto& [replica, answer] :
         ask_each(*this, asked, questions::Status{.renews_evidence = true}))
        if (answer && *answer) answers.push_back(std::move(**answer));
    return answers;
}

Result<ClusterStatus> ServerRemote::status() {
    name_servers(layout());  // one may have joined
    const std::vector<AgentStatus> answers = ask_agents();
    auto view = servers::ask_view(layout());
    // The server may be stopped, starting, or reloading.
    if (!view || !view->state) {
        agent::Known known{.agents = {local_.self.replica}};
        if (answers.empty())
            known.record = machine::read_record(layout().record()).value_or(std::nullopt);
        ClusterStatus status = cluster_status(layout(), prompt(), known, answers);
        if (const auto server = running_server(layout()); server && is_stuck(view))
            status.problems.push_back(
                {Topic::replica,
                 local_.self.replica,
                 {},
                 "Quorate's server process " + std::to_string(*server) +
                     " on this machine gives no answer: " + text_of(view.error()),
                 "leaves etcd running",
                 {"if that lasts, run kill -KILL " + std::to_string(*server) + ", then " +
                  start_command(layout())}});
        add_claims(status);
        return status;
    }

    const consensus::SharedState& state = *view->state;
    agent::Known known{state.desired.size(), state.lease.holder, state.record};
    known.vacant = state.desired.vacant;
    known.acceptors = view->acceptors;
    const bool pauses = is_paused(layout());
    if (pauses) known.desired = 0;
    for (const auto& [replica, server] : state.servers)
        if (!pauses || is_held(layout().of_replica(replica).agent_lock(replica)))
            known.agents.push_back(replica);
    ClusterStatus status = cluster_status(layout(), prompt(), known, answers);
    // A server that went on from an older copy of its disk has the ids of this cluster.
    for (MemberReport& member : status.members)
        if (const std::string* address = view->addresses.find(member.ordinal);
            address != nullptr && *address == view->split_from)
            member.serves_without_agent = false;
    // Only etcd and the agents can resolve the names of the member list.
    for (MemberReport& member : status.members) {
        if (local_.options.is_adopted || local_.options.is_on_loopback) break;
        if (const auto* server = state.servers.find(member.ordinal)) member.name = server->name;
        const std::string* address = view->addresses.find(member.ordinal);
        member.client_url =
            address == nullptr ? "" : servers::url_of(*address, local_.options.port_base);
    }
    const std::vector<Ordinal> gone = majority_without_directory(layout(), *view);
    if (view->missing.empty()) view->missing = gone;
    // Neither patience nor the network helps then, although their members serve for a moment more.
    if (!gone.empty())
        std::erase_if(status.problems, [](const Finding& one) {
            return one.topic == Topic::outage || one.topic == Topic::member;
        });
    for (Finding& one : status.problems)
        if (!name_failing_disk(one, layout()) && !name_failing_agent(one, *view))
            name_silent_server(one, layout(), *view, doubts());
    add_problems_of_trust(layout(), *view, status);
    if (local_.options.is_adopted)
        add_problems_of_owners_files(layout(), local_.self.replica, status);
    else if (!local_.options.is_on_loopback)
        add_former_addresses(status);
    const auto awaited = view->is_confirmed ? std::nullopt : servers::awaited_others(layout());
    if (const auto problem =
            view->given_up_by ? problem_of_given_up(*view, prompt(), layout())
            : awaited
                ? problem_of_old_copy(*awaited)
                : problem_of_servers(*view, gone.empty() ? status.members : agent::MemberReports(),
                                     doubts(), layout().is_of_up(), takes_over_by_plan())) {
        // The agents' advice needs a record that can be written.
        std::erase_if(status.problems,
                      [](const Finding& one) { return one.topic == Topic::quorum; });
        status.problems.push_back(*problem);
        status.parked.reset();
        status.quorum_lost = std::ranges::none_of(status.members, agent::serves_clients);
        status.phase = status.quorum_lost ? agent::Phase::quorum_lost : agent::Phase::degraded;
    }
    add_claims(status);
    return status;
}

std::optional<std::string> ServerRemote::refusal_of_give_up(const std::vector<Ordinal>& lost,
                                                            const consensus::ServerView& view) {
    const auto seen = status();
    if (!seen) return text_of(seen.error()) + ", so none was given up";
    const Doubts untrusted = doubts();
    const auto refusal =
        consensus::refusal_of_give_up(lost, view, signs_of_life(seen->members, untrusted));
    if (!refusal) return std::nullopt;
    const std::string still_runs = ", so none was given up; run " + command("status") +
                                   ", or switch that server off and repeat this";
    switch (refusal->cause) {
        case GiveUpCause::majority_answers:
            return "a majority of the servers answers, so none was given up; " +
                   (layout().is_of_up()
                        ? "quorate up replaces a lost server by itself"
                        : "for a lost server, run " + command("server remove NAME"));
        case GiveUpCause::others_are_missing:
            return "you named " + servers::names_of_servers(*view.state, lost) +
                   ", and the missing servers are " +
                   servers::names_of_servers(*view.state, view.missing) +
                   "; name all of these and no other, or bring one back";
        case GiveUpCause::server_serves:
            return describe_unreachable(view, refusal->server) + still_runs;
        case GiveUpCause::server_is_untrusted:
            break;
    }
    return describe_doubt(view, refusal->server, untrusted.at(refusal->server)) + still_runs;
}

Result<void> ServerRemote::check_may_rebuild() const {
    const bool is_of_up = layout().is_of_up();
    if (const auto view = servers::ask_view(layout());
        view && problem_of_servers(*view, {}, {}, is_of_up)) {
        // Other threads may be using the doors of this object.
        ServerRemote caller(layout());
        const ClusterStatus seen = QUORATE_TRY(caller.status());
        const Finding problem = *problem_of_servers(*view, seen.members, caller.doubts(), is_of_up);
        return refused(problem.what + "; " + spell(prompt(), problem.next_step), "");
    }
    return {};
}

Result<std::unique_ptr<questions::Line>> ServerRemote::line_to(Ordinal replica) const {
    if (is_here(replica) || (layout().is_of_up() && !running_server(layout().of_replica(replica))))
        return LocalRemote::line_to(replica);
    // A door refuses only a path that it does not know.
    return std::make_unique<questions::DoorLine>([this, replica](std::string body, Span deadline) {
        return with_cause_by_kind(FailureCause::unsupported, FailureCause::unreachable,
                                  post(replica, servers::question_path, std::move(body), deadline,
                                       questions::reply_size_max));
    });
}

}  // namespace quorate::cli
