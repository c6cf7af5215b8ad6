// quorate adopt: takes over the etcd that a unit of systemd runs on this machine, and gives it back
// (tools/quorate/adopt).
#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <iostream>

#include "adapters/base/environment.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/server/adopting.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/adopt/member_adoption.hpp"
#include "tools/quorate/adopt/new_member.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/server/install.hpp"
#include "tools/quorate/server/start.hpp"
#include "tools/quorate/systemd/pod_unit.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr const char* adoption_lock = "/run/quorate-adopt.lock";
// kubeadm gives etcd's metrics the port 2381.
constexpr std::uint16_t port_base_beside_kubeadm = 12379;

struct AdoptArguments {
    std::string unit;
    std::string dir = service_dir();
    agent::OwnersAccess access;
    std::uint32_t port_base = 0;  // 0: not given
    std::string etcd;
    std::string output = "text";
    std::string token;
    std::string join_token;
    bool is_forced = false;
    bool founds = false;
    std::vector<std::string> doors;
    bool describes = false;
    Duration timeout = "5m";
    std::vector<std::string> command;
};

agent::OwnersAccess with_absolute_paths(agent::OwnersAccess access) {
    for (std::string* path : {&access.cacert, &access.cert, &access.key, &access.password_file})
        if (!path->empty()) *path = normal_path(*path);
    return access;
}

// Only root can read the variables of another user's process, and change a unit.
Result<EtcdUnit> unit_of(const AdoptArguments& arguments, const std::string& verb) {
    if (!can_be_root()) return bad_input("adopt " + verb + ": needs root; run it with sudo");
    if (arguments.access.user.find_first_of(" \t\n\"'\\$%;") != std::string::npos)
        return bad_input("--user " + arguments.access.user +
                         ": a unit of systemd cannot name this user");
    ::signal(SIGPIPE, SIG_IGN);  // OpenSSL may write to a connection that is closed
    return with_cause(FailureCause::refusal, arguments.etcd.empty() ? EtcdUnit::find(arguments.unit)
                                                                    : EtcdUnit::for_static_pod());
}

std::uint16_t port_base_of(const AdoptArguments& arguments, const EtcdUnit& unit) {
    if (arguments.port_base != 0) return static_cast<std::uint16_t>(arguments.port_base);
    return unit.replaces_pod() ? port_base_beside_kubeadm : servers::default_port_base;
}

Result<AdoptionPlan> plan_of(const AdoptArguments& arguments, const EtcdUnit& unit) {
    return plan_adoption(unit, with_absolute_paths(arguments.access),
                         directory_for_root(arguments.dir), port_base_of(arguments, unit));
}

std::string apply_command(const AdoptArguments& arguments, const std::string& token) {
    std::string line = "sudo quorate adopt apply --approve " + token;
    if (!arguments.unit.empty()) line += " --unit " + as_word(arguments.unit);
    if (arguments.dir != default_service_dir) line += in_dir(directory_for_root(arguments.dir));
    if (arguments.port_base != 0) line += " --port-base " + std::to_string(arguments.port_base);
    for (const std::string& word : access_words(with_absolute_paths(arguments.access)))
        line += " " + as_word(word);
    return line;
}

Result<void> plan_verb(const AdoptArguments& arguments) {
    const auto unit = QUORATE_TRY(unit_of(arguments, "plan"));
    if (unit.has_drop_in())
        return failure_of(FailureCause::refusal,
                          unit.name() +
                              ": starts Quorate already; see quorate status. If an adoption "
                              "was interrupted, run quorate adopt apply or quorate adopt undo");
    const auto plan = QUORATE_TRY(with_cause(FailureCause::refusal, plan_of(arguments, unit)));
    print_adoption_plan(plan, directory_for_root(arguments.dir),
                        apply_command(arguments, plan.token), arguments.output);
    return {};
}

// A command that is repeated has no plan, and the first attempt may have printed nothing.
bool is_first_of_several(const AdoptArguments& arguments, const AdoptionRequest& request) {
    if (request.plan) return !request.plan->has_agents && request.plan->members.size() > 1;
    const auto accepted = servers::accepted_proposal(directory_for_root(arguments.dir));
    return !arguments.token.empty() && arguments.join_token.empty() && accepted &&
           is_adopting(accepted->state.record);
}

// Returns the token.
Result<std::string> print_command_for_others(const AdoptArguments& arguments) {
    const machine::Layout layout = directory_for_root(arguments.dir);
    const auto accepted = servers::accepted_proposal(layout);
    std::uint32_t others = 0;
    if (accepted)
        for (const Ordinal replica : accepted->state.desired.ordinals())
            if (!accepted->state.servers.contains(replica)) ++others;
    const auto token = QUORATE_TRY(join_token_of(layout, {.machines = std::max(others, 1U)}));
    std::cout << "Within an hour, run this on the machine of each other member:\n  "
              << apply_command(arguments, arguments.token) << " --token " << token.text
              << std::endl;
    return token.text;
}

