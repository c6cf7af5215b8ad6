// Writes a file in pieces under a temporary name, and renames it when all of it is on the medium.
// Until then an existing file of the final name stays unchanged.
#pragma once

#include <filesystem>
#include <memory>
#include <string_view>

#include "adapters/base/deleted_on_signal.hpp"
#include "adapters/base/files.hpp"

namespace quorate {

// Opens a new file of mode 0600 for writing. An existing one is deleted first, never reused:
// another user may have put it there, or a link in its place. Returns the descriptor, or -1 and
// sets errno.
int create_private_file(const std::filesystem::path& path);

class FileWriter {
  public:
    // `beside`: the temporary file, in the folder of `path`. If a crash left one, it is
    // replaced. Mode 0600.
    static Result<std::unique_ptr<FileWriter>> create(std::filesystem::path path,
                                                      std::filesystem::path beside);
    // Removes the temporary file if finish() did not succeed.
    ~FileWriter();
    FileWriter(const FileWriter&) = delete;
    FileWriter& operator=(const FileWriter&) = delete;

    // A large file reaches the medium while it is written, and this waits for that.
    Result<void> write(std::string_view bytes);
    Result<void> finish();
    // Without waiting for the medium, for a file that can be made again.
    Result<void> finish_unsynced();

  private:
    FileWriter(std::filesystem::path path, std::filesystem::path beside);

    std::filesystem::path path_;
    std::filesystem::path beside_;
    DeletedOnSignal on_signal_;
    FileDescriptor file_;
    std::size_t unflushed_ = 0;  // bytes
    bool finished_ = false;
};

}  // namespace quorate
