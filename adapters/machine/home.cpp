#include "adapters/machine/home.hpp"
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <cstdlib>
#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "core/base/limits.hpp"

namespace quorate::machine {

bool is_pod(const Layout& layout) {
    std::error_code error;
    return std::filesystem::exists(layout.pod(), error);
}

bool has_server(const Layout& layout) {
    std::error_code error;
    return std::filesystem::exists(layout.server(), error);
}

std::filesystem::path normal_path(const std::string& path) {
    std::error_code error;
    const std::filesystem::path normal = std::filesystem::absolute(path, error).lexically_normal();
    return normal.has_filename() ? normal : normal.parent_path();  // "D/" is D
}

Layout layout_at(const std::filesystem::path& dir) {
    const auto is_of_up = [](const Layout& layout) {
        std::error_code error;
        return std::filesystem::exists(layout.replica_count(), error) ||
               std::filesystem::exists(layout.up_lock(), error);
    };
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (const Layout named(dir.parent_path(), replica); named.root() == dir && is_of_up(named))
            return named;
    const Layout first(dir, Ordinal{0});
    if (!is_of_up(first)) return Layout(dir);
    const std::vector<Layout> servers = servers_beside(first);
    for (const Layout& server : servers)
        if (is_held(server.run_lock())) return server;
    return servers.empty() ? first : servers.front();
}

std::vector<Layout> servers_beside(const Layout& layout) {
    if (!layout.is_of_up()) return {layout};
    std::vector<Layout> servers;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (has_server(layout.of_replica(replica))) servers.push_back(layout.of_replica(replica));
    return servers;
}

Result<std::uint32_t> read_replica_count(const Layout& layout) {
    const std::string text = QUORATE_TRY(read_file(layout.replica_count())).value_or("");
    for (std::uint32_t count = 0; count <= limits::replicas_max; ++count)
        if (text == std::to_string(count) + "\n") return count;
    return refused("has no number from 0 to " + std::to_string(limits::replicas_max) +
                       "; write it again with quorate scale N" + in_dir(layout),
                   layout.replica_count());
}

Result<void> write_replica_count(const Layout& layout, std::uint32_t replicas) {
    const FileLock alone = QUORATE_TRY(FileLock::wait(layout.home()));
    return replace_file(layout.replica_count(), std::to_string(replicas) + "\n");
}

bool is_paused(const Layout& layout) {
    return layout.is_of_up() && read_replica_count(layout) == 0U;
}

std::string in_dir(const Layout& layout) { return " --dir " + as_word(layout.home().string()); }

bool is_held(const std::filesystem::path& lock) {
    const int fd = ::open(lock.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false;
    const bool held = ::flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    ::close(fd);
    return held;
}

std::optional<pid_t> holder_of(const std::filesystem::path& lock) {
    if (!is_held(lock)) return std::nullopt;
    const auto content = read_file(lock);
    if (!content || !*content) return std::nullopt;
    return static_cast<pid_t>(std::strtol((*content)->c_str(), nullptr, 10));
}

Result<FileLock> take_with_pid(const std::filesystem::path& lock) {
    Result<FileLock> held = FileLock::attempt(lock);
    for (int attempt = 0; !held && attempt < 20; ++attempt) {
        ::usleep(25'000);  // no event says that a lock is free
        held = FileLock::attempt(lock);
    }
    // On a full disk the holder must still run. `quorate down` then reports that it has no pid.
    if (held) static_cast<void>(note_pid(*held).has_value());
    return held;
}

Result<void> note_pid(const FileLock& lock) {
    // Over the former text, which needs no new block on a full disk.
    std::string text = std::to_string(::getpid());
    text.resize(10, ' ');
    if (::pwrite(lock.descriptor(), text.data(), text.size(), 0) >= 0) return {};
    return failed("write", errno, "the lock file");
}

std::string cluster_name(const Layout& layout) {
    // `up` in the same place is taken for the same cluster, also after a restore on a new disk.
    if (const auto shared = read_file(layout.name()); shared && *shared && !layout.is_of_up())
        return **shared;
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    std::error_code error;  // through a link it is the same cluster
    const std::filesystem::path real = std::filesystem::weakly_canonical(layout.home(), error);
    return host.data() + (":" + (error ? layout.home() : real).string());
}

}  // namespace quorate::machine
