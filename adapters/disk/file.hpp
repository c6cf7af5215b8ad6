// Read-only access to etcd's files. A damaged length does no harm, and something that is not a
// regular file cannot block the reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <span>
#include <string>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/result.hpp"

namespace quorate::disk {

class File {
  public:
    // Refuses all but regular files, so that a pipe or device cannot make the reader wait.
    static Result<File> open(const std::filesystem::path& path);

    File(File&& other) noexcept;
    File& operator=(File&& other) noexcept;
    ~File();

    std::uint64_t size() const { return size_; }
    int descriptor() const { return descriptor_; }
    const std::filesystem::path& path() const { return path_; }

    // For a file that another process writes.
    Result<void> read_size_again();

    // Fills `to` from `offset` on; fewer bytes only at the end of the file.
    Result<std::size_t> read_at(std::uint64_t offset, std::span<char> to) const;

  private:
    File(int descriptor, std::uint64_t size, std::filesystem::path path)
        : descriptor_(descriptor), size_(size), path_(std::move(path)) {}

    int descriptor_ = -1;
    std::uint64_t size_ = 0;  // when it was last read
    std::filesystem::path path_;
};

// Calls fsync on every file and directory below, and on `directory` itself.
Result<void> sync_tree(const std::filesystem::path& directory);

// The standard library throws when memory runs out. No exception may leave the adapter.
template <class Call>
auto guarded(const std::filesystem::path& where, Call call) -> decltype(call()) {
    try {
        return call();
    } catch (const std::exception& problem) {
        return unavailable(
            std::string("unexpected error while accessing the disk: ") + problem.what(),
            where.string());
    }
}

}  // namespace quorate::disk
