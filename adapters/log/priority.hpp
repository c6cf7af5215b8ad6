// The priority of a line in the journal of systemd, which reads it from a prefix such as "<4>"
// (sd-daemon(3)).
#pragma once

#include <sys/stat.h>

#include <cstdlib>
#include <string>

namespace quorate::log {

enum class Priority { error = 3, warning = 4, notice = 5, info = 6 };

// The variable is inherited also by a process whose output goes elsewhere, so it names the device
// and the inode of the journal's stream (systemd.exec(5), $JOURNAL_STREAM).
inline bool is_systemd_journal(int descriptor) {
    const char* stream = std::getenv("JOURNAL_STREAM");
    struct stat file {};
    return stream != nullptr && ::fstat(descriptor, &file) == 0 &&
           stream == std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino);
}

// Empty unless the descriptor leads to the journal.
inline std::string prefix_of(Priority priority, int descriptor) {
    if (!is_systemd_journal(descriptor)) return {};
    return "<" + std::to_string(static_cast<int>(priority)) + ">";
}

}  // namespace quorate::log
