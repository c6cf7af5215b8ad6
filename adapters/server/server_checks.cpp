#include "adapters/server/server_checks.hpp"

#include <algorithm>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/config/systemd_syntax.hpp"
#include "adapters/disk/in_memory.hpp"
#include "adapters/server/owners_options_check.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/peers/hosts_file.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/status/prompt.hpp"

namespace quorate::servers {
namespace {

// Empty: this process is in no service of systemd.
std::string own_unit() {
    const std::string groups = read_file("/proc/self/cgroup").value_or(std::nullopt).value_or("");
    constexpr std::string_view slice = "/system.slice/";
    const std::size_t begin = groups.find(slice);
    if (begin == groups.npos || !present("/run/systemd/system")) return {};
    const std::size_t name = begin + slice.size();
    return groups.substr(name, groups.find_first_of("/\n", name) - name);
}

// Those that outlast a boot, the one that prevails first.
std::vector<std::filesystem::path> unit_folders() {
    return {"/etc/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system",
            "/lib/systemd/system"};
}

// By the links that `systemctl enable` makes (systemd.unit(5)).
bool is_wanted_at_boot(const std::string& unit) {
    for (const std::filesystem::path& folder : unit_folders())
        for (const std::string& name : names_in(folder).value_or(std::vector<std::string>())) {
            std::error_code error;
            if ((name.ends_with(".wants") || name.ends_with(".requires")) &&
                std::filesystem::is_symlink(folder / name / unit, error))
                return true;
        }
    return false;
}

// Generators write their units anew at each boot. An instance has the file of its template.
bool is_found_at_boot(const std::string& service) {
    std::vector<std::filesystem::path> folders = unit_folders();
    for (const std::string ending : {"", ".early", ".late"})
        folders.emplace_back("/run/systemd/generator" + ending);
    return std::ranges::any_of(folders, [&](const std::filesystem::path& folder) {
        std::error_code error;
        return exists(folder / service, error) ||
               exists(folder / (service.substr(0, service.find('@')) + "@.service"), error);
    });
}

CheckOutcome check_unit_files(const std::string& unit) {
    // A package's unit of that name would take its place.
    if (const std::string file = "/run/systemd/system/" + unit;
        present(file) && !present("/etc/systemd/system/" + unit))
        return check_fails("a boot deletes the unit file " + file,
                           {"put it into /etc/systemd/system"});
    if (!is_found_at_boot(unit))
        return check_fails("a boot would not find the unit file of " + unit,
                           {"put it into /etc/systemd/system"});
    for (const auto& [name, value] : agent::assignments_of_unit(unit_folders(), unit)) {
        std::istringstream needed(name == "Requires" || name == "BindsTo" ? value : "");
        for (std::string other; needed >> other;)
            if (other.ends_with(".service") && other.find('%') == other.npos &&
                !is_found_at_boot(other))
                return check_fails(unit + " requires " + other + ", which does not exist",
                                   {"install that service, or take it out of " + name + "="});
    }
    return check_passes();
}

CheckOutcome check_unit(const std::string& unit, const machine::Layout& layout) {
    if (unit != own_unit()) return check_passes();  // a person or another manager starts it
    std::error_code error;
    if (std::filesystem::read_symlink("/etc/systemd/system/" + unit, error) == "/dev/null")
        return check_fails(
            unit + " is masked, so systemd will not start it again",
            {"run on that machine", agent::program_action({"sudo", "systemctl", "unmask", unit})});
    if (const auto server = read_local_server(layout))
        if (const auto data = layout.replica(server->self.replica) / "etcd";
            disk::is_in_memory(data))
            return check_fails(
                without_links(data).string() + " is in memory, so a boot deletes etcd's data",
                {"stop " + unit + " while the other members serve, and move the data to a disk"});
    if (is_wanted_at_boot(unit)) return check_unit_files(unit);
    // Unlike `enable`, this works for a unit without an [Install] section.
    return check_fails(
        unit + " is not enabled, so it will not start after a boot",
        {"run on that machine",
         agent::program_action({"sudo", "systemctl", "add-wants", "multi-user.target", unit})});
}

CheckOutcome check_names_of_servers() {
    const auto file = file_that_hides_servers();
    if (!file) return check_passes();
    return check_fails(
        file->string() + " was replaced, so etcd no longer finds the other servers by their names",
        own_unit().empty()
            ? NextStep{"restart Quorate on that machine, while the other members serve"}
            : NextStep{"while the other members serve, run on that machine",
                       agent::program_action({"sudo", "systemctl", "restart", own_unit()})});
}

// nullopt: this server has not adopted an etcd.
Result<std::optional<agent::OwnersEtcd>> read_start_files(const machine::Layout& layout) {
    QUORATE_TRY(read_local_server(layout));
    QUORATE_TRY(read_identity(layout));
    QUORATE_TRY(kept_setup(layout));
    return agent::read_owners_etcd(layout);
}

CheckOutcome check_server_settings(const machine::Layout& layout, OwnersOptionsCheck& options) {
    const auto adopted = read_start_files(layout);
    if (!adopted)
        return check_fails("a start would fail: " + text_of(adopted.error()),
                           {"correct that file, or put it back"});
    if (const auto acceptor = read_acceptor(layout); !acceptor || !*acceptor)
        return check_fails(layout.acceptor().string() +
                               " is missing or damaged, so after a start this server would not "
                               "count for the majority of the servers",
                           {"restart Quorate on this server while the others serve"});
    // Adopted members have the names of their owner, and those of `up` have addresses.
    if (!*adopted && !read_local_server(layout).value_or(LocalServer()).options.is_on_loopback)
        if (auto names = check_names_of_servers(); !has_passed(names)) return names;
    if (!*adopted) return check_unit("quorate.service", layout);
    if (auto unit = check_unit((*adopted)->start().unit, layout); !has_passed(unit)) return unit;
    return options.run(**adopted);
}

OwnersOptionsCheck options_check_for(const machine::Layout& layout) {
    // Without systemd, the files of a unit with that name say nothing about this etcd.
    return {own_unit().empty() ? std::vector<std::filesystem::path>() : unit_folders(),
            layout.cluster()};
}

// Without a `config_dir` the owner has chosen to give the token again after a loss.
CheckOutcome check_membership(const std::filesystem::path& config_dir) {
    const auto kept = read_membership(config_dir);
    if (config_dir.empty() || (kept && *kept)) return check_passes();
    const std::string what =
        "it could not join again with an empty disk: " + membership_file(config_dir).string();
    if (kept) return check_fails(what + " is missing", {"let the server write to that directory"});
    return check_fails(what + " is damaged or cannot be read",
                       {"move that file away; the server writes it again"});
}

}  // namespace

Result<void> note_start_of_unit(const machine::Layout& layout, const agent::OwnersEtcd& etcd) {
    return options_check_for(layout).note_start(etcd);
}

PlaceCheck settings_check(const machine::Layout& layout) {
    const auto options = std::make_shared<OwnersOptionsCheck>(options_check_for(layout));
    return {Check::settings, [=] { return check_server_settings(layout, *options); }};
}

CheckOutcome check_doors(const machine::Layout& layout) {
    const auto view = ask_view(layout);
    const auto local = read_local_server(layout);
    if (!view || !view->state || !local) return check_is_unknown("its server does not answer");
    if (auto file = check_membership(local->options.config_dir); !has_passed(file)) return file;
    const std::uint16_t port = Ports(local->options.port_base).door;
    for (const Ordinal other : view->acceptors) {
        if (other == local->self.replica) continue;
        const std::string* address = view->addresses.find(other);
        const std::string name = "server " + names_of_servers(*view->state, {other});
        if (address == nullptr || std::ranges::count(view->answering, other) == 0)
            return check_is_unknown("it does not reach " + name,
                                    {"let no firewall block the port " + std::to_string(port)});
        if (try_port(*address, port) != PortState::open)
            return check_fails(
                "it cannot open a new connection to " + name + " at " + with_port(*address, port),
                {"let no firewall block that port between the two"});
    }
    return check_passes();
}

}  // namespace quorate::servers
