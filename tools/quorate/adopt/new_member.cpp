#include "tools/quorate/adopt/new_member.hpp"

#include <unistd.h>

#include <array>
#include <iostream>

#include "adapters/base/address.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/in_memory.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/etcd/errors.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/etcd/user_admin.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/server/adopting.hpp"
#include "adapters/server/directory.hpp"
#include "tools/quorate/adopt/member_adoption.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/server/install.hpp"
#include "tools/quorate/systemd/pod_unit.hpp"

namespace quorate::cli {
namespace {

constexpr Span description_pause = milliseconds(50);
constexpr Span member_deadline = seconds(10);

machine::Layout description_directory() {
    return machine::Layout(std::filesystem::path(service_config_dir) / "unit");
}

// The unit's user has written the description, so the program and the access, which root
// puts into the unit, are not taken from there.
Result<agent::OwnersEtcd> ask_unit(const EtcdUnit& unit, const agent::OwnersAccess& access,
                                   const machine::Layout& layout, Span timeout) {
    const std::filesystem::path program = QUORATE_TRY(unit.program());
    const machine::Layout described = description_directory();
    const SystemUser user = QUORATE_TRY(unit.user());
    QUORATE_TRY(give_to_service(layout, user));
    QUORATE_TRY(remove_tree(described.root()));
    std::vector<std::string> words = run_words(unit, layout);
    words.emplace_back(describe_option);
    QUORATE_TRY(unit.start_quorate_with(words));
    QUORATE_TRY(unit.restart());
    Polling(timeout, description_pause).until([&] {
        const auto state = unit.state();
        return state && state->has_failed;
    });
    auto read = agent::read_owners_etcd(described);
    QUORATE_TRY(remove_tree(described.root()));
    const auto etcd = QUORATE_TRY(std::move(read));
    if (!etcd) return refused("cannot start; see journalctl --unit " + unit.name(), unit.name());
    agent::OwnersStart start = etcd->start();
    start.command.front() = program;
    start.access = access;
    return agent::OwnersEtcd::of(std::move(start));
}

Result<void> check_has_no_data(const agent::OwnersEtcd& etcd) {
    const std::filesystem::path data = etcd.data_directory();
    DiskReport disk;
    QUORATE_TRY(disk::examine_etcd(data, disk, etcd.wal_directory()));
    if (disk.shape != DiskShape::empty)
        return refused(
            "holds data of etcd; start the unit and run quorate adopt plan, or move the data away",
            data);
    if (disk::is_in_memory(data)) return refused("is in memory; name a data-dir on a disk", data);
    return check_wal_directory(etcd);
}

Result<void> check_peer_host(const ReplicaAddress& member) {
    const std::string host = QUORATE_TRY(etcd::parse_url(member.peer_url)).host;
    if (!is_loopback(host) && servers::resolve(host)) return {};
    return refused(
        "is no address at which other machines find this one; correct "
        "initial-advertise-peer-urls",
        member.peer_url);
}

// With other certificates or another password, the member would be listed and never serve.
Result<void> check_members_accept(const agent::EtcdKeys& keys,
                                  const std::vector<ReplicaAddress>& members) {
    std::string trouble =
        "no member answers; if they serve, correct the certificates of this unit, "
        "or --cacert, --cert and --cert-key";
    for (const ReplicaAddress& member : members) {
        if (is_loopback(QUORATE_TRY(etcd::parse_url(member.peer_url)).host))
            return refused("has the peer URL " + member.peer_url +
                               ", which no other machine reaches; on its machine, run sudo quorate "
                               "adopt undo, and then the step that sudo quorate adopt plan prints",
                           "member " + member.name);
        const auto client = etcd::Client::create(
            {member.client_url, member.peer_url, "", keys.login}, keys.client, keys.peer);
        if (!client)
            return refused(
                "has TLS on other ports than this unit; give this one TLS on the same ports",
                "member " + member.name);
        const MemberStatus status = (*client)->status(member_deadline);
        if (!status.serves && !status.refuses_agents) continue;
        // Only the role root may read the users.
        const auto users = (*client)->auth_status({}, member_deadline);
        const auto* refusal = std::get_if<Refused>(&users);
        if (status.refuses_agents || (refusal != nullptr && etcd::is_about_users(*refusal)))
            return refused(
                "refuses the agents; give --user and --password-file of a user with the role root",
                "member " + member.name);
        if (std::holds_alternative<ContentHash>((*client)->peer_hash({}, {}, member_deadline)))
            return {};
        trouble = "the peer port of member " + member.name +
                  " does not accept this unit; correct its peer certificates, or open that port";
    }
    return refused(trouble, "the cluster");
}

// A command that is repeated must mean what the first one has made of this machine.
Result<void> check_is_repeated(const machine::Layout& layout, const agent::OwnersAccess& access,
                               const ServerArguments& server) {
    const std::string own = cluster_name(layout);
    if (!server.token.empty()) {
        const servers::Token token = QUORATE_TRY(servers::parse_token(server.token, "--token"));
        if (!token.cluster.empty() && token.cluster != own)
            return refused("is a server of cluster " + own + ", and the token is of " +
                               token.cluster +
                               "; run quorate adopt undo, stop the unit, and move its data away",
                           "this machine");
    }
    const auto noted = QUORATE_TRY(agent::read_owners_etcd(layout));
    if (!noted) return {};
    agent::OwnersAccess used = noted->start().access;
    const auto password =
        access.user.empty() ? Result<std::string>() : read_password(access.password_file);
    if (noted->keys().login && password == noted->keys().login->password)
        used.password_file = access.password_file;
    if (access_words(used) == access_words(access)) return {};
    return refused(
        "is a server already, with other certificates or another user or password; "
        "docs/servers/adopt.md says how to change them",
        "this machine");
}

Result<void> check_machine(const EtcdUnit& unit, const agent::OwnersAccess& access,
                           const machine::Layout& layout, bool founds) {
    if (QUORATE_TRY(unit.state()).running == Manager::owner)
        return refused("runs etcd; adopt that with quorate adopt plan, or stop the unit",
                       unit.name());
    if (servers::is_marked_as_removed(layout))
        return refused("its member was removed; run quorate adopt undo, and move its data away",
                       unit.name());
    if (founds && !access.user.empty() && access.user != etcd::root)
        return refused("a new cluster has only the user root", "--user " + access.user);
    QUORATE_TRY(unit.program());
    const SystemUser user = QUORATE_TRY(unit.user());
    QUORATE_TRY(check_server_directory(layout));
    QUORATE_TRY(act_as_service(layout, user));
    return check_user_can_read(access);
}

Result<void> describe_server(const ReplicaAddress& member, const std::string& etcd,
                             ServerArguments& server) {
    QUORATE_TRY(check_peer_host(member));
    server.new_member = member;
    std::vector<std::string> doors = std::move(server.options.doors);
    server.options = QUORATE_TRY(servers::adopters_options({member}, Ordinal{0}, 0));
    server.options.doors = std::move(doors);
    server.options.etcd = etcd;
    server.options.config_dir = service_config_dir;
    return {};
}

Result<agent::OwnersEtcd> describe_new_member(const EtcdUnit& unit,
                                              const agent::OwnersAccess& access,
                                              ServerArguments& server, Span timeout) {
    const machine::Layout layout = directory_for_root(server.dir);
    const agent::OwnersEtcd etcd = QUORATE_TRY(ask_unit(unit, access, layout, timeout));
    QUORATE_TRY(etcd.check_options());
    QUORATE_TRY(check_has_no_data(etcd));
    const ReplicaAddress member = QUORATE_TRY(etcd.address());
    QUORATE_TRY(describe_server(member, etcd.start().command.front(), server));
    server.check_members = std::bind_front(check_members_accept, etcd.keys());
    // The timings of the unit stay, as after an adoption.
    if (server.founds && !has_server(layout)) server.settings = {"election_timeout_max=1s"};
    return etcd;
}

// A machine that has become a server keeps its files, so that the command can be repeated.
Result<void> withdraw(const EtcdUnit& unit, const machine::Layout& layout, Failure why) {
    if (why.cause == FailureCause::input) why.cause = FailureCause::refusal;
    const auto withdrawn = printed_now(why);
    if (has_server(layout)) return withdrawn;
    remove_data_directory(layout);
    for (const Result<void>& undone :
         {unit.start_etcd_itself(), unit.forget_failures(), forget_service()})
        if (!undone) warn(text_of(undone.error()));
    return withdrawn;
}

Result<void> require_root_password(const machine::Layout& layout) {
    const auto owners = QUORATE_TRY(agent::read_owners_etcd(layout));
    const auto accepted = servers::accepted_proposal(layout);
    if (!owners || !owners->keys().login || !accepted || accepted->state.admissions > 1) return {};
    const agent::EtcdKeys& keys = owners->keys();
    const auto client = QUORATE_TRY(etcd::Client::create(
        {.client_url = owners->client_url(), .peer_url = "", .login = keys.login}, keys.client));
    const auto answer = client->auth_status({}, member_deadline);
    if (const auto* status = std::get_if<etcd::AuthStatus>(&answer); status && status->enabled)
        return {};
    const auto users = QUORATE_TRY(etcd::UserAdmin::at({owners->client_url(), keys.client}));
    QUORATE_TRY(users.require_root_password(keys.login->password));
    std::cout << "authentication is on, with the user root" << std::endl;
    return {};
}

Result<void> start_new_member(const EtcdUnit& unit, const agent::OwnersAccess& access,
                              ServerArguments& server, Span timeout) {
    const machine::Layout layout = directory_for_root(server.dir);
    const auto etcd =
        with_cause(FailureCause::refusal, describe_new_member(unit, access, server, timeout));
    if (!etcd) return withdraw(unit, layout, etcd.error());
    if (const auto outcome = start_server(server); !outcome)
        return withdraw(unit, layout, outcome.error());
    const SystemUser user = QUORATE_TRY(unit.user());
    QUORATE_TRY(put_agent_into(unit, layout, *etcd, user));
    QUORATE_TRY(unit.enable());
    return unit.restart();
}

// As kubeadm names a member: by the host name in lower case.
Result<ReplicaAddress> member_of_new_node(const std::string& door) {
    std::array<char, 256> name{};
    ::gethostname(name.data(), name.size() - 1);
    for (char& letter : name)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    const std::string host =
        QUORATE_TRY(servers::parse_door(door, servers::default_port_base)).host;
    const std::string address = servers::address_towards(QUORATE_TRY(servers::resolve(host)));
    if (address.empty()) return refused("this machine has no route to it", "--server " + door);
    const servers::Ports ports(servers::default_port_base);
    return ReplicaAddress{name.data(), servers::url_of(address, ports.peer),
                          servers::url_of(address, ports.client)};
}

Result<void> check_new_node(const machine::Layout& layout, const agent::OwnersAccess& access,
                            const ServerArguments& server) {
    if (present(kubeadm::etcd_manifest))
        return refused("runs etcd here; adopt that with quorate adopt plan, or run kubeadm reset",
                       kubeadm::etcd_manifest);
    if (servers::is_marked_as_removed(layout))
        return refused("its member was removed; run quorate adopt undo, and repeat this",
                       "this machine");
    if (kubeadm::examine_node().was_reset)
        return refused(
            "was reset, and its member has not left yet; see quorate status on another node",
            "this machine");
    QUORATE_TRY(check_server_directory(layout));
    QUORATE_TRY(check_user_can_read(access));
    return has_server(layout) ? check_is_repeated(layout, access, server) : Result<void>();
}

// Data from before a reset may be there. The agent sets it aside, as after a lost directory.
Result<void> write_new_node(const EtcdUnit& unit, const agent::OwnersAccess& access,
                            const ServerArguments& server) {
    const machine::Layout layout = directory_for_root(server.dir);
    const auto shared = QUORATE_TRY(kubeadm::read_settings(layout));
    if (!shared || !shared->member)
        return refused(
            "was not adopted from kubeadm; write a unit for etcd, and name it with --unit in place "
            "of --etcd",
            "the cluster");
    const auto own = QUORATE_TRY(template_for(*server.new_member, *shared->member));
    QUORATE_TRY(issue_certificates(own, server.options.name, server.options.advertise));
    agent::OwnersStart start{
        unit.name(), own.arguments,
        QUORATE_TRY(kubeadm::parse_static_pod(own.manifest, kubeadm::settings_file(layout)))
            .environment,
        "/", access};
    start.command.insert(start.command.begin(), server.options.etcd);
    const agent::OwnersEtcd etcd = QUORATE_TRY(agent::OwnersEtcd::of(start));
    QUORATE_TRY(etcd.check_options());
    QUORATE_TRY(make_directory(etcd.data_directory()));
    QUORATE_TRY(write_pod_unit(start));
    QUORATE_TRY(replace_file(kubeadm::kept_manifest, own.manifest));
    if (const auto accepted = servers::accepted_proposal(layout);
        accepted && accepted->state.record)
        QUORATE_TRY(kubeadm::note_epoch_of_control_plane(accepted->state.record->epoch));
    return put_agent_into(unit, layout, etcd, QUORATE_TRY(unit.user()));
}

}  // namespace

Result<void> add_kubeadm_node(const EtcdUnit& unit, const agent::OwnersAccess& access,
                              ServerArguments server, Span timeout) {
    const machine::Layout layout = directory_for_root(server.dir);
    QUORATE_TRY(with_cause(FailureCause::refusal, check_new_node(layout, access, server)));
    if (!unit.has_drop_in()) {
        const auto etcd = QUORATE_TRY(as_input(process::find_etcd(server.options.etcd)));
        const auto member = QUORATE_TRY(as_input(member_of_new_node(server.options.doors.front())));
        QUORATE_TRY(as_input(describe_server(member, etcd.path, server)));
        QUORATE_TRY(start_server(server));
        if (const auto written = write_new_node(unit, access, server); !written)
            return failure_of(FailureCause::other,
                              text_of(written.error()) +
                                  ". This machine is listed as a server now; if you do not repeat "
                                  "the command, run on another one: sudo quorate server remove " +
                                  as_word(member.name));
    }
    QUORATE_TRY(unit.enable());
    if (QUORATE_TRY(unit.state()).running == Manager::none) QUORATE_TRY(unit.restart());
    QUORATE_TRY(await_vote(layout, timeout, unit.name()));
    std::cout << "If this machine is no node yet, run kubeadm join --control-plane on it now. Its "
                 "--certificate-key must be from an upload-certs with --config; see "
                 "docs/servers/kubeadm.md."
              << std::endl;
    return {};
}

Result<void> add_member(const EtcdUnit& unit, const agent::OwnersAccess& access,
                        ServerArguments server, Span timeout) {
    const machine::Layout layout = directory_for_root(server.dir);
    QUORATE_TRY(
        with_cause(FailureCause::refusal, check_machine(unit, access, layout, server.founds)));
    QUORATE_TRY(with_cause(FailureCause::refusal, has_server(layout)
                                                      ? check_is_repeated(layout, access, server)
                                                      : Result<void>()));
    const std::string drop_in = unit.drop_in_text();
    if (drop_in.empty() || drop_in.find(describe_option) != std::string::npos) {
        QUORATE_TRY(start_new_member(unit, access, server, timeout));
    } else if (const auto state = unit.state(); state && state->running == Manager::none) {
        QUORATE_TRY(unit.restart());
    }
    QUORATE_TRY(await_vote(layout, timeout, unit.name()));
    if (!server.founds) return {};
    if (auto required = require_root_password(layout); !required)
        return failure_of(FailureCause::other, text_of(required.error()) + "; repeat the command");
    QUORATE_TRY(print_invitation(layout, {}));
    return {};
}

Result<void> describe_start(const agent::OwnersEtcd& etcd) {
    if (!present(etcd.data_directory())) QUORATE_TRY(make_directory(etcd.data_directory()));
    const machine::Layout described = description_directory();
    QUORATE_TRY(make_directory(described.owners_start().parent_path()));
    return agent::write_owners_start(described, etcd.start());
}

}  // namespace quorate::cli
