// Reads the changes that follow a snapshot: several pieces at once, each of them once, and with
// memory that does not grow with their number.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "adapters/backup/tail.hpp"

namespace quorate::backup {

// Fetches pieces on threads of its own, and hands them out in order.
class ReadAhead {
  public:
    // The references outlive this object.
    ReadAhead(store::ObjectStore& store, std::span<const Piece> pieces,
              std::filesystem::path private_key);
    ReadAhead(const ReadAhead&) = delete;
    ReadAhead& operator=(const ReadAhead&) = delete;
    ~ReadAhead();  // waits for the requests that have begun

    // As fetch_piece(). Call it at most once for each piece.
    Result<std::string> next();

  private:
    void fetch_pieces();

    store::ObjectStore& store_;
    const std::span<const Piece> pieces_;
    const std::filesystem::path private_key_;

    std::mutex mutex_;
    std::condition_variable has_room_;
    std::condition_variable has_fetched_;
    std::map<std::size_t, Result<std::string>> fetched_;
    std::size_t begun_ = 0;
    std::size_t handed_out_ = 0;
    std::uint64_t held_ = 0;  // bytes of the pieces between those two
    bool ends_ = false;
    std::vector<std::jthread> threads_;  // is the last member, because it waits for its threads
};

struct SeeChanges {
    // `saved_at`: the time of the piece that first held the change. A failure ends the reading.
    std::function<Result<void>(const etcd::Change&, Instant saved_at)> change;
    revisions::LeaseTimes* leases = nullptr;  // gets those of the changes
    // False while the caller shows the progress of other work.
    std::function<bool()> may_show_progress = {};
};

// Gives each change after the revision `after` and up to `point.revision` once, in order. If a
// piece has gone since the store was listed, the merged piece that has replaced it is read.
// Refused: a piece is damaged or lacks changes; the failure names it.
Result<void> read_changes(store::ObjectStore& store, const Point& point, Revision after,
                          const std::filesystem::path& private_key, const SeeChanges& see);

}  // namespace quorate::backup
