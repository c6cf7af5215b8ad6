#include "tools/quorate/home.hpp"

#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <sstream>

#include "adapters/backup/spool.hpp"
#include "adapters/base/files.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/process/port_users.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/server/adopting.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/network.hpp"
#include "core/base/limits.hpp"
#include "core/findings.hpp"
#include "tools/cli/printable.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/distribution_table.hpp"

namespace quorate::cli {
namespace {

// Not always the user of this process: NFS, for example, maps root to another one.
uid_t owner_of_new_files(const std::filesystem::path& folder) {
    std::string name = folder / "owner-XXXXXX";
    const FileDescriptor file(::mkstemp(name.data()));
    if (file.get() < 0) return ::geteuid();
    ::unlink(name.c_str());
    struct stat made {};
    return ::fstat(file.get(), &made) == 0 ? made.st_uid : ::geteuid();
}

std::optional<uid_t> other_owner_of(const std::filesystem::path& path) {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0 || found.st_uid == ::geteuid()) return std::nullopt;
    return found.st_uid;
}

// This is asked before the command has chosen its user.
bool is_anothers_and_stopped(const std::filesystem::path& dir) {
    const auto owner = other_owner_of(dir);
    if (!owner || ::geteuid() != 0) return false;
    ::setfsuid(*owner);
    const bool runs = running_up(machine::layout_at(dir)).has_value();
    ::setfsuid(0);
    return !runs;
}

std::string find_default_dir() {
    if (const char* named = std::getenv("QUORATE_DIR"); named != nullptr && *named != '\0')
        return named;
    if (is_pod(machine::Layout(kube::pod_run_dir))) return kube::pod_run_dir;
    const std::string installed = installed_dir();
    if (installed.empty()) return working_dir;
    // With sudo in a home that has the remains of `quorate up`, the server is meant.
    return present(working_dir) && !is_anothers_and_stopped(working_dir) ? working_dir : installed;
}

// etcd outlives its agent and `up` when those are killed. Empty: none has.
std::string etcd_without_agents(const machine::Layout& layout) {
    std::vector<Ordinal> replicas;
    for (Ordinal i{0}; i.value < limits::replicas_max; ++i.value)
        if (const machine::Layout server = layout.of_replica(i);
            !is_held(server.agent_lock(i)) && process::running_process(server.etcd_pid(i)))
            replicas.push_back(i);
    if (replicas.empty()) return {};
    return "etcd still runs without agents (" + named(replicas) +
           "); it serves while it has a quorum, but nothing repairs it";
}

// For messages about a directory that hides the installed server.
std::string hint_at_server(const machine::Layout& layout) {
    const std::string installed = installed_dir();
    if (installed.empty() || is_installed(layout)) return "";
    return "; for the server of this machine, add --dir " + as_word(installed);
}

std::unexpected<Failure> is_down(std::string what, std::string where) {
    return from_cluster(unavailable(std::move(what), std::move(where)).error());
}

std::unexpected<Failure> not_rejoined(const machine::Layout& layout) {
    const auto adopted = adopted_units().value_or(std::vector<std::string>());
    return unavailable(
        "is empty: this server has not joined again yet; if its disk is not mounted, mount it. For "
        "what it waits for, see systemctl status " +
            (adopted.empty() ? std::string("quorate") : adopted.front()),
        layout.root());
}

}  // namespace

std::filesystem::path installed_dir() {
    std::error_code none;
    return std::filesystem::read_symlink(installed_dir_link, none);
}

Result<std::vector<std::string>> adopted_units() {
    std::vector<std::string> units;
    const std::vector<std::string> names = QUORATE_TRY(names_in(unit_directory));
    for (const std::filesystem::path name : names)
        if (name.extension() == ".d" && present(unit_directory / name / drop_in_name))
            units.push_back(name.stem());
    return units;
}

std::string default_dir() {
    static const std::string dir = find_default_dir();
    return dir;
}

Result<void> must_own(const machine::Layout& layout) {
    if (is_installed(layout) && other_owner_of(layout.root()) && ::geteuid() != 0)
        return bad_input("belongs to the service; run this command with sudo", layout.root());
    const std::string take_over =
        "sudo chown -R " + std::to_string(::geteuid()) + " " + as_word(layout.home().string());
    const auto owner = other_owner_of(layout.cluster());
    if (owner && *owner != owner_of_new_files(layout.cluster()))
        return bad_input("belongs to another user; run this command with sudo -u '#" +
                             std::to_string(*owner) +
                             "', or stop the cluster and take ownership: " + take_over,
                         layout.home());
    // Not the volumes: their agents report them, and one volume must not keep the cluster down.
    std::vector<std::filesystem::path> shared{layout.home(), layout.root(), layout.pki(),
                                              layout.replica_count(), layout.up_lock()};
    std::error_code error;
    for (const auto& folder : {layout.cluster(), layout.pki()})
        for (const auto& entry : std::filesystem::directory_iterator(folder, error))
            shared.push_back(entry.path());
    for (const auto& path : shared)
        if (other_owner_of(path) && ::access(path.c_str(), R_OK) != 0 && errno == EACCES)
            return bad_input(
                "belongs to another user; run this command with sudo. If the cluster is yours, and "
                "quorate was run with sudo by mistake, run: " +
                    take_over,
                path);
    return {};
}

