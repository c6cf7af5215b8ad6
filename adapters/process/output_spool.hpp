// The file to which a process that outlives its parent writes its output. A pipe would end that
// process (SIGPIPE) or block it when its reader is gone; a file does neither. Whoever supervises
// the process takes the new output from the file, which is emptied from time to time. The first
// bytes of the file say how far it was read, so the next reader continues there.
#pragma once

#include <filesystem>
#include <functional>
#include <string_view>

#include "adapters/base/files.hpp"

namespace quorate::process {

class OutputSpool {
  public:
    // The spool of the process that `pid_file` records. It is created if there is none.
    explicit OutputSpool(const std::filesystem::path& pid_file);

    // A new descriptor for the output of the process, which the caller closes. -1: see errno.
    int open_for_process() const;

    // Passes on all output that no reader has taken yet, in pieces.
    void take(const std::function<void(std::string_view)>& piece);

  private:
    std::filesystem::path path_;
    FileDescriptor file_;
};

// Moves the waiting output into the rotated `log`, for a supervisor whose agent is away.
void move_output_to_log(const std::filesystem::path& pid_file, const std::filesystem::path& log);

}  // namespace quorate::process
