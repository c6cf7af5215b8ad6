#include "adapters/agent/health/start_checks.hpp"

#include <fcntl.h>
#include <netdb.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <sstream>

#include "adapters/agent/health/disk_probe.hpp"
#include "adapters/base/address.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/status/prompt.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

// A start of the agent writes a new table and a new log of its journal.
constexpr std::uint64_t own_room_min = 16 << 20;
// etcd allocates each file of its log in advance [v3.6.16 storage/wal/wal.go SegmentSizeBytes].
constexpr std::uint64_t data_room_min = 64'000'000;
constexpr std::uint64_t free_inodes_min = 32;

std::string reason_of(int error) { return std::generic_category().message(error); }

CheckOutcome check_room_of(const fs::path& folder, std::uint64_t needed, const std::string& whose) {
    struct statvfs disk {};
    const std::string name = "the disk of " + whose + " in " + without_links(folder).string();
    if (::statvfs(folder.c_str(), &disk) != 0)
        return check_fails(name + " cannot be used: " + reason_of(errno),
                           {errno == EACCES ? "give that directory back its owner and its mode"
                                            : "mount it again"});
    const std::uint64_t free = std::uint64_t{disk.f_bavail} * disk.f_frsize;
    if (free < needed)
        return check_fails(name + " is " + (free < (1U << 20) ? "full" : "nearly full") +
                               ": less than " + render_size(needed) + " are free",
                           {"free up space on that disk, or enlarge it"});
    // Some file systems, such as btrfs, have no fixed number of inodes and report none.
    if (disk.f_files > 0 && disk.f_favail < free_inodes_min)
        return check_fails(name + " is full: it has hardly any inodes left",
                           {"delete files on that disk, or enlarge it"});
    return check_passes();
}

CheckOutcome check_access(const fs::path& path, int mode) {
    if (::eaccess(path.c_str(), mode) == 0) return check_passes();
    const int error = errno;
    const char* step = error == ENOENT  ? "put it back"
                       : error == EROFS ? "mount its disk for writing; the kernel's log may say "
                                          "why it is read-only"
                                        : "give it back its owner and its mode";
    return check_fails("a start could not use " + path.string() + ": " + reason_of(error), {step});
}

