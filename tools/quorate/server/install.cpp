#include "tools/quorate/server/install.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iostream>

#include "adapters/base/wording.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/process/pid_file.hpp"
#include "adapters/questions/ask_status.hpp"
#include "adapters/server/announcements.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/server.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/server/new_addresses.hpp"
#include "tools/quorate/server/replacement.hpp"
#include "tools/quorate/server/roster.hpp"
#include "tools/quorate/systemd/service.hpp"

namespace quorate::cli {
namespace {

constexpr const char* service_user = "quorate";
constexpr const char* unit_file = service_unit_file;

constexpr const char* unit_template =
    R"(# Written by quorate server install. To change it, use systemctl edit quorate.
[Unit]
Description=Quorate server: one member of an etcd cluster
After=network-online.target
Wants=network-online.target
RequiresMountsFor=@DIR@
StartLimitIntervalSec=0

[Service]
User=quorate
# It is ready when its member votes, which may need other servers first.
Type=notify
TimeoutStartSec=infinity
# A new disk belongs to root.
ExecStartPre=+install --directory --owner=quorate --group=quorate --mode=700 @DIR@
ExecStart=@PROGRAM@ server --dir @DIR@ --config-dir /etc/quorate/service --hosts-file /run/quorate/hosts
# A reload starts the Quorate that is installed now, and restarts no etcd.
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
# The server stops its etcd itself. After a crash, the next one reattaches it.
KillMode=process
TimeoutStopSec=5min
# Exit code 2 is wrong input, which a restart cannot fix.
Restart=on-failure
RestartPreventExitStatus=2
# A reload ends a server that is still joining.
RestartForceExitStatus=SIGHUP
RestartSec=5s
# As a kubelet: on a machine that also runs pods, the kernel kills those first.
OOMScoreAdjust=-999

# etcd finds the other servers in a hosts file of its own.
RuntimeDirectory=quorate
RuntimeDirectoryMode=0700
RuntimeDirectoryPreserve=restart
ExecStartPre=/bin/sh -c 'test -e /run/quorate/hosts || cat /etc/hosts >/run/quorate/hosts'
ExecStartPre=-/bin/sh -c 'cd /run/quorate; test -e hosts.nsswitch || test ! -e /etc/nsswitch.conf || sed "s/^hosts:/hosts: files /" /etc/nsswitch.conf >hosts.nsswitch'
BindReadOnlyPaths=-/run/quorate/hosts:/etc/hosts -/run/quorate/hosts.nsswitch:/etc/nsswitch.conf
Environment=XDG_RUNTIME_DIR=/run/quorate

# The sandbox. A backup store and the directory of a client may be anywhere that the user can write,
# except in /etc, /home, /tmp and /usr.
ProtectSystem=full
ReadWritePaths=-/etc/quorate/service -@DIR@
ProtectHome=yes
PrivateTmp=yes
CapabilityBoundingSet=
NoNewPrivileges=yes
PrivateDevices=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
LockPersonality=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM
UMask=0077

[Install]
WantedBy=multi-user.target
)";

Result<void> check_installation(const ServerArguments& arguments, const machine::Layout& layout) {
    QUORATE_TRY(must_not_be_adopted(layout));
    if (!can_be_root())
        return refused("needs root; run it with sudo, or run quorate server in the foreground",
                       "server install");
    // sd_booted(3)
    if (!present("/run/systemd/system"))
        return refused("systemd does not run here; let your own supervisor run quorate server",
                       "server install");
    if (present(installed_dir_link) && layout.root() != service_dir())
        return refused("the installed server has its data in " + service_dir() +
                           "; leave the option out, or run quorate server uninstall first",
                       "--dir " + layout.root().string());
    // It would wait for the remembered servers.
    if (awaits_rejoining(layout) && arguments.founds && arguments.options.doors.empty())
        return refused(std::string("this machine remembers a cluster, and joins it by itself. ") +
                           servers::all_disks_lost_step,
                       "--cluster-init");
    if (!has_server(layout) || !arguments.options.etcd.empty()) {
        const process::EtcdBinary etcd = QUORATE_TRY(process::find_etcd(arguments.options.etcd));
        QUORATE_TRY(check_service_can_use(etcd.path));
    }
    QUORATE_TRY(check_service_can_use(installed_program()));
    QUORATE_TRY(check_service_can_use(layout.root()));
    QUORATE_TRY(check_no_store_is_overlooked(arguments, layout));
    QUORATE_TRY(machine::parse_assignments(arguments.settings));
    return check_place_is_roots(layout);
}

Result<SystemUser> user_of_service() {
    if (::getpwnam(service_user) == nullptr)
        QUORATE_TRY(
            run_tool({"useradd", "--system", "--user-group", "--no-create-home", "--home-dir",
                      "/nonexistent", "--shell", "/usr/sbin/nologin", service_user}));
    const passwd* user = ::getpwnam(service_user);
    if (user == nullptr) return refused("there is no such user", service_user);
    return SystemUser{user->pw_uid, user->pw_gid};
}

// Where a service has been before, the command founds or joins as its user. Elsewhere it is root
// until the files are complete, and so can read the first data wherever that is.
Result<void> prepare_directories(const machine::Layout& layout) {
    if (::geteuid() == 0) return {};
    const SystemUser user = QUORATE_TRY(user_of_service());
    QUORATE_TRY(act_as_service(layout, user));
    QUORATE_TRY(give_data_directory(layout, user));
    return give_config_directory(user);
}

std::optional<servers::ServerOptions> options_in(const machine::Layout& layout) {
    const auto server = servers::read_local_server(layout);
    return server ? std::optional(server->options) : std::nullopt;
}

bool runs_this_program(pid_t pid) {
    std::error_code gone;
    return std::filesystem::equivalent("/proc/" + std::to_string(pid) + "/exe", installed_program(),
                                       gone);
}

// False: the unit was as it should be.
Result<bool> install_unit(const machine::Layout& layout) {
    const std::string text = unit_text(installed_program(), layout.root());
    const bool was_in_place = read_file(unit_file).value_or(std::nullopt) == text &&
                              run_tool({"systemctl", "--quiet", "is-enabled", "quorate"});
    // An earlier command may have been killed before systemd had read the file.
    QUORATE_TRY(write_unit_file(unit_file, text));
    QUORATE_TRY(run_tool({"systemctl", "--quiet", "enable", "quorate"}));
    return !was_in_place;
}

// A reload restarts the agent, so a command that is only repeated causes none. False: the service
// ran as it should.
Result<bool> start_service(const machine::Layout& layout, bool has_new_options) {
    const SystemUser user = QUORATE_TRY(user_of_service());
    QUORATE_TRY(give_to_service(layout, user));
    const bool has_new_unit = QUORATE_TRY(install_unit(layout));
    // A server that waits for the others is still starting for systemd, which would reload it only
    // after that.
    if (const auto pid = running_server(layout); pid && *pid > 1) {
        if (!has_new_options && runs_this_program(*pid)) return has_new_unit;
        if (::kill(*pid, SIGHUP) == 0) return true;
    }
    QUORATE_TRY(run_tool({"systemctl", "--no-block", "start", "quorate"}));
    return true;
}

// 0: none runs.
pid_t running_agent(const machine::Layout& layout) {
    const auto server = servers::read_local_server(layout);
    if (!server || !is_held(layout.agent_lock(server->self.replica))) return 0;
    const auto agent = process::read_pid_file(layout.agent_pid(server->self.replica));
    return agent ? agent->pid : 0;
}

// A server starts its agent only after it has opened its port and issued its certificates.
Result<void> await_next_agent(const machine::Layout& layout, pid_t former, Span timeout) {
    const auto is_replaced = [&] {
        const auto server = servers::read_local_server(layout);
        const pid_t agent = running_agent(layout);
        return server && agent != 0 && agent != former &&
               agent::ask_status(layout, server->self.replica);
    };
    if (Polling(timeout, milliseconds(100)).until(is_replaced)) return {};
    return failure_of(FailureCause::timed_out,
                      "the server does not run with its new options yet; see " +
                          ServerRemote(layout).command("status") + ", and repeat this command");
}

// A service that tries to join by itself holds the ports that this command needs.
Result<servers::StartOutcome> join_in_place_of_service(const ServerArguments& arguments) {
    std::cout << "stopping the service to join in its place; after an interruption, repeat this "
                 "command"
              << std::endl;
    QUORATE_TRY(run_tool({"systemctl", "stop", "quorate"}));
    const auto outcome = start_server(arguments);
    if (outcome) return outcome;
    const auto not_joined = printed_now(outcome.error());
    if (auto started = run_tool({"systemctl", "--no-block", "start", "quorate"}); !started)
        warn(text_of(started.error()));
    return not_joined;
}

Result<Outcome> leave_as_the_last(const machine::Layout& layout, Span timeout) {
    const auto acceptor = servers::read_acceptor(layout).value_or(std::nullopt);
    if (acceptor && acceptor->accepted && acceptor->accepted->state.servers.size() > 1)
        return bad_input("--end-cluster: the cluster has " +
                         std::to_string(acceptor->accepted->state.servers.size()) +
                         " servers; leave the option out");
    std::cout << "the cluster ends; its data of "
              << render_size(allocated_below(layout.root()).value_or(0)) << " is kept" << std::endl;
    return leave_alone(layout, timeout);
}

// Another directory than the default ones must show that a server was there, or it may be mistyped.
bool has_nothing_to_uninstall(const machine::Layout& layout) {
    if (!installed_dir().empty() || has_server(layout) || layout.is_of_up() ||
        machine::layout_at(layout.root()).is_of_up())
        return false;
    return layout.root() == normal_path(working_dir) || layout.root() == default_service_dir ||
           present(servers::former_servers(layout));
}

Result<void> remove_service() {
    if (present(unit_file)) {
        const AsRoot root;
        QUORATE_TRY(run_tool({"systemctl", "--quiet", "disable", "--now", "quorate"}));
        QUORATE_TRY(remove_tree(unit_file));
        QUORATE_TRY(run_tool({"systemctl", "daemon-reload"}));
    }
    return forget_service();
}

}  // namespace

