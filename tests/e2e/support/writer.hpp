// A client that never stops writing: puts of unique keys, one after another, on all client URLs in
// turn. It remembers the acknowledged writes. All of them must be there at the end, whatever
// happened, and each must have a higher revision than those before it.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "adapters/etcd/client.hpp"

namespace quorate::e2e {

class Writer {
  public:
    using Clients = std::vector<std::unique_ptr<etcd::Client>>;

    // For about twenty writes a second, and fifty in a long run, where a fault then meets a write
    // in flight more often. Fifty make a case take a third more processor time.
    static std::chrono::milliseconds usual_pause();

    explicit Writer(Clients clients, std::chrono::milliseconds pause = usual_pause());
    ~Writer();

    // The number of writes that were acknowledged so far.
    std::size_t acknowledged() const { return acknowledged_; }
    // Returns after `more` further writes were acknowledged; false: that did not happen in time.
    bool goes_on(std::size_t more = 20) const;

    void use(Clients clients);  // goes on with other clients, as after a change of addresses
    void stop();                // nothing is written after it returns
    Revision newest() const { return newest_; }  // of the acknowledged ones; stopped only
    // The reasons for writes without acknowledgement, each reason once; only after `stop`.
    const std::set<std::string>& failures() const { return failures_; }

    // Reads every acknowledged write, linearizably, through any member that answers. Returns what
    // is missing or different; empty: all are there, and no revision went backwards.
    std::string missing();

    static std::string value_of(std::size_t number);

  private:
    void write();

    Clients clients_;
    const std::chrono::milliseconds pause_;
    std::atomic<bool> stopping_ = false;
    std::atomic<std::size_t> acknowledged_ = 0;
    std::vector<std::size_t> numbers_;  // of the acknowledged ones
    std::size_t next_number_ = 0;
    Revision newest_;
    std::set<std::string> failures_;
    std::string backwards_;
    std::thread thread_;
};

}  // namespace quorate::e2e