// etcd takes one of these two locks on each file of its log that it has open
// [v3.6.16 client/pkg/fileutil/lock_linux.go].
bool lacks_lock(const fs::path& file) {
    const FileDescriptor opened(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct flock lock {};
    lock.l_type = F_WRLCK;
    return opened && ::fcntl(opened.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type == F_UNLCK &&
           ::flock(opened.get(), LOCK_SH | LOCK_NB) == 0;
}

// etcd keeps open the files of its log that its next start reads. Empty: none of them is deleted.
fs::path deleted_log_of(pid_t etcd) {
    const fs::path descriptors = "/proc/" + std::to_string(etcd) + "/fd";
    for (const std::string& name : names_in(descriptors).value_or(std::vector<std::string>())) {
        std::error_code error;
        const std::string file = fs::read_symlink(descriptors / name, error);
        if (file.ends_with(".wal (deleted)")) return file.substr(0, file.rfind(' '));
    }
    return {};
}

// [v3.6.16 etcdmain/etcd.go identifyDataDirOrDie]
CheckOutcome check_has_no_proxy(const fs::path& data) {
    if (!present(data / "proxy")) return check_passes();
    return check_fails("etcd does not start while " + (data / "proxy").string() + " exists",
                       {"move it away; a former start as a proxy has left it"});
}

CheckOutcome check_identity(const AgentConfig& config, const Lineage& lineage) {
    const auto identity = disk::read_identity({config.paths.volume});
    if (!identity) return check_is_unknown(identity.error());
    if (*identity && (*identity)->lineage == lineage && (*identity)->ordinal == config.self)
        return check_passes();
    return check_fails((config.paths.volume / "identity").string() +
                           (*identity ? " is of another replica" : " is missing or damaged") +
                           ", so a start would not recognize the data",
                       {"put the file back; or, while the others have a quorum, restart this "
                        "replica, which then joins as a new member"});
}

std::vector<std::string> listen_urls_of(const AgentConfig& config) {
    if (!config.adopted) return {config.network.listen_client_url, config.network.listen_peer_url};
    std::vector<std::string> urls;
    for (const char* name : {"listen-client-urls", "listen-peer-urls", "listen-metrics-urls",
                             "listen-client-http-urls"}) {
        std::istringstream list(config.adopted->option(name));
        for (std::string url; std::getline(list, url, ',');)
            urls.push_back(url);
    }
    return urls;
}

// False also for a name: etcd takes only addresses and "localhost" here.
bool is_missing_address(const std::string& host) {
    addrinfo wanted{};
    wanted.ai_flags = AI_NUMERICHOST;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0) return false;
    const FileDescriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const bool is_missing = socket &&
                            ::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0 &&
                            errno == EADDRNOTAVAIL;
    ::freeaddrinfo(found);
    return is_missing;
}

// Those of the owner's unit, and those that the setting etcd_arguments adds.
EtcdOptions options_of(const AgentConfig& config) {
    EtcdOptions options = options_in(config.extra_arguments);
    if (config.adopted)
        options.insert(config.adopted->options().begin(), config.adopted->options().end());
    return options;
}

std::vector<std::string> items_of(const EtcdOptions& options, const std::string& name) {
    const auto found = options.find(name);
    std::istringstream list(found == options.end() ? "" : found->second);
    std::vector<std::string> items;
    for (std::string item; std::getline(list, item, ',');)
        items.push_back(item);
    return items;
}

// As in --auth-token=jwt,pub-key=FILE,priv-key=FILE. The key of an HMAC is any bytes but none; the
// others are PEM [etcd v3.6.16 server/auth/options.go].
CheckOutcome check_token_keys(const AgentConfig& config) {
    const auto parts = items_of(options_of(config), "auth-token");
    const bool is_hmac = std::ranges::any_of(
        parts, [](const std::string& part) { return part.starts_with("sign-method=HS"); });
    const fs::path base = config.adopted ? config.adopted->start().directory : fs::path();
    for (const std::string& part : parts) {
        if (!part.starts_with("pub-key=") && !part.starts_with("priv-key=")) continue;
        const fs::path file = base / part.substr(part.find('=') + 1);
        if (auto access = check_access(file, R_OK); !has_passed(access)) return access;
        const std::string key = read_file(file).value_or(std::nullopt).value_or("");
        if (is_hmac ? key.empty() : key.find("-----END ") == std::string::npos)
            return check_fails("a start could not use " + file.string() + ": it holds no whole key",
                               {"put the key back"});
    }
    return check_passes();
}

// etcd creates such a file, but its directory only if it rotates the log.
CheckOutcome check_log_outputs(const AgentConfig& config) {
    const EtcdOptions options = options_of(config);
    if (is_on(options, "enable-log-rotation")) return check_passes();
    for (const std::string& output : items_of(options, "log-outputs")) {
        if (!output.starts_with('/') || output.starts_with("/dev/")) continue;
        const fs::path needed = present(output) ? fs::path(output) : fs::path(output).parent_path();
        if (auto access = check_access(needed, W_OK); !has_passed(access)) return access;
    }
    return check_passes();
}

std::set<fs::path> certificate_files_of(const AgentConfig& config) {
    std::set<fs::path> files;
    if (config.adopted) {
        files = config.adopted->certificate_files();
        for (const char* name : {"key-file", "peer-key-file"})
            if (const std::string key = config.adopted->option(name); !key.empty())
                files.insert(config.adopted->start().directory / key);
    } else if (config.tls) {
        for (const char* name : {"ca.crt", "peer.crt", "peer.key"})
            files.insert(config.paths.pki / name);
        for (const char* ending : {".crt", ".key"})
            if (config.policy.peers_wait != Span{})
                files.insert(config.paths.pki /
                             ("agent-" + std::to_string(config.self.value) + ending));
    }
    return files;
}

// Empty: it can.
std::string why_it_cannot_follow(Version next, Version running) {
    if (binary_is_older(next, running)) return "an older minor release cannot read the data";
    if (minor_of(next) == minor_of(running)) return {};
    if (minor_of(next) != minor_after(running)) return "an upgrade must not skip a minor release";
    const UpgradeFloor floor = upgrade_floor(next);
    return running < floor.floor || next < floor.first ? floor.because : "";
}

// The path that this process was started from; the file there may be another one by now.
fs::path installed_program() {
    if (const fs::path launcher = own_program(); launcher != "/proc/self/exe") return launcher;
    std::error_code error;
    std::string path = fs::read_symlink("/proc/self/exe", error);
    constexpr std::string_view mark = " (deleted)";
    if (path.ends_with(mark)) path.resize(path.size() - mark.size());
    return path;
}

// In a release archive the installed program is only the launcher.
std::vector<FileStamp> stamps_of_quorate() {
    return stamps_of({installed_program(), own_directory() / "quorate"});
}

// The loader may print a warning first.
bool prints_its_version(const fs::path& quorate) {
    constexpr Span version_deadline = seconds(10);
    const auto output = output_of({.command = {quorate, "version"}}, version_deadline);
    return output && ("\n" + *output).find("\nquorate ") != std::string::npos;
}

}  // namespace

