#include "adapters/machine/home.hpp"
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <cstdlib>
#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"

namespace quorate::machine {

bool is_pod(const Layout& layout) {
    std::error_code error;
    return std::filesystem::exists(layout.pod(), error);
}

bool is_server(const Layout& layout) {
    std::error_code error;
    return std::filesystem::exists(layout.server(), error);
}

Layout home_at(const std::string& dir) {
    std::error_code error;
    std::filesystem::path path = std::filesystem::absolute(dir, error).lexically_normal();
    if (!path.has_filename()) path = path.parent_path();  // "D/" is D
    return Layout(path);
}

std::string in_dir(const Layout& layout) { return " --dir " + as_word(layout.root().string()); }

bool is_held(const std::filesystem::path& lock) {
    const int fd = ::open(lock.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false;
    const bool held = ::flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    ::close(fd);
    return held;
}

std::optional<pid_t> running_up(const Layout& layout) {
    if (!is_held(layout.up_lock())) return std::nullopt;
    const auto content = read_file(layout.up_lock());
    if (!content || !*content) return std::nullopt;
    return static_cast<pid_t>(std::strtol((*content)->c_str(), nullptr, 10));
}

std::string cluster_name(const Layout& layout) {
    if (const auto shared = read_file(layout.name()); shared && *shared) return **shared;
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    std::error_code error;  // through a link it is the same cluster
    const std::filesystem::path real = std::filesystem::weakly_canonical(layout.root(), error);
    return host.data() + (":" + (error ? layout.root() : real).string());
}

}  // namespace quorate::machine
