#include "tools/quorate/adopt/new_member.hpp"

#include <iostream>

#include "adapters/disk/examine.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/etcd/user_admin.hpp"
#include "adapters/places/server/adopting.hpp"
#include "adapters/places/server/directory.hpp"
#include "tools/quorate/adopt/handover.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/server/install.hpp"

namespace quorate::cli {
namespace {

constexpr Span description_pause = milliseconds(50);
constexpr Span authentication_deadline = seconds(5);

machine::Layout description_directory() {
    return machine::Layout(std::filesystem::path(service_config_dir) / "unit");
}

// The unit's user has written the description, so root runs no program that it names.
Result<agent::OwnersEtcd> ask_unit(const EtcdUnit& unit, const agent::OwnersAccess& access,
                                   const machine::Layout& layout, Span timeout) {
    const std::filesystem::path program = QUORATE_TRY(unit.program());
    const machine::Layout described = description_directory();
    QUORATE_TRY(remove_tree(described.root()));
    QUORATE_TRY(make_directory(layout.root()));
    const ServiceUser user = QUORATE_TRY(unit.user());
    QUORATE_TRY(give_to_service(layout, user));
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
    if (is_in_memory(data)) return refused("is in memory; name a data-dir on a disk", data);
    return check_wal_directory(etcd);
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
    const ServiceUser user = QUORATE_TRY(unit.user());
    QUORATE_TRY(check_user_can_read(access, user));
    return check_server_directory(layout);
}

Result<agent::OwnersEtcd> describe_new_member(const EtcdUnit& unit,
                                              const agent::OwnersAccess& access,
                                              ServerArguments& server, Span timeout) {
    const machine::Layout layout = home_at(server.dir);
    const agent::OwnersEtcd etcd = QUORATE_TRY(ask_unit(unit, access, layout, timeout));
    QUORATE_TRY(etcd.check_options());
    QUORATE_TRY(check_has_no_data(etcd));
    server.new_member = QUORATE_TRY(etcd.address());
    std::vector<std::string> doors = std::move(server.options.doors);
    server.options = QUORATE_TRY(servers::adopters_options({*server.new_member}, Ordinal{0}, 0));
    server.options.doors = std::move(doors);
    server.options.etcd = etcd.start().command.front();
    server.options.config_dir = service_config_dir;
    // The timings of the unit stay, as after an adoption.
    if (server.founds && !is_server(layout)) server.settings = {"election_timeout_max=1s"};
    return etcd;
}

// A machine that has become a server keeps its files, so that the command can be repeated.
Exit withdraw(const EtcdUnit& unit, const machine::Layout& layout, Exit exit) {
    if (is_server(layout)) return exit;
    std::error_code not_empty;
    std::filesystem::remove(layout.root(), not_empty);
    for (const Result<void>& undone :
         {unit.start_etcd_itself(), unit.forget_failures(), forget_service()})
        if (!undone) warn(text_of(undone.error()));
    return exit;
}

Result<void> require_root_password(const machine::Layout& layout) {
    const auto owners = QUORATE_TRY(agent::read_owners_etcd(layout));
    const auto accepted = servers::accepted_proposal(layout);
    if (!owners || !owners->keys().login || !accepted || accepted->state.admissions > 1) return {};
    const agent::EtcdKeys& keys = owners->keys();
    const auto client = QUORATE_TRY(etcd::Client::create(
        {.client_url = owners->client_url(), .peer_url = "", .login = keys.login}, keys.client));
    const auto answer = client->auth_status({}, authentication_deadline);
    if (const auto* status = std::get_if<etcd::AuthStatus>(&answer); status && status->enabled)
        return {};
    const auto users = QUORATE_TRY(etcd::UserAdmin::at({owners->client_url(), keys.client}));
    QUORATE_TRY(users.require_root_password(keys.login->password));
    std::cout << "authentication is on, with the user root" << std::endl;
    return {};
}

Exit start_new_member(const EtcdUnit& unit, const agent::OwnersAccess& access,
                      ServerArguments& server, Span timeout) {
    const machine::Layout layout = home_at(server.dir);
    const auto etcd = describe_new_member(unit, access, server, timeout);
    if (!etcd) return withdraw(unit, layout, fail(Exit::refused, etcd.error()));
    if (const auto outcome = start_server(server); !outcome)
        return withdraw(unit, layout,
                        outcome.error() == Exit::usage ? Exit::refused : outcome.error());
    const auto start = [&]() -> Result<void> {
        const ServiceUser user = QUORATE_TRY(unit.user());
        QUORATE_TRY(put_agent_into(unit, layout, *etcd, user));
        QUORATE_TRY(unit.enable());
        return unit.restart();
    };
    const auto started = start();
    return started ? Exit::ok : fail(Exit::failed, started.error());
}

}  // namespace

Exit add_member(const EtcdUnit& unit, const agent::OwnersAccess& access, ServerArguments server,
                Span timeout) {
    const machine::Layout layout = home_at(server.dir);
    if (auto fits = check_machine(unit, access, layout, server.founds); !fits)
        return fail(Exit::refused, fits.error());
    const std::string drop_in = read_file(unit.drop_in()).value_or(std::nullopt).value_or("");
    if (drop_in.empty() || drop_in.find(describe_option) != std::string::npos) {
        if (const Exit exit = start_new_member(unit, access, server, timeout); exit != Exit::ok)
            return exit;
    } else if (const auto state = unit.state(); state && state->running == Manager::none) {
        if (auto started = unit.restart(); !started) return fail(Exit::failed, started.error());
    }
    if (const Exit exit = await_vote(layout, timeout, unit.name()); exit != Exit::ok) return exit;
    if (!server.founds) return Exit::ok;
    if (auto required = require_root_password(layout); !required)
        return fail(Exit::failed, text_of(required.error()) + "; repeat the command");
    const auto invited = print_invitation(layout, hours(1));
    return invited ? Exit::ok : fail(Exit::failed, invited.error());
}

Result<void> describe_start(const agent::OwnersEtcd& etcd) {
    if (!present(etcd.data_directory())) QUORATE_TRY(make_directory(etcd.data_directory()));
    const machine::Layout described = description_directory();
    QUORATE_TRY(make_directory(described.owners_start().parent_path()));
    return agent::write_owners_start(described, etcd.start());
}

}  // namespace quorate::cli