CheckOutcome check_own_disk(const AgentConfig& config) {
    const fs::path& volume = config.paths.volume;
    for (const fs::path& folder : {volume, config.paths.journal})
        if (auto access = check_access(folder, R_OK | W_OK | X_OK); !has_passed(access))
            return access;
    for (const fs::path& log : {config.paths.agent_log, config.paths.etcd_log})
        if (auto access = check_access(log, W_OK); present(log) && !has_passed(access))
            return access;
    if (auto outputs = check_log_outputs(config); !has_passed(outputs)) return outputs;
    if (const int error = try_to_write(volume); error != 0)
        return check_fails("the disk of " + volume.string() + " fails: " + reason_of(error),
                           {"repair it; the kernel's log has the cause"});
    // check_data_disk() needs more room.
    if (on_one_mount(volume, volume / "etcd")) return check_passes();
    return check_room_of(volume, own_room_min, "Quorate's own files");
}

CheckOutcome check_data_disk(const AgentConfig& config) {
    const fs::path data = config.paths.volume / "etcd";
    if (auto room = check_room_of(data, data_room_min, "etcd's data"); !has_passed(room))
        return room;
    return check_room_of(disk::running_wal_of({config.paths.volume}), data_room_min, "etcd's log");
}

CheckOutcome check_data_files(const AgentConfig& config, pid_t etcd,
                              const std::optional<Lineage>& lineage) {
    const fs::path data = config.paths.volume / "etcd";
    const fs::path wal = disk::running_wal_of({config.paths.volume});
    std::vector<fs::path> paths{data, data / "member", data / "member/snap",
                                data / "member/snap/db", wal};
    const auto names = names_in(wal).value_or(std::vector<std::string>());
    const auto is_log = [](const std::string& name) { return name.ends_with(".wal"); };
    const auto last_log = std::find_if(names.rbegin(), names.rend(), is_log);
    if (last_log != names.rend()) paths.push_back(wal / *last_log);
    for (const fs::path& path : paths)
        if (auto access = check_access(path, R_OK | W_OK); !has_passed(access)) return access;
    if (auto proxy = check_has_no_proxy(data); !has_passed(proxy)) return proxy;
    const auto is_open = disk::db_in_use(data);
    if (!is_open) return check_is_unknown(is_open.error());
    if (!*is_open)
        return check_fails("etcd has another database open than the one that is now in " +
                               data.string() +
                               ": the directory was replaced, or a mount has changed",
                           {"undo that; or, while the others have a quorum, restart this replica"});
    if (last_log != names.rend() && lacks_lock(wal / *last_log))
        return check_fails("etcd does not write to the log that is now in " +
                               without_links(wal).string() +
                               ": the files were replaced, or a mount has changed",
                           {"undo that; or, while the others have a quorum, restart this replica"});
    if (const fs::path deleted = deleted_log_of(etcd); !deleted.empty())
        return check_fails(
            deleted.string() + " was deleted, and a start needs that file of the log",
            {"while the others have a quorum, restart this replica"});
    return lineage ? check_identity(config, *lineage) : check_passes();
}