Result<AdoptionRequest> request_to_apply(const AdoptArguments& arguments, const EtcdUnit& unit) {
    AdoptionRequest request{.access = with_absolute_paths(arguments.access),
                            .port_base = port_base_of(arguments, unit)};
    if (!arguments.join_token.empty())
        request.join_token = QUORATE_TRY(servers::parse_token(arguments.join_token, "--token"));
    if (unit.has_drop_in()) return request;
    request.plan = QUORATE_TRY(plan_of(arguments, unit));
    if (arguments.token == request.plan->token) return request;
    return refused(arguments.token.empty()
                       ? "is missing; quorate adopt plan prints it"
                       : "is not that of the cluster as it is now: its members or kubeadm-config "
                         "have changed, or it is another one; run quorate adopt "
                         "plan again",
                   "--approve");
}

bool has_nothing_to_undo(const AdoptArguments& arguments, const EtcdUnit& unit) {
    return !unit.has_drop_in() && !present(kubeadm::kept_directory) &&
           !present(directory_for_root(arguments.dir).adopted_members());
}

// Whether the unit runs a server already, so that nothing is restarted.
bool runs_adopted_member(const AdoptArguments& arguments, const EtcdUnit& unit) {
    const auto state = unit.state();
    return state && state->configured == Manager::quorate && state->running == Manager::quorate &&
           has_server(directory_for_root(arguments.dir));
}

Result<machine::FileLock> lock_for_change(const EtcdUnit& unit) {
    const AsRoot root;
    auto lock = machine::FileLock::attempt(adoption_lock);
    if (!lock)
        return failure_of(FailureCause::refusal,
                          "another quorate adopt runs on this machine; wait for it");
    QUORATE_TRY(unit.load_what_is_written());
    return std::move(*lock);
}

Result<Outcome> hand_over_verb(const AdoptArguments& arguments, Manager goal) {
    const auto unit = QUORATE_TRY(unit_of(arguments, goal == Manager::quorate ? "apply" : "undo"));
    const auto lock = QUORATE_TRY(lock_for_change(unit));
    if (goal == Manager::owner && has_nothing_to_undo(arguments, unit))
        return unchanged(
            unit.name() +
            " is not adopted, so there is nothing to undo; if quorate server list has it on "
            "another "
            "machine, repeat the quorate adopt apply that was interrupted, and undo that");
    const Outcome outcome{goal == Manager::owner || !runs_adopted_member(arguments, unit)};
    AdoptionRequest request{.goal = Manager::owner, .is_forced = arguments.is_forced};
    if (goal == Manager::quorate)
        request = QUORATE_TRY(with_cause(FailureCause::refusal, request_to_apply(arguments, unit)));
    request.timeout = arguments.timeout;
    QUORATE_TRY(hand_over_member(unit, directory_for_root(arguments.dir), request));
    if (goal == Manager::owner || !is_first_of_several(arguments, request)) return outcome;
    return outcome.with("token", QUORATE_TRY(print_command_for_others(arguments)));
}

Result<Outcome> add_member_verb(const AdoptArguments& arguments) {
    if (arguments.unit.empty() && arguments.etcd.empty())
        return bad_input("adopt add: needs --unit, such as etcd");
    if (!arguments.founds && arguments.doors.empty())
        return bad_input(
            "adopt add: needs --cluster-init or --server; quorate token create "
            "prints the command for an existing cluster");
    const auto unit = QUORATE_TRY(unit_of(arguments, "add"));
    const auto lock = QUORATE_TRY(lock_for_change(unit));
    ServerArguments server;
    server.dir = arguments.dir;
    server.founds = arguments.founds;
    server.options.doors = arguments.doors;
    server.token = arguments.join_token;
    server.timeout = arguments.timeout;
    server.port_base = arguments.port_base;
    server.options.etcd = arguments.etcd;
    const Outcome outcome{!runs_adopted_member(arguments, unit)};
    QUORATE_TRY((arguments.etcd.empty() ? add_member : add_kubeadm_node)(
        unit, with_absolute_paths(arguments.access), std::move(server), arguments.timeout));
    return outcome;
}

