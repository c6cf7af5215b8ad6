#include "adapters/machine/sockets.hpp"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <optional>
#include <system_error>

namespace quorate::machine {
namespace {

namespace fs = std::filesystem;

constexpr Ordinal any{0};

std::string octal(mode_t mode) {
    char text[8];
    std::snprintf(text, sizeof text, "%04o", static_cast<unsigned>(mode & 07777));
    return text;
}

// The reason why other users could change what is in it; empty: they could not.
std::string why_not_private(const fs::path& dir) {
    struct stat found {};
    if (::lstat(dir.c_str(), &found) != 0) return std::generic_category().message(errno);
    if (S_ISLNK(found.st_mode)) return "is a symlink";
    if (!S_ISDIR(found.st_mode)) return "is not a directory";
    if (found.st_uid != ::geteuid()) return "belongs to user " + std::to_string(found.st_uid);
    if ((found.st_mode & 0777) != 0700) return "has mode " + octal(found.st_mode) + ", not 0700";
    return {};
}

// $XDG_RUNTIME_DIR when it is usable and its path is short enough; else /tmp.
fs::path place_for(const Layout& layout) {
    const char* named = ::getenv("XDG_RUNTIME_DIR");
    const fs::path runtime = named == nullptr ? "" : named;
    const fs::path socket = runtime / "quorate-XXXXXX" / layout.socket(any).filename();
    const bool usable = runtime.is_absolute() && why_not_private(runtime).empty() &&
                        socket.string().size() <= socket_path_max;
    return usable ? runtime : "/tmp";
}

std::optional<fs::path> outside(const Layout& layout) {
    std::error_code error;
    const fs::path target = fs::read_symlink(layout.sockets(), error);
    return error ? std::nullopt : std::optional(target);
}

}  // namespace

Result<void> check_socket_directory(const Layout& layout) {
    const auto dir = outside(layout);
    if (!dir || layout.sockets_fit()) return {};
    if (const std::string why = why_not_private(*dir); !why.empty())
        return refused(why + "; its sockets could belong to another user: remove " +
                           layout.sockets().string() + " and start the server again",
                       *dir);
    return {};
}

Result<void> ensure_socket_directory(const Layout& layout) {
    if (layout.sockets_fit()) return {};
    std::error_code error;
    // The directory is gone after a reboot.
    const auto before = outside(layout);
    if (before && fs::exists(fs::symlink_status(*before, error)))
        return check_socket_directory(layout);
    std::string made = place_for(layout) / "quorate-XXXXXX";
    if (::mkdtemp(made.data()) == nullptr)  // with mode 0700
        return refused("cannot be created: " + std::generic_category().message(errno), made);
    fs::remove(layout.sockets(), error);
    fs::create_directory_symlink(made, layout.sockets(), error);
    if (error) return refused("cannot be created: " + error.message(), layout.sockets());
    return {};
}

}  // namespace quorate::machine
