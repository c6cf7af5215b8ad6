// A full disk for a test.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>

namespace quorate::test {

// Fills a disk until `left` bytes are free, as long as it exists.
class Ballast {
  public:
    Ballast(const std::filesystem::path& disk, std::uint64_t left) : file_(disk / "ballast") {
        const int file = ::open(file_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        // In halves, because other programs write to the disk meanwhile.
        off_t size = 0;
        for (std::uint64_t free = 0; (free = std::filesystem::space(disk).available) > left;) {
            const auto more = static_cast<off_t>((free - left + 1) / 2);
            const int error = ::posix_fallocate(file, size, more);
            if (error != 0) {
                EXPECT_EQ(error, ENOSPC);
                break;
            }
            size += more;
        }
        ::close(file);
    }
    ~Ballast() { std::filesystem::remove(file_); }
    Ballast(const Ballast&) = delete;
    Ballast& operator=(const Ballast&) = delete;

  private:
    std::filesystem::path file_;
};

}  // namespace quorate::test
