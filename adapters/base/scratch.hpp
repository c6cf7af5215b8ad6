// Temporary files and directories. They may hold all Secrets of a cluster, so no other user can
// reach or replace them, and they are deleted after a failure and after Ctrl-C, too.
//
//     const Scratch db(scratch_path(std::filesystem::temp_directory_path(), "verify"));
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/deleted_on_signal.hpp"
#include "adapters/base/files.hpp"

namespace quorate {

// A file or directory that is deleted with this object. For a path from scratch_path(), the private
// directory around it is deleted as well.
class Scratch {
  public:
    explicit Scratch(std::filesystem::path path);
    Scratch(const Scratch&) = delete;
    Scratch& operator=(const Scratch&) = delete;
    ~Scratch();
    const std::filesystem::path& path() const { return path_; }
    std::filesystem::path operator/(const char* name) const { return path_ / name; }

  private:
    std::filesystem::path path_;
    std::filesystem::path owned_;  // what is deleted
    DeletedOnSignal on_signal_;
    FileDescriptor lock_;  // on the private directory
};

// A path that does not exist yet, in a new directory of mode 0700 below `folder`. Names beside it,
// such as PATH.part, are private too. Give it to a Scratch. If `folder` cannot be written, the
// first use of the path fails with the reason. Calls delete_abandoned_scratch() first.
std::filesystem::path scratch_path(const std::filesystem::path& folder, const std::string& purpose);

// Deletes what killed commands of this user have left in the folder, which may be copies of a whole
// database. A command in another container has no process id here, so its lock shows that it runs.
void delete_abandoned_scratch(const std::filesystem::path& folder);

}  // namespace quorate
