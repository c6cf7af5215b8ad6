// The switch of the clients on a machine. It needs the rights of a person, so the command runs it
// (--then), and not the cluster's process that has closed the old store. Either of the two may be
// killed, so one rename decides whether the switch begins:
//
//     migration-switch.offered   made by the process; deleted by it if no command takes it in time
//     migration-switch.begun     renamed to this by the shell that then begins --then
//     migration-switch.finished  renamed to this by that shell when --then has succeeded
//     migration-switch.failed    renamed to this by the process before it reopens the old store
//     migration-switch.lock      held by the command
//     migration-switch.running   held while --then runs, also by that shell
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>

#include "adapters/base/files.hpp"
#include "adapters/base/result.hpp"
#include "adapters/machine/file_lock.hpp"
#include "core/base/instant.hpp"

namespace quorate::migration {

// Waits until a file of a folder is created, renamed or deleted.
class FolderChanges {
  public:
    explicit FolderChanges(const std::filesystem::path& folder);
    // Also returns for a change since the last call, and after `patience` without one.
    void await(Span patience) const;

  private:
    FileDescriptor events_;
};

// A shell that waits to run --then once. It keeps the rights that its caller had when it was
// started, and touches none of the cluster's files. Unless it has begun, it ends with its caller.
class SwitchCommand {
  public:
    // `umask`: the mask of file modes that the command runs with.
    static Result<SwitchCommand> prepare(const std::string& command, mode_t umask);

    const std::string& text() const { return text_; }
    // A line that is written to this socket begins the command. The answer is its exit status.
    int socket() const { return socket_.get(); }

  private:
    std::string text_;
    FileDescriptor socket_;
};

class ClientSwitch {
  public:
    explicit ClientSwitch(std::filesystem::path folder) : folder_(std::move(folder)) {}

    bool is_attended() const;
    bool is_running() const;  // --then
    bool is_offered() const { return present(file("offered")); }
    // --then still runs, has failed, or was killed.
    bool is_unfinished() const { return present(file("begun")); }

    // For the cluster's process.
    Result<void> forget() const;  // the switch of an earlier migration
    Result<void> offer() const;
    // Waits until the offer is taken, no command attends, or a few seconds have passed.
    void await_taker() const;
    // True: the switch has begun. False: it never will, without a new offer.
    bool withdraw_offer() const;
    // After --then has ended without success. From now on, the switch counts as never begun.
    Result<void> mark_as_failed() const;
    // For a person who switches the clients without --then.
    Result<void> finish_by_hand() const;

    // For the command. Refused: another one attends, or its --then still runs.
    Result<machine::FileLock> attend() const;
    // Takes the offer and runs this command, which goes on if this process is killed. False: the
    // offer was withdrawn first. Fails if the command does. The caller must attend.
    Result<bool> take_offer(const SwitchCommand& command) const;

  private:
    std::filesystem::path file(const char* suffix) const {
        return (folder_ / "migration-switch.").concat(suffix);
    }

    std::filesystem::path folder_;
};

}  // namespace quorate::migration
