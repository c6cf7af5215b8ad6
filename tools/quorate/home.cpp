#include "tools/quorate/home.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "adapters/base/files.hpp"
#include "adapters/process/recorded_process.hpp"
#include "core/base/limits.hpp"
#include "core/findings.hpp"
#include "tools/cli/printable.hpp"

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

// etcd outlives its agent and `up` when those are killed. Empty: none has.
std::string etcd_without_agents(const machine::Layout& layout) {
    std::vector<Ordinal> replicas;
    for (Ordinal i{0}; i.value < limits::replicas_max; ++i.value)
        if (!is_held(layout.agent_lock(i)) && process::running_process(layout.etcd_pid(i)))
            replicas.push_back(i);
    if (replicas.empty()) return {};
    return "etcd still runs without agents (" + named(replicas) +
           "); it serves while it has a quorum, but nothing repairs it";
}

}  // namespace

std::string default_dir() {
    return is_pod(machine::Layout(kube::pod_run_dir)) ? kube::pod_run_dir : "quorate-data";
}

Result<void> must_own(const machine::Layout& layout) {
    const std::string take_over =
        "sudo chown -R " + std::to_string(::geteuid()) + " " + as_word(layout.root().string());
    const auto owner = other_owner_of(layout.cluster());
    if (owner && *owner != owner_of_new_files(layout.cluster()))
        return refused("belongs to another user; run this command with sudo -u '#" +
                           std::to_string(*owner) +
                           "', or stop the cluster and take ownership: " + take_over,
                       layout.root());
    // Not the volumes: their agents report them, and one volume must not keep the cluster down.
    std::vector<std::filesystem::path> shared{layout.root(), layout.pki()};
    std::error_code error;
    for (const auto& folder : {layout.cluster(), layout.pki()})
        for (const auto& entry : std::filesystem::directory_iterator(folder, error))
            shared.push_back(entry.path());
    for (const auto& path : shared)
        if (other_owner_of(path) && ::access(path.c_str(), R_OK) != 0 && errno == EACCES)
            return refused(
                "belongs to another user; run this command with sudo. If the cluster is yours, and "
                "quorate was run with sudo by mistake, run: " +
                    take_over,
                path);
    return {};
}

Result<void> must_be_home(const machine::Layout& layout) {
    std::error_code error;
    if (::access(layout.setup().c_str(), R_OK) != 0 && errno == EACCES)
        if (auto owned = must_own(layout); !owned) return owned;
    if (!std::filesystem::exists(layout.setup(), error) && !is_pod(layout))
        return refused("no Quorate cluster found; create one with quorate up" + in_dir(layout) +
                           ", or specify another directory with --dir",
                       layout.root());
    return {};
}

Result<pid_t> must_run(const machine::Layout& layout) {
    if (auto home = must_be_home(layout); !home) return tl::unexpected(home.error());
    if (const auto pid = running_up(layout)) return *pid;
    const std::string up = "quorate up" + in_dir(layout);
    if (const std::string state = etcd_without_agents(layout); !state.empty())
        return unavailable(state + "; start the agents with " + up +
                               ", or stop etcd with quorate down" + in_dir(layout),
                           layout.root());
    return unavailable("the cluster is not running; start it with " + up, layout.root());
}

Result<void> must_not_be_in_a_pod(const machine::Layout& layout, const std::string& instead) {
    if (is_pod(layout)) return refused("is in a pod; " + instead, layout.root());
    return {};
}

Exit not_running(const Failure& failure) {
    return fail(failure.kind == FailureKind::refused ? Exit::usage : Exit::unreachable, failure);
}

}  // namespace quorate::cli