std::string service_dir() {
    const std::string installed = installed_dir();
    return installed.empty() ? default_service_dir : installed;
}

std::string unit_text(const std::filesystem::path& program, const std::filesystem::path& dir) {
    std::string text = unit_template;
    for (const auto& [mark, value] : {std::pair(std::string("@PROGRAM@"), program.string()),
                                      std::pair(std::string("@DIR@"), dir.string())})
        for (std::size_t at = 0; (at = text.find(mark, at)) != text.npos; at += value.size())
            text.replace(at, mark.size(), value);
    return text;
}

Result<void> await_vote(const machine::Layout& layout, Span timeout, const std::string& unit) {
    ServerRemote target(layout);
    Progress progress(std::cout);
    progress.note_beginning();
    for (Polling polling(timeout, milliseconds(200)); polling.next();) {
        const ClusterStatus status = target.status().value_or(ClusterStatus());
        const auto voters =
            std::ranges::count(status.members, agent::Role::voter, &MemberReport::role);
        for (const MemberReport& member : status.members)
            if (target.is_here(member.ordinal) && member.ready &&
                member.role == agent::Role::voter) {
                std::cout << "server " << member.name << " serves: "
                          << servers::tolerance_of(static_cast<std::uint32_t>(voters)) << std::endl;
                return {};
            }
        progress.show_problems(status);
    }
    return failure_of(FailureCause::timed_out,
                      "the server is installed, and does not serve yet; see " +
                          target.command("status") + " and journalctl --unit " + unit);
}

