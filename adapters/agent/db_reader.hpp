// Reads the database file of this replica's member while it runs: for the hashes that agents
// compare, and for the size of the live data. It decides nothing.
#pragma once

#include <filesystem>
#include <list>
#include <mutex>
#include <optional>
#include <thread>

#include "adapters/peer/hashing.hpp"
#include "adapters/revisions/running_db.hpp"

namespace quorate::agent {

class DbReader {
  public:
    // `data`: etcd's --data-dir. `period`: the shortest pause between two measurements.
    DbReader(std::filesystem::path data, Span period) : data_(std::move(data)), period_(period) {}

    // With the member's newest answer. Measures the live data when it may have changed, and ends
    // hashes that are no longer asked for.
    void follow(const MemberStatus& own);

    // Any thread may call these; they do not wait. Each agent gets one hash at a time.
    peer::HashProgress hash(Ordinal asker, const peer::HashRequest& request);
    std::optional<Bytes> live_size() const;

  private:
    struct Hashing {
        Ordinal asker;
        peer::HashRequest request;
        Instant asked_at;
        peer::HashProgress progress = {};
        std::jthread thread = {};
    };

    void measure(Span pause, const std::stop_token& stop);

    const std::filesystem::path data_;
    const Span period_;
    mutable std::mutex mutex_;
    MemberId member_;
    std::optional<revisions::LiveData> live_;
    std::optional<Instant> measures_at_ = Instant{};  // absent: it does so now
    std::list<Hashing> hashings_;
    std::jthread measuring_;
};

}  // namespace quorate::agent