Result<void> run_verb(const AdoptArguments& arguments) {
    std::error_code error;
    auto etcd = QUORATE_TRY(
        as_input(agent::OwnersEtcd::of({arguments.unit, arguments.command, whole_environment(),
                                        std::filesystem::current_path(error), arguments.access})));
    // With this exit code, systemd does not start the unit again.
    if (arguments.describes) {
        QUORATE_TRY(as_input(describe_start(etcd)));
        return bad_input("has only read its options; quorate adopt add goes on from here");
    }
    QUORATE_TRY(as_input(etcd.check_options()));
    ServerArguments server;
    server.dir = arguments.dir;
    server.options.config_dir = service_config_dir;
    server.options.etcd = arguments.command.front();
    server.adopted = std::move(etcd);
    server.own_words = {"quorate",      "adopt", "run",        "--unit",
                        arguments.unit, "--dir", arguments.dir};
    std::ranges::move(access_words(arguments.access), std::back_inserter(server.own_words));
    server.own_words.emplace_back("--");
    std::ranges::copy(arguments.command, std::back_inserter(server.own_words));
    const Result<void> served = serve(server);
    // After `kubeadm reset` the machine must be free for any cluster.
    const machine::Layout layout(arguments.dir);
    if (!kubeadm::replaces_static_pod(server.adopted->start()) ||
        !servers::is_marked_as_removed(layout) ||
        next_node_step(kubeadm::examine_node()) != NodeStep::leave)
        return served;
    QUORATE_TRY(remove_pod_unit());
    QUORATE_TRY(servers::unmark(layout));
    QUORATE_TRY(forget_pod_unit());
    return forget_service();
}

void add_access_options(const Verb& verb, agent::OwnersAccess& access) {
    verb.add_option("--cacert", access.cacert,
                    "CA of etcd's client port; default: the one that the member trusts");
    const Option cert = verb.add_option("--cert", access.cert,
                                        "client certificate for the agents; default: the member's");
    verb.add_option("--cert-key", access.key, "key of that certificate").needs("--cert");
    cert.needs("--cert-key");
    const Option user = verb.add_option("--user", access.user, "an etcd user with the role root");
    verb.add_option("--password-file", access.password_file, "file with the password of that user")
        .needs("--user");
    user.needs("--password-file");
}

}  // namespace

void add_adopt(const Verb& program) {
    auto arguments = std::make_shared<AdoptArguments>();
    const Verb adopt = program.add_verb(
        "adopt", "takes over the etcd that systemd or kubeadm runs on this machine");
    const Verb plan = adopt.add_verb("plan", "checks the etcd, and says what an adoption changes");
    const Verb apply = adopt.add_verb("apply", "restarts this member under an agent, on its data");
    const Verb undo =
        adopt.add_verb("undo", "gives this member back to its unit or its static pod");
    const Verb add =
        adopt.add_verb("add", "founds or joins a cluster with a unit whose etcd has no data yet");
    const Verb run = adopt.add_verb("run", "runs an adopted member; its unit starts this");
    for (const Verb& verb : {plan, apply, undo, add, run}) {
        verb.add_option("--unit", arguments->unit, "unit of the etcd; default: of the only one");
        verb.add_option("--dir", arguments->dir, "directory for Quorate's files").show_default();
    }
    for (const Verb& verb : {plan, apply, add, run})
        add_access_options(verb, arguments->access);
    for (const Verb& verb : {plan, apply, add})
        verb.add_option("--port-base", arguments->port_base,
                        "Quorate takes the ports 2 to 4 above it, on all machines; default: 2379, "
                        "with kubeadm 12379")
            .in_range(1U, 65'531U);
    for (const Verb& verb : {apply, undo, add})
        verb.add_option("--timeout", arguments->timeout, "how long to wait").show_default();
    add_output(plan, arguments->output);
    apply.add_option("--approve", arguments->token, "id of the plan to carry out");
    apply.add_option("--token", arguments->join_token,
                     "for all members but the first: from quorate token create on an adopted one");
    add.add_flag("--cluster-init", arguments->founds, "found a new cluster");
    add.add_list(
           "--server", [arguments](const std::string& door) { arguments->doors.push_back(door); },
           "the machine of another member, as https://HOST:2382")
        .excludes({"--cluster-init"});
    add.add_option("--token", arguments->join_token, "from quorate token create there")
        .needs("--server");
    add.add_option("--etcd", arguments->etcd,
                   "for a new node of kubeadm, which has no unit: etcd binary, or a bundled "
                   "release such as 3.5")
        .needs("--server")
        .excludes({"--unit"});
    run.add_flag(describe_option, arguments->describes, "only note the options, for adopt add");
    undo.add_flag("--force", arguments->is_forced,
                  "wait for no other member or agent, even if writes then fail for a while");
    run.add_option("command", arguments->command, "etcd and its flags, after --").required();
    plan.runs([arguments] { return plan_verb(*arguments); });
    runs_change(apply, [arguments] { return hand_over_verb(*arguments, Manager::quorate); });
    runs_change(undo, [arguments] { return hand_over_verb(*arguments, Manager::owner); });
    runs_change(add, [arguments] { return add_member_verb(*arguments); });
    run.runs([arguments] { return run_verb(*arguments); });
}

}  // namespace quorate::cli
