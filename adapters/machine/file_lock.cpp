#include "adapters/machine/file_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <thread>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/lock_holders.hpp"
#include "adapters/clock/clock.hpp"

namespace quorate::machine {
namespace {

std::string why() { return std::strerror(errno); }

// A directory is locked itself; otherwise `path` is a file, which is created when it is missing.
int open_to_lock(const std::filesystem::path& path) {
    const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return directory >= 0 ? directory : ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
}

constexpr Span patience_with_holders = seconds(2);

// proc(5): the state follows the name in parentheses, which may itself contain parentheses.
bool is_stopped(pid_t process) {
    const auto stat = read_file("/proc/" + std::to_string(process) + "/stat");
    if (!stat || !*stat) return false;
    const std::size_t name_end = (*stat)->rfind(") ");
    return name_end != std::string::npos && (**stat)[name_end + 2] == 'T';
}

// Kills by pidfd. The holder is read again after the pidfd is open, so the pid cannot be a new
// process's.
void kill_if_stopped_holder(int descriptor) {
    const pid_t holder = flock_holder(descriptor);
    if (holder == 0) return;
    const FileDescriptor process(static_cast<int>(::syscall(SYS_pidfd_open, holder, 0)));
    if (process.get() < 0 || flock_holder(descriptor) != holder || !is_stopped(holder)) return;
    ::syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0);
}

}  // namespace

Result<FileLock> FileLock::lock(const std::filesystem::path& path, int operation) {
    const int descriptor = open_to_lock(path);
    if (descriptor < 0) return refused("cannot be opened: " + why(), path);
    while (::flock(descriptor, operation) != 0) {
        if (errno == EINTR) continue;
        const std::string cause = errno == EWOULDBLOCK ? "is held by another process" : why();
        ::close(descriptor);
        return refused(cause, path);
    }
    return FileLock(descriptor);
}

Result<FileLock> FileLock::wait(const std::filesystem::path& path) {
    const FileDescriptor file(open_to_lock(path));
    if (file.get() < 0) return refused("cannot be opened: " + why(), path);
    Instant look = clock::since_boot() + patience_with_holders;
    while (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK && errno != EINTR) return refused(why(), path);
        std::this_thread::sleep_for(std::chrono::milliseconds(1));  // flock has no deadline
        if (clock::since_boot() < look) continue;
        kill_if_stopped_holder(file.get());
        look = look + patience_with_holders;
    }
    const int descriptor = ::fcntl(file.get(), F_DUPFD_CLOEXEC, 0);
    if (descriptor < 0) return refused("cannot be opened: " + why(), path);
    return FileLock(descriptor);
}
Result<FileLock> FileLock::attempt(const std::filesystem::path& path) {
    return lock(path, LOCK_EX | LOCK_NB);
}

FileLock::FileLock(FileLock&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
FileLock& FileLock::operator=(FileLock&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
}
FileLock::~FileLock() {
    if (descriptor_ >= 0) ::close(descriptor_);  // closing releases the lock
}

}  // namespace quorate::machine
