// Reports that files in a directory may have changed: by inotify, and by a slow regular look in
// case an event was lost.
#pragma once

#include <filesystem>
#include <functional>

#include "adapters/base/loop.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::machine {

// Sees a file that is replaced by a rename, or deleted.
class DirectoryWatch {
  public:
    explicit DirectoryWatch(Loop& loop) : events_(loop), timer_(loop) {}
    Result<void> start(const std::filesystem::path& directory, std::function<void()> changed);

  private:
    void await_event();
    void await_look();

    Descriptor events_;
    Timer timer_;
    std::function<void()> changed_;
};

// Reports a server's copies of the desired replicas and the cluster record.
class FileWatch final : public StoreWatch {
  public:
    FileWatch(Loop& loop, Layout layout) : layout_(std::move(layout)), watch_(loop) {}
    Result<void> start(StoreNews news) override;

  private:
    const Layout layout_;
    DirectoryWatch watch_;
};

}  // namespace quorate::machine
