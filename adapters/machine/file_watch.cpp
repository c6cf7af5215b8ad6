#include "adapters/machine/file_watch.hpp"

#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "adapters/base/files.hpp"
#include "adapters/base/last_parsed.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/machine/seal.hpp"

namespace quorate::machine {
namespace {

constexpr Span slow_look = seconds(5);

}  // namespace

Result<void> FileWatch::start(StoreNews news) {
    auto look = [this, news = std::move(news),
                 parsed = LastParsed<Result<std::optional<ClusterRecord>>>()]() mutable {
        news.desired(read_desired(layout_.desired()));
        const auto text = read_file(layout_.record());
        if (!text || !*text) return news.record(read_record(layout_.record()));
        news.record(parsed.of(**text, [&](const std::string& changed) {
            return Seal().open(changed, layout_.record());
        }));
    };
    QUORATE_TRY(watch_.start(layout_.cluster(), look));
    look();
    return {};
}

Result<void> DirectoryWatch::start(const std::filesystem::path& directory,
                                   std::function<void()> changed) {
    changed_ = std::move(changed);
    const int descriptor = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (descriptor < 0) return refused(std::strerror(errno), "inotify");
    if (const int error = events_.open(descriptor); error != 0)
        return refused(std::strerror(error), "inotify");
    if (::inotify_add_watch(descriptor, directory.c_str(), IN_MOVED_TO | IN_DELETE) < 0)
        return refused(std::strerror(errno), directory);
    await_event();
    await_look();
    return {};
}

void DirectoryWatch::await_event() {
    events_.when_readable([this] {
        // The events themselves do not matter, but unread ones would make the descriptor ready
        // again.
        std::array<char, 4096> events;
        while (::read(events_.number(), events.data(), events.size()) > 0)
            continue;
        changed_();
        await_event();
    });
}

void DirectoryWatch::await_look() {
    timer_.set(slow_look, [this] {
        changed_();
        await_look();
    });
}

}  // namespace quorate::machine
