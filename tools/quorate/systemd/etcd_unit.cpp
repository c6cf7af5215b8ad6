#include "tools/quorate/systemd/etcd_unit.hpp"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <regex>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/config/systemd_syntax.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "tools/quorate/distributions.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/systemd/pod_unit.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* drop_in_settings = R"(
# A reload starts the Quorate that is installed now, and restarts no etcd.
ExecReload=
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
# Quorate stops etcd itself, and etcd outlives a crash of it.
KillMode=process
# A member that joins again votes only once it has caught up.
TimeoutStartSec=infinity
TimeoutStopSec=5min
# Exit code 2 is wrong input, which a restart cannot fix.
Restart=on-failure
RestartPreventExitStatus=2
RestartForceExitStatus=SIGHUP
RestartSec=5s
)";

fs::path proc_of(pid_t pid) { return "/proc/" + std::to_string(pid); }

// Files in /proc have no size, so read_file() does not serve. None: the process is gone.
std::vector<std::string> parts_of(const fs::path& file, char separator) {
    std::ifstream in(file);
    std::vector<std::string> parts;
    for (std::string part; std::getline(in, part, separator);)
        parts.push_back(part);
    return parts;
}

Manager manager_called(const std::string& program) {
    if (program == "quorate") return Manager::quorate;
    return program == "etcd" || program.starts_with("etcd-") ? Manager::owner : Manager::none;
}

std::string program_of(pid_t pid) {
    const auto lines = parts_of(proc_of(pid) / "comm", '\n');
    return lines.empty() ? "" : lines.front();
}

// The innermost service among its control groups; empty: there is none.
std::string service_of(pid_t pid) {
    std::string service;
    for (const std::string& line : parts_of(proc_of(pid) / "cgroup", '\n'))
        if (line.starts_with("0::") || line.find(":name=systemd:") != std::string::npos)
            for (const fs::path& group : fs::path(line))
                if (group.extension() == ".service") service = group;
    return service;
}

std::string from_outside(const std::string& access) {
    return "it can still be checked and backed up: sudo quorate check " + access +
           ", and sudo quorate backup follow STORE " + access;
}

std::unexpected<Failure> managed_by(const std::string& manager, const std::string& where,
                                    const std::string& access = "--endpoint URL") {
    return refused(
        "is managed by " + manager + ", which would undo an adoption; " + from_outside(access),
        where);
}

Result<std::string> unit_of_the_only_etcd() {
    for (const Distribution& one : distributions())
        if (present(one.sign))
            return refused(
                "is managed by " + one.name +
                    ", which would undo an adoption; it can still be checked and backed up: sudo "
                    "quorate check, and sudo quorate backup follow STORE" +
                    (one.data_dir.empty() ? "" : ". To replace it, see docs/servers/k3s.md"),
                "the etcd of this machine");
    std::vector<pid_t> pids;
    const std::vector<std::string> names = QUORATE_TRY(names_in("/proc"));
    for (const std::string& name : names)
        if (const pid_t pid = std::atoi(name.c_str());
            pid > 0 && manager_called(program_of(pid)) == Manager::owner)
            pids.push_back(pid);
    if (pids.size() != 1)
        return refused(pids.empty() ? "runs no etcd; start it, or name its unit with --unit"
                                    : "runs several etcds; name the unit of one with --unit",
                       "this machine");
    const std::string service = service_of(pids.front());
    if (service.empty())
        return managed_by("no service of systemd", "etcd (pid " + std::to_string(pids[0]) + ")");
    return service;
}

Result<std::string> output_of_systemctl(std::vector<std::string> words) {
    const AsRoot root;
    words.insert(words.begin(), "systemctl");
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failed("run", errno, "systemctl");
    const FileDescriptor from(ends[0]);
    const auto pid = spawn({.command = std::move(words), .output = FileDescriptor(ends[1]).get()});
    if (!pid) return refused(pid.error().message(), "systemctl");
    std::string text;
    std::array<char, 4096> buffer{};
    for (ssize_t size = 0; (size = ::read(from.get(), buffer.data(), buffer.size())) > 0;)
        text.append(buffer.data(), static_cast<std::size_t>(size));
    int status = 0;
    if (::waitpid(*pid, &status, 0) < 0 || status != 0)
        return unavailable("has failed; correct that, and repeat the command", "systemctl show");
    return text;
}

