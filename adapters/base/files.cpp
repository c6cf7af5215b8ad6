#include "adapters/base/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>
#include <tuple>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/opened_files.hpp"
#include "adapters/base/reserve.hpp"

namespace quorate {
namespace fs = std::filesystem;
namespace {

// Errors that mean damage to the file system. EIO is not one of them: storage that is away for a
// while returns it for every volume, and no data may be given up because of it.
bool says_damage(int error) { return error == ENOTDIR || error == EUCLEAN || error == EBADMSG; }

fs::path parent_of(const fs::path& path) {
    const fs::path parent = path.parent_path();
    return parent.empty() ? fs::path(".") : parent;
}

Result<void> sync_changed(const fs::path& directory) {
    auto synced = sync(directory);
    if (!synced)
        return unknown("the change may not have reached the disk: " + synced.error().what,
                       directory);
    return synced;
}

// The file system, and the mount where the kernel reports it (Linux 5.8 and later). A directory
// that is mounted twice has two mounts of the same file system.
std::optional<std::array<std::uint64_t, 3>> mount_of(const fs::path& path) {
    struct statx facts {};
    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &facts) != 0) return std::nullopt;
    const std::uint64_t mount = (facts.stx_mask & STATX_MNT_ID) != 0 ? facts.stx_mnt_id : 0;
    return std::array<std::uint64_t, 3>{facts.stx_dev_major, facts.stx_dev_minor, mount};
}

std::unexpected<Failure> no_space(const std::string& on, const fs::path& path) {
    return failure_of(
        FailureCause::full_disk,
        unavailable("no space left on " + on + "; free up space on that disk", path).error());
}

// The mount point of the disk that the path is on or would be on.
fs::path disk_of(const fs::path& path) {
    std::error_code error;
    fs::path found = fs::absolute(path, error);
    while (found.has_relative_path() &&
           (!fs::exists(found, error) || on_one_mount(found, found.parent_path())))
        found = found.parent_path();
    return found;
}

Result<std::optional<std::string>> bytes_kept_open(const fs::path& path, std::uint64_t size_max) {
    std::string bytes;
    QUORATE_TRY(read_kept_open(path, [&](std::string_view part) -> Result<void> {
        if (bytes.append(part).size() <= size_max) return {};
        return refused("larger than the size limit", path.string());
    }));
    return std::optional(std::move(bytes));
}

Result<void> replace_by_new_file(const fs::path& path, std::string_view bytes) {
    const auto writer = QUORATE_TRY(FileWriter::create(path, path.string() + ".tmp"));
    QUORATE_TRY(writer->write(bytes));
    return writer->finish();
}

}  // namespace

std::unexpected<Failure> failed(std::string_view doing, int error, const fs::path& path) {
    if (error == ENOSPC) return no_space(disk_of(path), path);
    std::string what = "cannot " + std::string(doing) + ": " +
                       std::error_code(error, std::generic_category()).message();
    if (says_damage(error)) return refused(std::move(what), path.string());
    return unavailable(std::move(what), path.string());
}

Result<void> check_room(const fs::path& path, std::uint64_t bytes) {
    const fs::path disk = disk_of(path);
    std::error_code error;
    const fs::space_info space = fs::space(disk, error);
    if (error || space.available >= bytes) return {};
    const auto in_mib = [](std::uint64_t size) { return std::to_string(size >> 20) + " MiB"; };
    return no_space(disk.string() + ": " + in_mib(bytes + (1 << 20) - 1) + " are needed and " +
                        in_mib(space.available) + " are free",
                    path);
}

void FileDescriptor::reset() {
    if (number_ >= 0) ::close(release());
}

Result<std::optional<std::string>> read_file(const fs::path& path, std::uint64_t size_max) {
    const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (file.get() < 0 && errno == ENOENT) return std::optional<std::string>();
    if (const int error = errno; file.get() < 0)
        return is_kept_open(path) ? bytes_kept_open(path, size_max) : failed("open", error, path);
    struct stat facts {};
    if (::fstat(file.get(), &facts) != 0) return failed("stat", errno, path);
    if (!S_ISREG(facts.st_mode)) return refused("not a regular file", path.string());
    std::string bytes;
    std::array<char, 16'384> part{};  // files in /proc report no size
    for (;;) {
        const ssize_t got = ::read(file.get(), part.data(), part.size());
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return failed("read", errno, path);
        if (got == 0) return std::optional(std::move(bytes));
        bytes.append(part.data(), static_cast<std::size_t>(got));
        if (bytes.size() > size_max) return refused("larger than the size limit", path.string());
    }
}

Result<void> replace_file(const fs::path& path, std::string_view bytes) {
    const Result<void> replaced = replace_by_new_file(path, bytes);
    if (replaced || replaced.error().cause != FailureCause::full_disk) return replaced;
    const auto same_bytes = [&](std::uint64_t) { return std::string(bytes); };
    return replace_from_reserve(path, same_bytes) ? Result<void>() : replaced;
}

