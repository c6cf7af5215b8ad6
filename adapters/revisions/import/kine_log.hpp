// kine's table as the log that etcd would have written: the id of a row is a revision.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/etcd/client.hpp"
#include "adapters/sql/connection.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate::revisions {

// kine's own row, which is no key, and the name that it gives to the API server's key of that name.
inline constexpr std::string_view kine_compact_row = "compact_rev_key";
inline constexpr std::string_view kine_renamed_row = "compact_rev_key_apiserver";

// The columns that KineLog::take expects, of all rows after one revision and up to another.
std::string kine_rows(Revision after, Revision last);
// The revision that kine compacted the table to.
Result<Revision> compacted_by_kine(sql::Connection& database);

class KineLog {
  public:
    struct Change {
        etcd::Change change;
        Span lease_time;  // of its lease, which no other key has; zero: none
    };

    // Makes room for the keys of a table whose last id is `newest`.
    void reserve(Revision newest);

    // In the order of their ids. nullopt: this row changes no key.
    std::optional<Change> take(const sql::Row& row);

    Revision newest() const { return newest_; }  // of the rows that were taken

    // Whether the table still has the newest of these rows, and no other up to `last`. A database
    // that crashed, or that a replica replaced, may have lost rows and given their ids again.
    Result<bool> continues(sql::Connection& database, Revision last) const;

  private:
    std::int64_t& version_of(std::string_view key);  // 0 for a new key

    Revision newest_;
    std::string newest_name_;  // of that row
    std::string newest_value_;
    // Of each key that exists. An allocation for each key would take a fifth of the copy's time.
    boost::unordered_flat_map<std::string_view, std::int64_t> versions_;
    std::unique_ptr<std::pmr::memory_resource> names_ =
        std::make_unique<std::pmr::monotonic_buffer_resource>();
};

}  // namespace quorate::revisions
