#include "adapters/disk/file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace quorate::disk {
namespace fs = std::filesystem;

Result<File> File::open(const fs::path& path) {
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (descriptor < 0) return failed("open", errno, path);
    struct stat facts {};
    const bool known = ::fstat(descriptor, &facts) == 0;
    const int error = errno;
    File file(descriptor, static_cast<std::uint64_t>(facts.st_size), path);
    if (!known) return failed("stat", error, path);
    if (!S_ISREG(facts.st_mode)) return refused("not a regular file", path.string());
    return file;
}

File::File(File&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)),
      size_(other.size_),
      path_(std::move(other.path_)) {}

File& File::operator=(File&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    std::swap(size_, other.size_);
    std::swap(path_, other.path_);
    return *this;
}

File::~File() {
    if (descriptor_ >= 0) ::close(descriptor_);
}

Result<void> File::read_size_again() {
    struct stat found {};
    if (::fstat(descriptor_, &found) != 0) return failed("read", errno, path_);
    size_ = static_cast<std::uint64_t>(found.st_size);
    return {};
}

Result<std::size_t> File::read_at(std::uint64_t offset, std::span<char> to) const {
    std::size_t filled = 0;
    while (filled < to.size()) {
        const ssize_t got = ::pread(descriptor_, to.data() + filled, to.size() - filled,
                                    static_cast<off_t>(offset + filled));
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return failed("read", errno, path_);
        if (got == 0) break;
        filled += static_cast<std::size_t>(got);
    }
    return filled;
}

Result<void> sync_tree(const fs::path& directory) {
    std::error_code error;
    fs::recursive_directory_iterator entry(directory, error);
    for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
        if (!entry->is_regular_file(error) && !entry->is_directory(error)) {
            return refused("neither a file nor a directory", entry->path().string());
        }
        QUORATE_TRY(sync(entry->path()));
    }
    if (error) return failed("list the directory", error.value(), directory);
    return sync(directory);
}

}  // namespace quorate::disk
