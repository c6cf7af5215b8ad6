#include "adapters/server/peers/hosts_file.hpp"

#include <fcntl.h>
#include <nss.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/server/peers/network.hpp"
#include "core/base/limits.hpp"

namespace quorate::servers {
namespace {

constexpr const char* system_hosts = "/etc/hosts";
constexpr const char* system_nsswitch = "/etc/nsswitch.conf";
constexpr std::string_view line_mark = " # written by quorate server";
// For a replica without a known address. Without a line its name would be looked up in DNS, which
// takes time and may be answered by anyone. A connection to this address fails at once.
constexpr const char* nowhere = "255.255.255.255";

bool is_system_hosts(const std::filesystem::path& file) {
    std::error_code missing;
    return std::filesystem::equivalent(file, system_hosts, missing);
}

bool write_in_place(const char* path, const std::string& text) {
    const FileDescriptor file(::open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    const auto size = static_cast<ssize_t>(text.size());
    return ::write(file.get(), text.data(), text.size()) == size &&
           ::ftruncate(file.get(), size) == 0;
}

bool write_to_proc(const char* path, const std::string& text) {
    const FileDescriptor file(::open(path, O_WRONLY | O_CLOEXEC));
    return ::write(file.get(), text.data(), text.size()) >= 0;
}

// Without root that needs a user namespace too, in which the process keeps its ids. Its files
// in /proc are root's after a change of user, until it is "dumpable" again.
bool enter_mount_namespace() {
    if (::unshare(CLONE_NEWNS) == 0) return true;
    const std::string user = std::to_string(::geteuid());
    const std::string group = std::to_string(::getegid());
    return ::unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 && ::prctl(PR_SET_DUMPABLE, 1) == 0 &&
           write_to_proc("/proc/self/setgroups", "deny") &&
           write_to_proc("/proc/self/uid_map", user + " " + user + " 1") &&
           write_to_proc("/proc/self/gid_map", group + " " + group + " 1");
}

// Later mounts of the machine still arrive here, and this one does not go there.
bool mount_as_hosts(const char* file) {
    return enter_mount_namespace() &&
           ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
           ::mount(file, system_hosts, nullptr, MS_BIND, nullptr) == 0;
}

// After a failure the machine's order stays, which nearly always has the hosts file before DNS.
void put_hosts_file_first(const std::filesystem::path& copy) {
    constexpr std::string_view heading = "\nhosts:";
    std::string text = "\n" + read_file(system_nsswitch).value_or(std::nullopt).value_or("");
    const std::size_t at = text.find(heading);
    if (at != text.npos &&
        write_in_place(copy.c_str(), text.insert(at + heading.size(), " files ")))
        ::mount(copy.c_str(), system_nsswitch, nullptr, MS_BIND, nullptr);
}

std::unexpected<Failure> cannot_mount(int error) {
    return refused(std::string("cannot be replaced for etcd alone (") + std::strerror(error) +
                       "); run as root, or use quorate server install. In a container, add "
                       "--hosts-file /etc/hosts",
                   system_hosts);
}

}  // namespace

Result<void> check_hosts_file_can_be_used(const std::filesystem::path& file) {
    if (is_system_hosts(file))
        return ::access(file.c_str(), W_OK) == 0
                   ? Result<void>()
                   : refused("cannot be written by this user", "--hosts-file " + file.string());
    const pid_t trial = ::fork();
    if (trial == 0) ::_exit(mount_as_hosts(system_hosts) ? 0 : errno);
    int status = 0;
    if (trial < 0 || ::waitpid(trial, &status, 0) < 0) return cannot_mount(errno);
    if (status != 0) return cannot_mount(WEXITSTATUS(status));
    return {};
}

Result<void> use_as_hosts_file(const std::filesystem::path& file) {
    if (is_system_hosts(file)) return {};
    // An etcd that has outlived the last server process reads this file right now.
    std::string text = QUORATE_TRY(read_file(system_hosts)).value_or("") + "\n";
    std::istringstream former(QUORATE_TRY(read_file(file)).value_or(""));
    for (std::string line; std::getline(former, line);)
        if (line.ends_with(line_mark)) text += line + "\n";
    if (!write_in_place(file.c_str(), text)) return failed("write", errno, file);
    if (!mount_as_hosts(file.c_str())) return cannot_mount(errno);
    put_hosts_file_first(nsswitch_beside(file));
    return {};
}

std::filesystem::path nsswitch_beside(const std::filesystem::path& hosts_file) {
    return hosts_file.string() + ".nsswitch";
}

std::optional<std::filesystem::path> file_that_hides_servers() {
    if (read_file(system_hosts).value_or(std::nullopt).value_or("").find(line_mark) ==
        std::string::npos)
        return system_hosts;
    std::istringstream lines(read_file(system_nsswitch).value_or(std::nullopt).value_or(""));
    for (std::string line; std::getline(lines, line);)
        if (line.starts_with("hosts:") && line.find("files") >= line.find('#'))
            return system_nsswitch;
    return std::nullopt;
}

// glibc does not ask nscd about a database whose sources were set this way.
void read_hosts_file_directly() { ::__nss_configure_lookup("hosts", "files dns"); }

Result<void> write_hosts(const std::filesystem::path& file, const consensus::Addresses& addresses) {
    const std::string before = QUORATE_TRY(read_file(file)).value_or("");
    std::string text;
    std::istringstream lines(before);
    for (std::string line; std::getline(lines, line);)
        if (!line.ends_with(line_mark)) text += line + "\n";
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value) {
        const std::string* known = addresses.find(replica);
        text += as_address(known == nullptr ? "" : *known).value_or(nowhere) + " " +
                host_name_of(replica) + std::string(line_mark) + "\n";
    }
    if (text != before && !write_in_place(file.c_str(), text)) return failed("write", errno, file);
    return {};
}

}  // namespace quorate::servers