CheckOutcome check_addresses(const AgentConfig& config) {
    for (const std::string& text : listen_urls_of(config))
        if (const auto url = etcd::parse_url(text); url && is_missing_address(url->host))
            return check_fails(
                "etcd listens on " + url->host + ", and the machine no longer has that address",
                {"give the machine that address again, or have etcd listen on its new one"});
    return check_passes();
}

CheckOutcome check_listens_for_clients(const AgentConfig& config) {
    if (!config.adopted) return check_passes();
    const std::string& advertised = config.network.members.at(config.self.value).client_url;
    const auto wanted = etcd::parse_url(advertised);
    const std::string listed =
        config.adopted->option("listen-client-urls", "http://localhost:2379");
    std::istringstream list(listed);
    for (std::string text; std::getline(list, text, ',');) {
        const auto url = etcd::parse_url(text);
        if (!wanted || !url) return check_passes();
        if (url->tls == wanted->tls && url->port == wanted->port &&
            (!is_loopback(url->host) || is_loopback(wanted->host)))
            return check_passes();
    }
    return check_fails(
        "etcd does not answer at " + advertised + ", and its option listen-client-urls is " +
            listed,
        {"correct listen-client-urls, check listen-peer-urls too, and restart etcd"});
}

CheckOutcome check_certificate_files(const AgentConfig& config) {
    for (const fs::path& file : certificate_files_of(config))
        if (auto access = check_access(file, R_OK); !has_passed(access)) return access;
    return check_token_keys(config);
}

CheckOutcome check_failed_start(const AgentConfig& config) {
    const fs::path data = config.paths.volume / "etcd";
    for (const fs::path& folder : {data, data / "member", data / "member/snap"})
        if (auto access = check_access(folder, R_OK | W_OK); present(folder) && !has_passed(access))
            return access;
    if (auto proxy = check_has_no_proxy(data); !has_passed(proxy)) return proxy;
    return check_certificate_files(config);
}

ProgramsCheck::ProgramsCheck(const AgentConfig& config)
    : config_(config),
      sound_quorate_(stamps_of_quorate()),
      stamps_(stamps_of({config.etcd})),
      found_(process::EtcdBinary{config.etcd, config.etcd_version}) {}

CheckOutcome ProgramsCheck::run(Version running) {
    for (const fs::path& program : {installed_program(), config_.etcd})
        if (auto access = check_access(program, X_OK); !has_passed(access)) return access;
    if (auto now = stamps_of_quorate(); now != sound_quorate_) {
        if (!prints_its_version(installed_program()))
            return check_fails(
                installed_program().string() + " was replaced by a file that does not run",
                {"install Quorate there again"});
        sound_quorate_ = std::move(now);
    }
    if (const auto now = stamps_of({config_.etcd}); now != stamps_ || !found_) {
        stamps_ = now;
        found_ = process::find_etcd(config_.etcd.string());
    }
    const NextStep install{"install etcd " + to_text(running) + " there again"};
    if (!found_) {
        // What follows the semicolon is advice for a command line.
        const std::string cause = text_of(found_.error());
        return check_fails("a start could not use " + cause.substr(0, cause.find(';')), install);
    }
    const std::string why = why_it_cannot_follow(found_->version, running);
    if (minor_of(found_->version) == minor_of(running) && why.empty()) return check_passes();
    // A restore or two restarts would upgrade the cluster, and no agent sees the others' programs.
    if (why.empty())
        return check_is_unknown(
            config_.etcd.string() + " is now etcd " + to_text(found_->version) + ", and " +
                to_text(running) + " runs; once it has started, a server without that release " +
                "may be unable to join",
            {"install it on every server, and run quorate upgrade; or " + install.advice});
    // A package with another default still has the running release, at another path.
    const std::string minor = minor_text(running);
    const bool is_included =
        has_passed(check_access(config_.etcd.parent_path() / ("etcd-" + minor) / "etcd", X_OK));
    return check_fails(config_.etcd.string() + " is now etcd " + to_text(found_->version) +
                           ", which cannot follow the running " + to_text(running) + ": " + why,
                       is_included
                           ? NextStep{"to keep that release, run quorate upgrade --etcd " + minor}
                           : install);
}

}  // namespace quorate::agent