// Where the path of the program begins in a value of ExecStart. The units of Fedora and of autobase
// let a shell set variables first: /bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd".
std::size_t program_at(const std::string& line) {
    static const std::regex shell(
        R"(\S*/(ba)?sh +-c +["'](\w+=(\$\([^)]*\)|[^ ;&|])* +)*(exec +)?)");
    std::smatch before;
    const bool has_shell =
        std::regex_search(line, before, shell, std::regex_constants::match_continuous);
    return has_shell ? static_cast<std::size_t>(before.length()) : 0;
}

}  // namespace

std::string last_exec_start(const std::vector<std::string>& files) {
    std::string last;
    for (const std::string& file : files)
        for (const auto& [name, value] : agent::assignments_in(file))
            if (name == "ExecStart") last = value;
    return last;
}

Result<EtcdUnit> EtcdUnit::find(const std::string& named) {
    const AsRoot root;
    if (named.find_first_of("/ \t\n\"'$%;") != std::string::npos || named.starts_with('-'))
        return refused("is no name of a unit", "--unit " + named);
    std::string name = named.empty() || named.ends_with(".service") ? named : named + ".service";
    const std::vector<std::string> adopted = QUORATE_TRY(adopted_units());
    if (!adopted.empty() && !name.empty() && name != adopted.front())
        return refused("is adopted, and a machine has only one server; undo that first",
                       adopted.front());
    if (present(kubeadm::kept_directory) ||
        (adopted.empty() && name.empty() && present(kubeadm::etcd_manifest)))
        return for_static_pod();
    if (name.empty())
        name = adopted.empty() ? QUORATE_TRY(unit_of_the_only_etcd()) : adopted.front();
    // sd_booted(3)
    if (!present("/run/systemd/system")) return managed_by("no service of systemd", "etcd");
    const EtcdUnit unit(name);
    if (QUORATE_TRY(unit.properties("LoadState"))["LoadState"] != "loaded")
        return refused("systemd has no such unit; see systemctl list-units", name);
    return unit;
}

Result<EtcdUnit> EtcdUnit::for_static_pod() {
    if (!present("/run/systemd/system"))
        return refused(
            "has no systemd to run etcd in place of its static pod; it can still be "
            "checked: sudo quorate check",
            "this machine");
    EtcdUnit unit(pod_unit_name);
    unit.replaces_pod_ = true;
    if (present(kubeadm::kept_directory)) return unit;
    auto values = QUORATE_TRY(unit.properties("LoadState,ActiveState,FragmentPath"));
    if (values["LoadState"] == "not-found") return unit;
    // This unit may hold the data, so its removal is no safe advice.
    if (values["ActiveState"] == "active")
        return refused(
            "is running, and this machine also has kubeadm's static pod of etcd; to adopt the etcd "
            "of the unit, add --unit etcd",
            unit.name());
    return refused("exists, and Quorate needs that name in place of the static pod; remove " +
                       values["FragmentPath"] + " or its package, and run systemctl daemon-reload",
                   unit.name());
}

fs::path EtcdUnit::drop_in() const {
    return fs::path(unit_directory) / (name_ + ".d") / drop_in_name;
}

bool EtcdUnit::has_drop_in() const {
    const AsRoot root;
    return present(drop_in());
}

std::string EtcdUnit::drop_in_text() const {
    const AsRoot root;
    return read_file(drop_in()).value_or(std::nullopt).value_or("");
}

