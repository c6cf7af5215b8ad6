// Deletes temporary files when a signal ends the process. No destructor runs then, and a decrypted
// database would stay on the disk.
#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>

namespace quorate {

// While this object lives, the signals below delete the path with all that is in it.
class DeletedOnSignal {
  public:
    explicit DeletedOnSignal(const std::filesystem::path& path);
    DeletedOnSignal(const DeletedOnSignal&) = delete;
    DeletedOnSignal& operator=(const DeletedOnSignal&) = delete;
    ~DeletedOnSignal();

  private:
    std::optional<std::size_t> slot_;  // nullopt: too many paths; a later command deletes this one
};

// From now on SIGINT, SIGTERM, SIGHUP and SIGPIPE delete those paths, and then end the process as
// before. Signals that are ignored stay ignored. Call it at the start of main(): a verb that stops
// in an orderly way replaces the handlers with its own. `at_the_end` runs in the handler, so it
// must be async-signal-safe.
void delete_temporary_files_on_signals(void (*at_the_end)() = nullptr);

}  // namespace quorate
