#include "tools/quorate/user/acting_user.hpp"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>

#include "adapters/base/files.hpp"
#include "tools/quorate/user/named_files.hpp"

namespace quorate::cli {
namespace {

// A program of the user could otherwise open /dev/tty, and type commands into the shell of root
// (TIOCSTI) or read what is typed there. Ctrl-C still reaches the process group. The leader of a
// session would hang its terminal up, and has no shell behind it.
void leave_controlling_terminal() {
    if (::getsid(0) == ::getpid()) return;
    const FileDescriptor terminal(::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (terminal) ::ioctl(terminal.get(), TIOCNOTTY);
}

// A program that is started gets the effective ids as its saved ones, and so no way back. A change
// of ids sets "dumpable" to what the machine is configured with.
bool set_ids(SystemUser user, SystemUser saved) {
    return ::setresgid(user.group, user.group, saved.group) == 0 &&
           ::setresuid(user.user, user.user, saved.user) == 0 && ::prctl(PR_SET_DUMPABLE, 0) == 0;
}

bool take_groups_of(SystemUser user) {
    const passwd* entry = ::getpwuid(user.user);
    if (entry == nullptr) return ::setgroups(0, nullptr) == 0;
    return ::initgroups(std::string(entry->pw_name).c_str(), user.group) == 0;
}

// A change of ids leaves the inheritable ones. The unit of a service has NoNewPrivileges too.
bool drop_capabilities() {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, 2> none{};
    return ::syscall(SYS_capset, &header, none.data()) == 0 &&
           ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

// Stores look for credentials there, and fail if they may not look.
void replace_closed_home() {
    const char* home = std::getenv("HOME");
    if (home == nullptr || ::access(home, X_OK) == 0) return;
    const passwd* entry = ::getpwuid(::geteuid());
    ::setenv("HOME", entry == nullptr ? "/nonexistent" : entry->pw_dir, 1);
}

}  // namespace

Result<void> act_as(SystemUser user, RootRights rights) {
    if (user.user == ::geteuid()) return {};
    return carry_named_files_over(user, [&]() -> Result<void> {
        const bool is_for_good = rights == RootRights::given_up;
        leave_controlling_terminal();
        if (take_groups_of(user) && set_ids(user, is_for_good ? user : SystemUser{}) &&
            (!is_for_good || drop_capabilities())) {
            replace_closed_home();
            return {};
        }
        const int error = errno;
        return failed("act as this user", error, "user " + name_of_user(user.user));
    });
}

bool can_be_root() {
    uid_t real = 0, effective = 0, saved = 0;
    return ::getresuid(&real, &effective, &saved) == 0 && saved == 0;
}

std::string name_of_user(uid_t user) {
    const passwd* entry = ::getpwuid(user);
    return entry == nullptr ? std::to_string(user) : entry->pw_name;
}

AsRoot::AsRoot() {
    const SystemUser user{::geteuid(), ::getegid()};
    if (user.user == 0 || !can_be_root()) return;
    former_ = user;
    set_ids({}, {});  // if it fails, so does what needs root
}

AsRoot::~AsRoot() {
    if (former_ && !set_ids(*former_, {})) std::abort();
}

}  // namespace quorate::cli