Result<void> must_be_home(const machine::Layout& layout) {
    std::error_code error;
    if (::access(layout.setup().c_str(), R_OK) != 0 && errno == EACCES)
        QUORATE_TRY(must_own(layout));
    if (servers::is_marked_as_removed(layout))
        return bad_input(
            "this server was removed from its cluster; run the command on another one. To see "
            "what happened here, run: quorate report " +
                as_word(layout.root()),
            layout.root());
    if (awaits_rejoining(layout))
        return failure_of(FailureCause::input, not_rejoined(layout).error());
    QUORATE_TRY(must_be_converted(layout));
    if (std::filesystem::exists(layout.setup(), error) || has_server(layout) || is_pod(layout))
        return {};
    // `quorate up` would ask to stop that etcd, which has its ports.
    if (const auto other = distribution_with_etcd().value_or(std::nullopt))
        return bad_input("no Quorate cluster found; this machine has the etcd of " + other->name +
                             ", for which " + other->way_to_quorate,
                         layout.home());
    if (installed_dir().empty() && normal_path(layout.home()) == normal_path(working_dir))
        return bad_input(
            "no Quorate cluster found; to make this machine a server, see quorate server install "
            "--help; for an etcd that systemd runs, see quorate adopt plan; for a trial on this "
            "machine alone, run quorate up; or specify another directory with --dir",
            layout.home());
    return bad_input(
        "no Quorate cluster found; create one with quorate up" + in_dir(layout) +
            " (from a backup: add --from STORE), or specify another directory with --dir" +
            (installed_dir().empty() ? "; for an etcd that systemd runs, see quorate adopt plan"
                                     : hint_at_server(layout)),
        layout.home());
}

Result<void> must_have_joined(const machine::Layout& layout) {
    return with_cause_by_kind(FailureCause::input, FailureCause::unreachable, must_be_home(layout));
}

Result<void> check_ports_are_own(const machine::Layout& layout) {
    if (!is_installed(layout)) return {};
    const auto server = servers::read_local_server(layout);
    // On one address, or with its owner's etcd, a server may share a port number.
    if (!server || !server->options.bind.empty() || server->options.is_adopted) return {};
    const servers::Ports ports(server->options.port_base);
    for (const std::uint16_t port :
         {ports.client, ports.peer, ports.pages, ports.door, ports.reports})
        if (const auto holder = process::listener_at(port, ::geteuid()))
            return is_down("is in use by " + *holder +
                               ", and this server needs it; stop that program, and then run " +
                               start_command(layout),
                           "port " + std::to_string(port));
    return {};
}

Result<void> must_run(const machine::Layout& layout) {
    // `up` starts a server again that has ended, also one that has lost its directory.
    if (layout.is_of_up() && running_up(layout)) return {};
    QUORATE_TRY(must_have_joined(layout));
    if (running_server(layout)) return {};
    QUORATE_TRY(check_ports_are_own(layout));
    name_servers(layout);
    const std::string up = start_command(layout);
    if (const std::string state = etcd_without_agents(layout); !state.empty())
        return is_down(state + "; start the agents with " + up +
                           ", or stop etcd with quorate down" + in_dir(layout),
                       layout.home());
    return is_down(
        subject_of(layout) + " is not running; start it with " + up + hint_at_server(layout),
        layout.home());
}

Result<void> must_not_be_in_a_pod(const machine::Layout& layout, const std::string& instead) {
    if (is_pod(layout)) return bad_input("is in a pod; " + instead, layout.root());
    return {};
}

Result<void> must_be_a_server(const machine::Layout& layout) {
    if (layout.is_of_up())
        return bad_input(
            "is run by quorate up, on this machine alone; to change its servers, run "
            "quorate scale N" +
                in_dir(layout),
            layout.home());
    if (has_server(layout)) return {};
    if (awaits_rejoining(layout))
        return failure_of(FailureCause::input, not_rejoined(layout).error());
    const std::string hint = hint_at_server(layout);
    return bad_input(
        "is not the directory of a server" + (hint.empty() ? ", and no server is installed" : hint),
        layout.root());
}

