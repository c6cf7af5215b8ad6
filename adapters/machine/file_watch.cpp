#include "adapters/machine/file_watch.hpp"

#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace quorate::machine {
namespace {

constexpr Span slow_look = seconds(5);

}  // namespace

FileWatch::FileWatch(Loop& loop, std::shared_ptr<RecordStore> store,
                     std::filesystem::path directory)
    : events_(loop), timer_(loop), store_(std::move(store)), directory_(std::move(directory)) {}

FileWatch::~FileWatch() = default;

Result<void> FileWatch::start(StoreNews news) {
    news_ = std::move(news);
    const int descriptor = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (descriptor < 0) return refused(std::strerror(errno), "inotify");
    if (const int error = events_.open(descriptor); error != 0)
        return refused(std::strerror(error), "inotify");
    // Files are replaced by rename: that is the only event of interest.
    if (::inotify_add_watch(descriptor, directory_.c_str(), IN_MOVED_TO | IN_DELETE) < 0)
        return refused(std::strerror(errno), directory_);
    await_event();
    await_look();
    look();
    return {};
}

void FileWatch::look() {
    news_.desired(store_->desired());
    news_.record(store_->record());
}

void FileWatch::await_event() {
    events_.when_readable([this] {
        // The events themselves do not matter, but unread ones would make the descriptor ready
        // again.
        std::array<char, 4096> events;
        while (::read(events_.number(), events.data(), events.size()) > 0)
            continue;
        look();
        await_event();
    });
}

void FileWatch::await_look() {
    timer_.set(slow_look, [this] {
        look();
        await_look();
    });
}

}  // namespace quorate::machine
