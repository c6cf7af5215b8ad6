// A copy of a database that may take minutes. The program that a person runs shows how far it is;
// all others ignore it.
//
//     Transfer transfer("fetching the snapshot");
//     for (...) transfer.add(piece.size(), size);
#pragma once

#include <cstdint>

namespace quorate {

class Transfer {
  public:
    // `done` and `total` are in bytes. A total of 0 means that the transfer has ended.
    using Watcher = void (*)(const char* what, std::uint64_t done, std::uint64_t total);
    // Call it before the program has a second thread.
    static void watch_with(Watcher watcher) { watcher_ = watcher; }

    explicit Transfer(const char* what) : what_(what) {}
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;
    ~Transfer() { add(0, 0); }

    void add(std::uint64_t bytes, std::uint64_t total) {
        done_ += bytes;
        if (watcher_ != nullptr) watcher_(what_, done_, total);
    }
    std::uint64_t done() const { return done_; }

  private:
    static inline Watcher watcher_ = nullptr;
    const char* what_;
    std::uint64_t done_ = 0;
};

}  // namespace quorate