std::string steps_to_new_directory(const machine::Layout& layout) {
    std::filesystem::path volume = layout.replica(Ordinal{0});
    std::optional<std::pair<Epoch, LogPosition>> newest;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value) {
        const std::filesystem::path one = layout.of_replica(replica).replica(replica);
        if (!present(one / "etcd" / "member")) continue;
        const DiskReport report = disk::examine({one}).value_or(DiskReport());
        const std::pair reached(report.identity ? report.identity->epoch : Epoch{}, report.last);
        if (newest >= reached) continue;
        newest = reached;
        volume = one;
    }
    const std::string store = as_word(layout.home().string() + "-snapshot");
    return "mkdir " + store + " && quorate backup create " + store + " --data " + as_word(volume) +
           " && quorate up --dir " + as_word(layout.home().string() + "-new") + " --from " + store;
}

Result<void> must_be_converted(const machine::Layout& layout) {
    if (formats::up_needs_conversion(layout.home()))
        return bad_input(
            "has an older format; to convert it, run: " +
                (running_server(layout) ? "quorate down" + in_dir(layout) + " && " : "") +
                "quorate up" + in_dir(layout),
            layout.home());
    if (!formats::server_needs_conversion(layout)) return {};
    const auto pid = running_server(layout);
    return bad_input(
        "has an older format, which its server converts once all servers run this Quorate; " +
            (pid ? "install it on each, reload each (here: kill -HUP " + std::to_string(*pid) +
                       "), and see their logs"
                 : "start this one with " + start_command(layout)),
        layout.root());
}

Result<void> must_not_be_adopted(const machine::Layout& layout) {
    std::error_code unreadable;
    if (!std::filesystem::exists(layout.adopted_members(), unreadable)) return {};
    return bad_input(
        "is the directory of an adopted member; to take Quorate off it, run quorate adopt undo; to "
        "start it, " +
            start_command(layout),
        layout.root());
}

std::filesystem::path newest_spool(const machine::Layout& layout) {
    std::filesystem::path spool = layout.spool();
    std::optional<std::pair<Instant, Revision>> newest;
    for (const machine::Layout& server : servers_beside(layout)) {
        const auto noted = backup::Spool(server.spool()).noted();
        if (!noted || newest >= std::pair(noted->stored_until, noted->reached)) continue;
        newest.emplace(noted->stored_until, noted->reached);
        spool = server.spool();
    }
    return spool;
}

void name_servers(const machine::Layout& layout) {
    ReplicaNames all{"server", {}};
    // Under `up`, a name belongs to the directory, also before and after it has a server.
    for (Ordinal replica{0}; layout.is_of_up() && replica.value < limits::replicas_max;
         ++replica.value)
        all.names[replica] = std::to_string(replica.value);
    if (const auto accepted = layout.is_of_up() ? std::nullopt : servers::accepted_proposal(layout))
        for (const auto& [replica, server] : accepted->state.servers) {
            all.names[replica] = server.name;
            if (server.admission != replica.value + 1)
                all.caveat += (all.caveat.empty() ? "" : ", ") + server.name;
        }
    if (!all.caveat.empty())
        all.caveat =
            "These servers may have joined in place of others, whose events then bear "
            "their names: " +
            all.caveat;
    use_replica_names(std::move(all));
}

agent::Prompt prompt_of_pod(const machine::Layout& layout) {
    std::istringstream lines(read_file(layout.pod()).value_or(std::nullopt).value_or(""));
    std::string pod;
    std::string home;
    lines >> pod >> home;
    return agent::prompt_of(home);
}

std::string subject_of(const machine::Layout& layout) {
    return layout.is_of_up() ? "the cluster" : "this server";
}

std::string start_command(const machine::Layout& layout) {
    if (const auto adopted = agent::read_owners_etcd(layout); adopted && *adopted)
        return "systemctl start " + (*adopted)->start().unit;
    if (layout.is_of_up()) return "quorate up" + in_dir(layout);
    return is_installed(layout) ? "systemctl start quorate" : "quorate server" + in_dir(layout);
}

bool is_installed(const machine::Layout& layout) {
    std::error_code none;
    return installed_dir() == layout.root() ||
           std::filesystem::equivalent(installed_dir_link, layout.root(), none);
}

bool awaits_rejoining(const machine::Layout& layout) {
    std::error_code unreadable;
    return is_installed(layout) && !std::filesystem::exists(layout.setup(), unreadable) &&
           !unreadable && !servers::is_marked_as_removed(layout);
}

Result<void> check_service_can_write(const machine::Layout& layout, const std::string& path) {
    if (!is_installed(layout)) return {};
    for (const char* closed :
         {"/boot/", "/etc/", "/home/", "/root/", "/tmp/", "/usr/", "/var/tmp/"})
        if ((path + "/").starts_with(closed) && !path.starts_with(layout.root().string() + "/"))
            return bad_input(
                std::string("the service cannot write in ") + closed +
                    "; use a place in /srv or /var that belongs to the user of the service",
                path);
    return {};
}

}  // namespace quorate::cli
