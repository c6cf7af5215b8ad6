// All that the handler calls is async-signal-safe: system calls, and no allocation or lock.
#include "adapters/base/deleted_on_signal.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <climits>
#include <string_view>

namespace quorate {
namespace {

constexpr std::size_t paths_max = 32;  // a restore has fewer than ten at once
constexpr int levels_max = 8;          // etcd's data directory has three
constexpr int passes_max = 3;          // a child process may still be creating files

constexpr pid_t slot_is_free = 0;
constexpr pid_t slot_is_being_filled = -1;

struct PathSlot {
    std::atomic<pid_t> owner;  // so that a forked child deletes nothing of its parent
    std::array<char, PATH_MAX> path;
};
std::array<PathSlot, paths_max> slots;
std::atomic<void (*)()> end_hook = nullptr;

// Follows no link.
void delete_tree_at(int parent, const char* name, int levels_left) {
    if (::unlinkat(parent, name, 0) == 0 || levels_left == 0) return;
    const int directory = ::openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (directory < 0) return;
    alignas(dirent64) char entries[2048];
    for (ssize_t size = 0; (size = ::getdents64(directory, entries, sizeof entries)) > 0;) {
        for (ssize_t at = 0; at < size;) {
            const auto* entry = reinterpret_cast<const dirent64*>(entries + at);
            const std::string_view inner = entry->d_name;
            if (inner != "." && inner != "..")
                delete_tree_at(directory, entry->d_name, levels_left - 1);
            at += entry->d_reclen;
        }
    }
    ::close(directory);
    ::unlinkat(parent, name, AT_REMOVEDIR);
}

void delete_paths_and_end(int number) {
    for (int pass = 0; pass < passes_max; ++pass)
        for (const PathSlot& slot : slots)
            if (slot.owner == ::getpid()) delete_tree_at(AT_FDCWD, slot.path.data(), levels_max);
    if (const auto hook = end_hook.load()) hook();
    ::signal(number, SIG_DFL);
    sigset_t only;
    ::sigemptyset(&only);
    ::sigaddset(&only, number);
    ::pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
    ::raise(number);
    ::_exit(128 + number);  // the kernel drops the signal for the first process of a container
}

}  // namespace

DeletedOnSignal::DeletedOnSignal(const std::filesystem::path& path) {
    const std::string& text = path.native();
    if (text.size() >= PATH_MAX) return;
    for (std::size_t index = 0; index < slots.size(); ++index) {
        PathSlot& slot = slots[index];
        pid_t expected = slot_is_free;
        if (!slot.owner.compare_exchange_strong(expected, slot_is_being_filled)) continue;
        slot.path[text.copy(slot.path.data(), text.size())] = '\0';
        slot.owner = ::getpid();
        slot_ = index;
        return;
    }
}

DeletedOnSignal::~DeletedOnSignal() {
    if (slot_) slots[*slot_].owner = slot_is_free;
}

void delete_temporary_files_on_signals(void (*at_the_end)()) {
    end_hook = at_the_end;
    struct sigaction action {};
    action.sa_handler = delete_paths_and_end;
    ::sigfillset(&action.sa_mask);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) {
        struct sigaction before {};
        if (::sigaction(number, nullptr, &before) == 0 && before.sa_handler == SIG_DFL)
            ::sigaction(number, &action, nullptr);
    }
}

}  // namespace quorate
