// A model of kine's table in a SQL database. tests/contract/migration shows each of its properties
// on real servers: ids are handed out before their transactions end, an id may stay unused, and a
// compaction leaves no trace of a deleted key.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

namespace quorate::sim {

// Each key that exists, with the revision of its last write.
using LiveKeys = std::map<std::uint64_t, std::int64_t>;

class KineTable {
  public:
    // Starts a write, which takes the next id. kine writes one key in one transaction at a time.
    void begin(std::uint64_t key, bool deletes);
    // Ends one of the open transactions, of which there must be one; any number selects it.
    void end(std::uint64_t which, bool commits);
    void await_writers();
    bool has_writers() const { return !open_.empty(); }
    // Deletes the rows that a reader of the newest state does not need.
    void compact();

    // Applies the committed rows with an id above `after`, and returns their number.
    std::int64_t read(std::int64_t after, LiveKeys& into) const;
    std::int64_t newest() const { return newest_; }
    std::int64_t compacted() const { return compacted_; }
    // The true content, which does not depend on the rows.
    const LiveKeys& acknowledged() const { return acknowledged_; }

  private:
    struct Row {
        std::int64_t id;
        std::uint64_t key;
        bool deletes;
    };
    static void apply(const Row& row, LiveKeys& keys);

    std::map<std::int64_t, Row> rows_;
    std::vector<Row> open_;
    LiveKeys acknowledged_;
    std::int64_t newest_ = 0;
    std::int64_t compacted_ = 0;
};

}  // namespace quorate::sim
