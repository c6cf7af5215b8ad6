// The files that a person names to a command which root starts and another user continues. Inputs
// are opened before the change of user. The output is written by a second process, which stays
// root, and can do nothing but put the bytes that it gets at that one path.
//
// Root does neither at a path that the other user can redirect. The command then uses it as that
// user.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/base/scratch.hpp"
#include "tools/quorate/user/path_owners.hpp"

namespace quorate::cli {

void note_named_files(std::vector<std::filesystem::path> inputs,
                      std::optional<std::filesystem::path> output);

// As root. Calls `become_user` when the noted files are open.
Result<void> carry_named_files_over(SystemUser user,
                                    const std::function<Result<void>()>& become_user);

// The file of an option that is declared with Option::names_output(). Under sudo, it belongs to
// the caller.
class NamedOutput {
  public:
    explicit NamedOutput(const std::filesystem::path& name);

    // There is a file of that name already.
    bool exists() const;
    // Where the verb writes. Files beside it can be created too.
    const std::filesystem::path& path() const { return copy_ ? copy_->path() : name_; }
    // When all is written there.
    Result<void> deliver() const;

  private:
    std::filesystem::path name_;
    std::optional<Scratch> copy_;
};

}  // namespace quorate::cli
