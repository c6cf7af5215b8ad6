// Operations on files and directories. Files are read whole and replaced whole, and each change is
// on the medium when the call returns.
//
// The kind of a Failure separates damage from temporary errors. `refused`: the bytes are wrong or
// cannot be read from the medium (a fact about the disk). `unavailable`: this process could not
// look (permissions, descriptors, a file that just vanished). `unknown`: the change is made and may
// not be durable.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/base/result.hpp"

namespace quorate {

// "cannot <doing>: <text of errno>", with the kind that matches the errno. A full disk is named by
// its mount point, as `df` does.
std::unexpected<Failure> failed(std::string_view doing, int error,
                                const std::filesystem::path& path);

// Unavailable: the disk of this path, which need not exist yet, has less room than that.
Result<void> check_room(const std::filesystem::path& path, std::uint64_t bytes);

// Where links lead, for a text that sends a person to a disk. The path itself if that is not known.
std::filesystem::path without_links(const std::filesystem::path& path);

// Owns a file descriptor and closes it. Negative: none.
class FileDescriptor {
  public:
    FileDescriptor() = default;
    explicit FileDescriptor(int number) : number_(number) {}
    FileDescriptor(FileDescriptor&& other) noexcept : number_(other.release()) {}
    FileDescriptor& operator=(FileDescriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~FileDescriptor() { reset(); }

    int get() const { return number_; }
    explicit operator bool() const { return number_ >= 0; }
    int release() { return std::exchange(number_, -1); }  // the caller closes it
    void reset();

  private:
    int number_ = -1;
};

// Far more than any file that is read as a whole. Another program may have put a huge one in its
// place, which would take all memory.
inline constexpr std::uint64_t small_file_max = 4 << 20;

// nullopt: there is no such file. Refused: it is not a regular file, which could block the reader,
// or it has more than `size_max` bytes.
Result<std::optional<std::string>> read_file(const std::filesystem::path& path,
                                             std::uint64_t size_max = small_file_max);

// Replaces the file with one that has these bytes and mode 0600, through `<path>.tmp`. Two writers
// must not replace the same file at the same time.
Result<void> replace_file(const std::filesystem::path& path, std::string_view bytes);

// Calls fsync on a file or a directory.
Result<void> sync(const std::filesystem::path& path);

// Creates the directory 0700 and its missing parents.
Result<void> make_directory(const std::filesystem::path& directory);

// Renames a file or a directory. The kernel refuses a rename between two mounts.
Result<void> move_durably(const std::filesystem::path& from, const std::filesystem::path& to);

// Removes the access of other users: directories below get mode 0700, files lose all permissions of
// group and others. Corrects what earlier releases made; what cannot be changed stays as it is.
void keep_private(const std::filesystem::path& directory);

// Deletes it with all that is below. It may be missing, and another process may delete it too.
Result<void> remove_tree(const std::filesystem::path& directory);

// Call it before deleting what may be large, on a disk that etcd may use. Empties this file, or
// those below this directory, a few MiB at a time: a file system that discards freed blocks holds
// up all syncs meanwhile, for tenths of a second for each GiB. Leaves alone what is small, has
// another name, is open, or cannot be changed.
void empty_gradually(const std::filesystem::path& path);

// Names in a directory, sorted; none when the directory is missing. Without lost+found, which the
// file system itself creates in its root.
Result<std::vector<std::string>> names_in(const std::filesystem::path& directory);

// Allocated bytes of everything below. Files that vanish during the call do not count.
Result<std::uint64_t> allocated_below(const std::filesystem::path& directory);

// Whether the path exists. Also true when this is unknown: opening the file then gives the reason.
bool present(const std::filesystem::path& path);

// Whether files can be renamed from one of these directories to the other. Links are followed. Also
// true when one of the directories is missing.
bool on_one_mount(const std::filesystem::path& one, const std::filesystem::path& other);

}  // namespace quorate
