// What `quorate history` keeps of the writes that it reads, and how it shows them. Neither answer
// takes more memory for a longer history.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "adapters/backup/history.hpp"
#include "adapters/revisions/kube_object.hpp"

namespace quorate::cli {

struct WriteRow {
    std::string key;
    backup::KeyWrite write;  // without its bytes
    std::uint64_t size = 0;  // of the value, in bytes
    std::string manager;     // empty: not known
};

class LastWrites {
  public:
    explicit LastWrites(std::size_t limit) : limit_(limit) {}

    void add(const backup::KeyWrite& write);
    // A write in a gap may have changed the managers.
    void note_gap() { managers_.clear(); }

    const std::deque<WriteRow>& rows() const { return rows_; }
    // If the last writes are deletions without a pause between them, the revision of the first.
    Revision deletions_began() const { return deletions_began_; }
    std::string text(bool shows_keys) const;
    nlohmann::json json() const;

  private:
    std::string manager_of(const backup::KeyWrite& write);

    std::size_t limit_;
    std::deque<WriteRow> rows_;
    Revision deletions_began_;
    std::uint64_t earlier_ = 0;  // writes that the limit has left out
    std::map<std::string, revisions::KubeManagers, std::less<>> managers_;  // of each key's value
};

class MostWritten {
  public:
    explicit MostWritten(std::size_t limit) : limit_(limit) {}

    void add(const backup::KeyWrite& write);

    bool is_empty() const { return total_ + untimed_ == 0; }
    std::string text() const;
    nlohmann::json json() const;

  private:
    struct Count {
        std::uint64_t writes = 0;
        std::uint64_t bytes = 0;
    };
    std::vector<std::pair<std::string, Count>> first_rows() const;

    std::size_t limit_;
    std::unordered_map<std::string, Count> counts_;
    std::uint64_t total_ = 0;
    std::uint64_t untimed_ = 0;        // writes that may be older than --since
    std::uint64_t uncounted_max_ = 0;  // of the writes of any one key
};

// A line for each gap, and one on the end unless the history reaches the present.
std::string render_extent(const std::vector<backup::HistoryGap>& gaps,
                          const backup::HistoryEnd& end);
nlohmann::json extent_json(const std::vector<backup::HistoryGap>& gaps,
                           const backup::HistoryEnd& end);

}  // namespace quorate::cli