Result<void> sync(const fs::path& path) {
    const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (file.get() < 0) return failed("open for fsync", errno, path);
    if (::fsync(file.get()) != 0) return failed("fsync", errno, path);
    return {};
}

Result<void> make_directory(const fs::path& directory) {
    std::error_code error;
    if (fs::is_directory(directory, error)) return {};
    const fs::path parent = parent_of(directory);
    if (!present(parent)) {
        if (auto made = make_directory(parent); !made) return made;
    }
    if (::mkdir(directory.c_str(), 0700) != 0)
        return failed("create the directory", errno, directory);
    return sync(parent);
}

Result<void> move_durably(const fs::path& from, const fs::path& to) {
    if (::rename(from.c_str(), to.c_str()) != 0) return failed("rename", errno, from);
    const fs::path here = parent_of(from);
    const fs::path there = parent_of(to);
    if (auto synced = sync_changed(there); !synced || here == there) return synced;
    return sync_changed(here);
}

void keep_private(const std::filesystem::path& directory) {
    namespace fs = std::filesystem;
    std::error_code ignored;
    if (!fs::is_directory(fs::symlink_status(directory, ignored))) return;
    fs::permissions(directory, fs::perms::owner_all, ignored);
    fs::recursive_directory_iterator entry(directory, ignored);
    for (; entry != fs::recursive_directory_iterator(); entry.increment(ignored)) {
        const fs::file_status status = entry->symlink_status(ignored);
        if (fs::is_directory(status)) fs::permissions(entry->path(), fs::perms::owner_all, ignored);
        if (fs::is_regular_file(status))
            fs::permissions(entry->path(), fs::perms::group_all | fs::perms::others_all,
                            fs::perm_options::remove, ignored);
    }
}

void empty_gradually(const fs::path& path) {
    constexpr off_t step = 4 << 20;
    struct stat found {};
    if (::lstat(path.c_str(), &found) != 0) return;
    if (S_ISDIR(found.st_mode))
        for (const std::string& name : names_in(path).value_or(std::vector<std::string>()))
            empty_gradually(path / name);
    if (!S_ISREG(found.st_mode) || found.st_size <= step) return;
    const FileDescriptor file(::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    // Only the sole user of a file gets a lease, and SIGURG ends no process (fcntl(2)).
    if (::fstat(file.get(), &found) != 0 || found.st_nlink != 1 ||
        ::fcntl(file.get(), F_SETSIG, SIGURG) != 0 || ::fcntl(file.get(), F_SETLEASE, F_WRLCK) != 0)
        return;
    ::fcntl(file.get(), F_SETLEASE, F_UNLCK);
    // A sparse file may claim any size.
    for (off_t left = std::min<off_t>(found.st_size, found.st_blocks * 512); left > 0;) {
        left -= std::min(left, step);
        if (::ftruncate(file.get(), left) != 0 || ::fsync(file.get()) != 0) return;
    }
}

Result<void> remove_tree(const fs::path& directory) {
    std::error_code error;
    // remove_all() stops at an entry that another process has deleted first.
    do
        fs::remove_all(directory, error);
    while (error == std::errc::no_such_file_or_directory);
    if (error) return failed("delete", error.value(), directory);
    return present(parent_of(directory)) ? sync(parent_of(directory)) : Result<void>();
}

Result<std::vector<std::string>> names_in(const fs::path& directory) {
    std::error_code error;
    std::vector<std::string> names;
    fs::directory_iterator entry(directory, error);
    if (error == std::errc::no_such_file_or_directory) return names;
    for (; !error && entry != fs::directory_iterator(); entry.increment(error))
        names.push_back(entry->path().filename().string());
    if (error) return failed("list the directory", error.value(), directory);
    std::erase(names, "lost+found");
    std::sort(names.begin(), names.end());
    return names;
}

Result<std::uint64_t> allocated_below(const fs::path& directory) {
    std::error_code error;
    std::uint64_t bytes = 0;
    fs::recursive_directory_iterator entry(directory, error);
    for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
        struct stat facts {};
        if (::lstat(entry->path().c_str(), &facts) != 0) continue;
        bytes += static_cast<std::uint64_t>(facts.st_blocks) * 512;  // st_blocks' unit, POSIX
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return failed("list the directory", error.value(), directory);
    return bytes;
}

bool present(const fs::path& path) {
    struct stat facts {};
    return ::lstat(path.c_str(), &facts) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

bool on_one_mount(const fs::path& one, const fs::path& other) {
    const auto here = mount_of(one);
    const auto there = mount_of(other);
    return !here || !there || *here == *there;
}

std::filesystem::path without_links(const std::filesystem::path& path) {
    std::error_code error;
    const std::filesystem::path target = std::filesystem::weakly_canonical(path, error);
    return error ? path : target;
}

}  // namespace quorate
