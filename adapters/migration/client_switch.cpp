#include "adapters/migration/client_switch.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <sstream>
#include <vector>

#include "adapters/base/spawn.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/machine/home.hpp"

namespace quorate::migration {

// Without inotify, await() only takes longer.
FolderChanges::FolderChanges(const std::filesystem::path& folder)
    : events_(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)) {
    ::inotify_add_watch(events_.get(), folder.c_str(), IN_CREATE | IN_MOVED_TO | IN_DELETE);
}

void FolderChanges::await(Span patience) const {
    pollfd waiting{events_.get(), POLLIN, 0};
    ::poll(&waiting, 1, static_cast<int>(patience.us / 1000));
    std::array<char, 4096> events;
    while (::read(events_.get(), events.data(), events.size()) > 0)
        continue;
}

// A terminal that is closed must not end it halfway. What the command starts must not inherit the
// socket, and may write files that a service reads as another user.
Result<SwitchCommand> SwitchCommand::prepare(const std::string& command, mode_t umask) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return failed("prepare", errno, "--then");
    SwitchCommand prepared;
    prepared.text_ = command;
    prepared.socket_ = FileDescriptor(ends[0]);
    const FileDescriptor theirs(ends[1]);
    std::ostringstream script;
    script << "trap '' HUP INT; umask " << std::oct << umask
           << "; read -r _ <&9 || exit 0; /bin/sh -c \"$1\" 9<&-; echo $? >&9";
    const auto shell = spawn(
        {.command = {"/bin/sh", "-c", script.str(), "sh", command}, .descriptor_9 = theirs.get()});
    if (!shell) return failed("start", shell.error().value(), "/bin/sh");
    return prepared;
}

bool ClientSwitch::is_attended() const { return machine::is_held(file("lock")); }
bool ClientSwitch::is_running() const { return machine::is_held(file("running")); }

Result<void> ClientSwitch::forget() const {
    for (const char* suffix : {"offered", "begun", "finished", "failed"})
        QUORATE_TRY(remove_tree(file(suffix)));
    return {};
}

Result<void> ClientSwitch::offer() const {
    const FileDescriptor made(::open(file("offered").c_str(), O_CREAT | O_CLOEXEC, 0600));
    if (made.get() < 0) return failed("write", errno, file("offered"));
    return {};
}

// A command that is suspended holds its lock, and no client can write meanwhile.
void ClientSwitch::await_taker() const {
    const Instant deadline = clock::since_boot() + seconds(10);
    const FolderChanges changes(folder_);
    while (is_offered() && is_attended() && clock::since_boot() < deadline)
        changes.await(milliseconds(100));
}

// The files are looked at in the order in which they are renamed.
bool ClientSwitch::withdraw_offer() const {
    ::unlink(file("offered").c_str());
    return is_offered() || is_unfinished() || present(file("finished"));
}

Result<void> ClientSwitch::mark_as_failed() const {
    return move_durably(file("begun"), file("failed"));
}

Result<void> ClientSwitch::finish_by_hand() const {
    QUORATE_TRY(offer());
    QUORATE_TRY(move_durably(file("offered"), file("finished")));
    return remove_tree(file("begun"));
}

Result<machine::FileLock> ClientSwitch::attend() const {
    // is_attended() takes the lock for a moment.
    const FolderChanges changes(folder_);
    for (int attempt = 0; attempt < 3; ++attempt, changes.await(milliseconds(50)))
        if (auto lock = machine::FileLock::attempt(file("lock")); lock && !is_running())
            return lock;
    return refused("another `migrate apply` is waiting to run its --then, or is running it", "");
}

Result<bool> ClientSwitch::take_offer(const SwitchCommand& command) const {
    const auto running = QUORATE_TRY(machine::FileLock::wait(file("running")));
    constexpr int not_taken = 2;
    // A shell, because it outlives this process, and holds the lock until the command has ended.
    const std::string script =
        R"(trap '' HUP INT; mv "$1" "$2" 2>/dev/null || exit )" + std::to_string(not_taken) +
        R"(; sync "${2%/*}"; echo >&0 && read -r status && [ "$status" = 0 ] || exit 1; )"
        R"(mv "$2" "$3"; exit 0)";
    const auto shell = spawn({.command = {"/bin/sh", "-c", script, "sh", file("offered"),
                                          file("begun"), file("finished")},
                              .input = command.socket(),
                              .descriptor_9 = running.descriptor()});
    if (!shell) return failed("start", shell.error().value(), "/bin/sh");
    int status = 0;
    while (::waitpid(*shell, &status, 0) < 0 && errno == EINTR)
        continue;
    if (status == 0) return true;
    if (WIFEXITED(status) && WEXITSTATUS(status) == not_taken) return false;
    return refused("this command failed: " + command.text(), "--then");
}

}  // namespace quorate::migration