Result<std::map<std::string, std::string>> EtcdUnit::properties(const std::string& names) const {
    std::istringstream lines(
        QUORATE_TRY(output_of_systemctl({"show", "--property", names, name_})));
    std::map<std::string, std::string> values;
    for (std::string line; std::getline(lines, line);)
        values[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
    return values;
}

Result<UnitState> EtcdUnit::state() const {
    auto values = QUORATE_TRY(properties("MainPID,ExecStart,ActiveState,SubState"));
    const pid_t pid = std::atoi(values["MainPID"].c_str());
    const bool starts_quorate =
        values["ExecStart"].find("/quorate adopt run ") != std::string::npos;
    UnitState state{starts_quorate ? Manager::quorate : Manager::owner,
                    manager_called(program_of(pid)), pid,
                    values["ActiveState"] == "failed" || values["SubState"] == "auto-restart"};
    if (!replaces_pod_) return state;
    if (present(kubeadm::etcd_manifest)) {
        state.configured = Manager::owner;
        state.has_failed = false;
    }
    state.pod_pid = pod_etcd_pid().value_or(0);
    if (pid == 0 && state.pod_pid != 0) state.running = Manager::owner;
    return state;
}

Result<std::string> EtcdUnit::owners_command_line() const {
    const AsRoot root;
    auto values = QUORATE_TRY(properties("FragmentPath,DropInPaths"));
    std::istringstream paths(values["FragmentPath"] + " " + values["DropInPaths"]);
    std::vector<std::string> files;
    for (std::string path; paths >> path;) {
        if (path == drop_in()) continue;
        files.push_back(QUORATE_TRY(read_file(path)).value_or(""));
        if (files.size() > 1 && fs::path(path).filename() > drop_in_name &&
            !last_exec_start({files.back()}).empty())
            return refused(
                "sets ExecStart, and would override an adoption; give it a name that "
                "comes before " +
                    std::string(drop_in_name),
                path);
    }
    const std::string line = last_exec_start(files);
    if (line.starts_with('/')) return line;
    return refused("its ExecStart does not begin with the path of etcd; change that", name_);
}

Result<fs::path> EtcdUnit::program() const {
    auto values =
        QUORATE_TRY(properties("ExecStop,ExecStopPost,DynamicUser,WatchdogUSec,NeedDaemonReload"));
    if (values["NeedDaemonReload"] == "yes" && !has_drop_in())
        return refused("has changed on the disk; run systemctl daemon-reload", name_);
    const std::string line = QUORATE_TRY(owners_command_line());
    const std::string command = line.substr(program_at(line));
    const fs::path program = command.substr(0, command.find_first_of(" \t\"'"));
    if (program.is_relative() || manager_called(program.filename()) != Manager::owner)
        return refused("starts etcd through " + program.string() +
                           "; let its ExecStart begin with the path of etcd, and restart it",
                       name_);
    if (!values["ExecStop"].empty() || !values["ExecStopPost"].empty())
        return refused(
            "runs a command when it stops, which may remove the member; remove ExecStop "
            "and ExecStopPost",
            name_);
    if (values["DynamicUser"] == "yes")
        return refused("has DynamicUser, so no user could own Quorate's files; give it a User",
                       name_);
    if (values["WatchdogUSec"] != "0" && values["WatchdogUSec"] != "infinity")
        return refused("has a watchdog, which would end Quorate; remove WatchdogSec", name_);
    return program;
}

Result<SystemUser> EtcdUnit::user() const {
    auto values = QUORATE_TRY(properties("User,Group"));
    const std::string name = values["User"].empty() ? "root" : values["User"];
    const passwd* user = ::getpwnam(name.c_str());
    if (user == nullptr) return refused("has User=" + name + ", which is no user's name", name_);
    const group* named = ::getgrnam(values["Group"].c_str());
    return SystemUser{user->pw_uid, named == nullptr ? user->pw_gid : named->gr_gid};
}

Result<OwnersProcess> EtcdUnit::process() const {
    const AsRoot root;
    if (replaces_pod_) return OwnersProcess{QUORATE_TRY(start_of_pod()), {0, 0}};
    const pid_t pid = QUORATE_TRY(state()).pid;
    if (pid == 0)
        return refused(
            "does not run; start it, and wait until its member serves. If it has no data yet, see "
            "quorate adopt add --help",
            name_);
    if (manager_called(program_of(pid)) != Manager::owner)
        return managed_by(program_of(pid), name_);
    const fs::path etcd = QUORATE_TRY(program());

    struct stat owner {};
    std::error_code error;
    const fs::path directory = fs::read_symlink(proc_of(pid) / "cwd", error);
    OwnersProcess found{{name_, parts_of(proc_of(pid) / "cmdline", '\0'),
                         parts_of(proc_of(pid) / "environ", '\0'), directory},
                        {}};
    if (error || found.start.command.empty() || ::stat(proc_of(pid).c_str(), &owner) != 0)
        return unavailable("has just ended; repeat the command", name_);
    found.start.command.front() = etcd;
    found.user = {owner.st_uid, owner.st_gid};
    return found;
}

Result<void> EtcdUnit::start_quorate_with(const std::vector<std::string>& words) const {
    const std::string own = QUORATE_TRY(owners_command_line());
    std::string text =
        "# Written by quorate adopt; quorate adopt undo removes it. What follows "
        "\"--\" is a copy of\n# the unit's own command: change etcd's flags in both."
        "\n[Service]\nExecStart=\nExecStart=" +
        own.substr(0, program_at(own));
    for (const std::string& word : words)
        text += word + " ";
    text += "-- " + own.substr(program_at(own)) + drop_in_settings;
    const std::string dir = *(std::ranges::find(words, "--dir") + 1);
    text += "ReadWritePaths=-" + std::string(service_config_dir) + " -" + dir + "\n";
    const SystemUser owner = QUORATE_TRY(user());
    text += "# A new disk belongs to root.\nExecStartPre=-+/usr/bin/install --directory --owner=" +
            std::to_string(owner.user) + " --group=" + std::to_string(owner.group) +
            " --mode=700 " + dir + "\n[Unit]\nRequiresMountsFor=" + dir + "\n";
    return write_unit_file(drop_in(), text);
}

Result<bool> EtcdUnit::drop_in_has_the_units_command() const {
    const auto words_of = [](const std::string& text) {
        std::istringstream in(text);
        return std::vector<std::string>{std::istream_iterator<std::string>(in), {}};
    };
    const std::string own = QUORATE_TRY(owners_command_line());
    std::string copy = last_exec_start({QUORATE_TRY(read_file(drop_in())).value_or("")});
    if (const std::size_t end = copy.find(" -- "); end != std::string::npos)
        copy = copy.substr(0, program_at(copy)) + copy.substr(end + 4);
    return words_of(copy) == words_of(own);
}

Result<void> EtcdUnit::start_etcd_itself() const {
    const AsRoot root;
    QUORATE_TRY(remove_tree(drop_in()));
    std::error_code not_empty;
    fs::remove(drop_in().parent_path(), not_empty);
    return run_tool({"systemctl", "daemon-reload"});
}

Result<void> EtcdUnit::load_what_is_written() const {
    if (!replaces_pod_ && (QUORATE_TRY(state()).configured == Manager::quorate) == has_drop_in())
        return {};
    return run_tool({"systemctl", "daemon-reload"});
}

Result<void> EtcdUnit::forget_failures() const {
    if (!QUORATE_TRY(state()).has_failed) return {};
    return run_tool({"systemctl", "reset-failed", name_});
}

Result<void> EtcdUnit::enable() const {
    return run_tool({"systemctl", "--quiet", "enable", name_});
}

Result<void> EtcdUnit::restart() const {
    QUORATE_TRY(forget_failures());
    return run_tool({"systemctl", "--no-block", "restart", name_});
}

Result<void> EtcdUnit::stop() const { return run_tool({"systemctl", "stop", name_}); }

}  // namespace quorate::cli