Result<Outcome> install_server(ServerArguments arguments) {
    const machine::Layout layout = directory_for_root(arguments.dir);
    QUORATE_TRY(as_input(check_installation(arguments, layout)));
    QUORATE_TRY(as_input(prepare_directories(layout)));
    arguments.options.config_dir = service_config_dir;
    QUORATE_TRY(check_addresses_can_change(layout, arguments.options));
    const auto options_before = options_in(layout);
    const pid_t agent_before = running_agent(layout);
    const auto outcome =
        QUORATE_TRY(awaits_rejoining(layout) && !has_server(layout) && present(unit_file)
                        ? join_in_place_of_service(arguments)
                        : start_server(arguments));
    // An earlier command may have been killed after it had written the options.
    const bool names_address =
        !arguments.options.bind.empty() || !arguments.options.advertise.empty();
    const bool needs_restart = names_address && etcd_has_former_addresses(layout);
    const bool has_new_options = needs_restart || options_in(layout) != options_before;
    const bool has_started = QUORATE_TRY(start_service(layout, has_new_options));
    if (needs_restart || (has_new_options && agent_before != 0))
        QUORATE_TRY(await_next_agent(layout, agent_before, arguments.timeout));
    if (needs_restart) QUORATE_TRY(restart_at_new_addresses(layout, arguments.timeout));
    if (outcome == servers::StartOutcome::joined)
        std::cout << "joining: this server copies the data, and then votes" << std::endl;
    QUORATE_TRY(await_vote(layout, arguments.timeout, "quorate"));
    // No other command prints these options, and the first attempt may have been killed.
    const bool has_founded =
        outcome == servers::StartOutcome::founded || began_with_former_store(arguments, layout);
    const Outcome installed = Outcome{has_started || outcome != servers::StartOutcome::was_a_server}
                                  .with("founded", outcome == servers::StartOutcome::founded)
                                  .with("joined", outcome == servers::StartOutcome::joined);
    if (!has_founded || !arguments.options.doors.empty()) return installed;
    const std::string options = QUORATE_TRY(options_for_other_members(arguments));
    return installed.with("token", QUORATE_TRY(print_invitation(layout, {}, options)).text);
}

Result<Outcome> uninstall_server(const machine::Layout& layout, Leaving leaving, Span timeout) {
    QUORATE_TRY(must_not_be_adopted(layout));
    const bool has_unit = is_installed(layout);
    if (has_unit && !can_be_root())
        return bad_input("server uninstall: needs root; run it with sudo");
    const bool has_left = servers::is_marked_as_removed(layout);
    if (!has_unit && !has_left && has_nothing_to_uninstall(layout))
        return unchanged("no server is installed on this machine");
    if (!has_unit && !has_left) QUORATE_TRY(must_be_a_server(layout));
    Outcome left;
    if (has_server(layout) || has_left) {
        left = QUORATE_TRY(has_left || leaving == Leaving::alone ? leave_alone(layout, timeout)
                           : leaving == Leaving::as_the_last ? leave_as_the_last(layout, timeout)
                                                             : leave_cluster(layout, timeout));
    }
    if (!has_unit) return left;
    QUORATE_TRY(remove_service());
    QUORATE_TRY(servers::unmark(layout));
    return changed(std::string("the service is removed; the user ") + service_user + " and " +
                   layout.root().string() + " are kept");
}

}  // namespace quorate::cli
