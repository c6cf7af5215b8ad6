// Watches the files that agents share (desired replicas, cluster record) and reports their content
// when either may have changed: by inotify on their directory, and by a slow regular look in case
// an event was lost.
#pragma once

#include <filesystem>
#include <memory>

#include "adapters/base/loop.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::machine {

class FileWatch final : public StoreWatch {
  public:
    FileWatch(Loop& loop, std::shared_ptr<RecordStore> store, std::filesystem::path directory);
    ~FileWatch() override;
    Result<void> start(StoreNews news) override;

  private:
    void await_event();
    void await_look();
    void look();

    Descriptor events_;
    Timer timer_;
    std::shared_ptr<RecordStore> store_;
    std::filesystem::path directory_;
    StoreNews news_;
};

}  // namespace quorate::machine
