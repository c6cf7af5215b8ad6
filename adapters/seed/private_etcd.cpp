#include "adapters/seed/private_etcd.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/etcd_arguments.hpp"
#include "adapters/process/child.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/revisions/users.hpp"
#include "adapters/seed/log_start.hpp"
#include "core/rules/first_log_index.hpp"

namespace quorate::agent {

namespace fs = std::filesystem;

// A child process with a small loop of its own, on the thread that waits for it.
class Run {
  public:
    static Result<std::unique_ptr<Run>> start(process::Spec spec) {
        auto run = std::unique_ptr<Run>(new Run);
        run->child_ = QUORATE_TRY(
            process::Child::spawn(run->loop_, std::move(spec),
                                  [raw = run.get()](const ChildExit& e) { raw->exit_ = e; }));
        return run;
    }
    // ~Child kills what is still there.
    ~Run() {
        if (!exit_) static_cast<void>(child_->signal(15).has_value());
        const Instant give_up = clock::since_boot() + seconds(10);
        while (!exit_ && clock::since_boot() < give_up)
            turn();
    }

    // Runs the loop for a moment, so that output is read and an exit is noticed.
    void turn() { loop_.run_for(milliseconds(20)); }
    const std::optional<ChildExit>& exit() const { return exit_; }

  private:
    Run() = default;
    Loop loop_;
    std::optional<ChildExit> exit_;
    std::unique_ptr<process::Child> child_;
};

namespace {

std::vector<std::string> environment() {
    const char* path = std::getenv("PATH");
    return {std::string("PATH=") + (path != nullptr ? path : "/usr/bin:/bin"), "ETCDCTL_API=3",
            no_plain_http};
}

// While the socket is open, the kernel gives its port to no other call and to no connection. etcd
// can still listen there, since both set SO_REUSEADDR and this one does not listen (socket(7)).
struct ReservedPort {
    FileDescriptor socket;
    std::uint16_t number = 0;
};

Result<ReservedPort> reserve_port() {
    FileDescriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* raw = reinterpret_cast<sockaddr*>(&address);
    const int on = 1;
    if (::bind(socket.get(), raw, size) != 0 || ::getsockname(socket.get(), raw, &size) != 0 ||
        ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0)
        return unavailable("no free port on 127.0.0.1", "etcd");
    return ReservedPort{std::move(socket), ntohs(address.sin_port)};
}

process::Spec spec_of(const PrivateEtcd::Options& options, const etcd::Endpoint& at) {
    process::Spec spec;
    spec.program = options.program;
    spec.environment = environment();
    spec.log = options.log;
    spec.arguments = {"--name=" + options.name,
                      "--data-dir=" + options.data.string(),
                      "--unsafe-no-fsync",
                      "--listen-client-urls=" + at.client_url,
                      "--advertise-client-urls=" + at.client_url,
                      "--listen-peer-urls=" + at.peer_url,
                      "--initial-advertise-peer-urls=" + at.peer_url,
                      "--initial-cluster=" + options.name + "=" + at.peer_url};
    spec.arguments.insert(spec.arguments.end(), options.arguments.begin(), options.arguments.end());
    if (!options.pki) return spec;
    const std::string pki = options.pki->string();
    for (const std::string prefix : {"", "peer-"}) {
        spec.arguments.push_back("--" + prefix + "cert-file=" + pki + "/peer.crt");
        spec.arguments.push_back("--" + prefix + "key-file=" + pki + "/peer.key");
        spec.arguments.push_back("--" + prefix + "trusted-ca-file=" + pki + "/ca.crt");
        spec.arguments.push_back("--" + prefix + "client-cert-auth=true");
    }
    return spec;
}

// `writes_to`: its data directory.
std::unexpected<Failure> ended(const std::string& what, const ChildExit& exit,
                               const fs::path& writes_to) {
    if (exit.exit_class == ExitClass::disk_full) return failed("write", ENOSPC, writes_to);
    if (exit.exit_class == ExitClass::killed)
        return refused(what + ": it was killed, perhaps for lack of memory", writes_to);
    return refused(what + ": " + exit.last_line, writes_to);
}

// For a member that serves the clients of a former cluster. `member.snapshot` has no keys.
Result<void> restore_after_former_log(const fs::path& tool, const RestoredMember& member,
                                      Span deadline) {
    const LogIndex of_snapshot = QUORATE_TRY(disk::read_db(member.snapshot)).consistent_index;
    QUORATE_TRY(restore_snapshot(tool, member, deadline));
    return start_log_at(member.to,
                        first_log_index(std::max(of_snapshot, member.reached), clock::wall()));
}

}  // namespace

struct PrivateEtcd::Parts {
    std::unique_ptr<Run> run;
    std::unique_ptr<etcd::Client> client;
};

PrivateEtcd::PrivateEtcd(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
PrivateEtcd::~PrivateEtcd() = default;
etcd::Client& PrivateEtcd::client() { return *parts_->client; }
void PrivateEtcd::turn() { parts_->run->turn(); }

Result<std::unique_ptr<PrivateEtcd>> PrivateEtcd::start(const Options& options, Span deadline) {
    // A package manager may have replaced the binary since the agent checked its release.
    QUORATE_TRY(process::find_etcd(options.program));
    const ReservedPort client_port = QUORATE_TRY(reserve_port());
    const ReservedPort peer_port = QUORATE_TRY(reserve_port());
    const std::string scheme = options.pki ? "https://127.0.0.1:" : "http://127.0.0.1:";
    const etcd::Endpoint at{scheme + std::to_string(client_port.number),
                            scheme + std::to_string(peer_port.number)};
    std::optional<etcd::Tls> tls;
    if (options.pki)
        tls = etcd::Tls{*options.pki / "ca.crt", *options.pki / "client.crt",
                        *options.pki / "client.key"};
    auto run = QUORATE_TRY(Run::start(spec_of(options, at)));
    auto client = QUORATE_TRY(etcd::Client::create(at, tls));

    const Instant give_up = clock::since_boot() + deadline;
    while (!client->status(seconds(1)).serves) {
        run->turn();
        if (run->exit()) return ended("the temporary etcd exited", *run->exit(), options.data);
        if (clock::since_boot() > give_up)
            return unknown("the temporary etcd did not become ready in time", options.data);
    }
    return std::unique_ptr<PrivateEtcd>(
        new PrivateEtcd(std::make_unique<Parts>(Parts{std::move(run), std::move(client)})));
}

// 3.6 and later need what etcdutl restores; 3.4 has only etcdctl (docs/etcd-facts.md#snapshots).
Result<fs::path> restore_tool(const fs::path& etcd, Version version) {
    const fs::path beside = etcd.parent_path();
    if (fs::exists(beside / "etcdutl")) return beside / "etcdutl";
    const bool old_layout = version < Version{3, 6, 0};
    for (const fs::path& directory : {beside, fs::path("/usr/bin"), fs::path("/usr/local/bin")})
        if (old_layout && fs::exists(directory / "etcdctl")) return directory / "etcdctl";
    return refused(
        std::string(
            "neither etcdutl nor a compatible etcdctl is in the etcd binary's directory; put ") +
            (old_layout ? "etcdctl" : "etcdutl") + " from the same release there",
        beside);
}

Result<void> restore_snapshot(const fs::path& tool, const RestoredMember& member, Span deadline) {
    QUORATE_TRY(revisions::take_auth_step(member.snapshot, member.auth, member.kept_users));
    process::Spec spec;
    spec.program = tool;
    spec.environment = environment();
    spec.log = member.log;
    spec.arguments = {"snapshot",
                      "restore",
                      member.snapshot.string(),
                      "--name=" + member.name,
                      "--initial-cluster=" + member.name + "=" + member.peer_url,
                      "--initial-cluster-token=" + member.token,
                      "--initial-advertise-peer-urls=" + member.peer_url,
                      "--data-dir=" + member.to.string()};
    auto run = QUORATE_TRY(Run::start(std::move(spec)));
    const Instant give_up = clock::since_boot() + deadline;
    while (!run->exit() && clock::since_boot() < give_up)
        run->turn();
    const auto exit = run->exit();
    if (!exit) return unknown("the restore did not finish in time", tool);
    if (exit->status != 0 || exit->signal != 0)
        return ended(tool.filename().string() + " failed", *exit, member.to);
    return {};
}

Result<void> restore_compacted(const fs::path& tool, const RestoredMember& member,
                               revisions::ToCompact from, Span deadline) {
    revisions::Compaction compaction(std::move(from));
    QUORATE_TRY(compaction.write_without_keys(member.snapshot));
    QUORATE_TRY(restore_after_former_log(tool, member, deadline));
    return compaction.add_keys(member.to / "member" / "snap" / "db");
}

Result<void> restore_by_moving(const fs::path& tool, const RestoredMember& member,
                               const fs::path& db, const std::string& ancestry, Span deadline) {
    revisions::SnapshotWriter without_keys(member.snapshot);
    const auto keys = QUORATE_TRY(
        disk::walk_db_after(db, "key", [&](const auto& record) { without_keys.keep(record); }));
    if (!ancestry.empty())
        without_keys.keep({revisions::ancestry_bucket, revisions::ancestry_key, ancestry});
    QUORATE_TRY(without_keys.finish());
    QUORATE_TRY(restore_after_former_log(tool, member, deadline));
    const fs::path restored = member.to / "member" / "snap" / "db";
    revisions::SnapshotWriter whole(restored, db, keys);
    QUORATE_TRY(disk::walk_db(restored, [&](const auto& record) { whole.keep(record); }));
    return whole.finish_database();
}

}  // namespace quorate::agent
