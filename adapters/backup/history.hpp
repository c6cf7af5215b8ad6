// The writes of a cluster's past, from all that has them: the changes in a store, the history
// inside a snapshot, and the history of a member that runs. Each write is taken from one of these,
// and what none of them has is named as a gap.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/backup/member.hpp"
#include "adapters/backup/tail.hpp"

namespace quorate::backup {

struct HistorySources {
    store::ObjectStore* store = nullptr;
    std::vector<Point> past = {};  // of the store, as find_past() returns it
    std::filesystem::path private_key = {};
    std::filesystem::path file = {};        // a plain snapshot, instead of a store
    const ServingMember* member = nullptr;  // counts unless the store is of another cluster
    std::filesystem::path workplace = {};   // has room for one database
};

// The bytes are valid while it is seen.
struct KeyWrite {
    std::string_view key;
    std::string_view value;
    Revision revision;
    bool deletes = false;
    bool creates = false;
    // etcd keeps no times. For a write from its history, this is a time at which it was there
    // already; 0: there is none.
    Instant at = {};
    bool is_timed = false;      // `at` is when the backup saved it
    bool is_in_gap = false;     // it has outlasted a compaction, and the state before it has not
    bool may_be_older = false;  // than `since`: it has no time, and the backup begins later
};

struct HistoryGap {
    enum class Why : std::uint8_t {
        compacted,   // etcd compacted these revisions before any backup had them
        restored,    // a restore or a rebuild has replaced the data
        unreadable,  // an object of the store is damaged, or the member did not answer
    };
    Why why = Why::compacted;
    Revision after;  // 0: the history begins with this gap
    Revision until;
    std::string detail = {};
};

struct SeeHistory {
    std::function<void(const KeyWrite&)> write;
    std::function<void(const HistoryGap&)> gap;
};

struct HistoryEnd {
    Revision revision;
    Instant at;               // 0: not known
    bool is_current = false;  // the member had no later revision when it was asked
};

// Gives the writes in order, without those that are known to be older than `since`. It reads a
// snapshot only for the time that no saved changes cover. Refused: the private key is missing.
// Writes and gaps before the revision `first` may be left out.
Result<HistoryEnd> read_history(const HistorySources& sources, Instant since, const SeeHistory& see,
                                Revision first = {});

// Gives the member's changes after `known`, at least up to `until`. False: etcd has compacted some.
Result<bool> watch_member(const ServingMember& member, Revision known, Revision until,
                          const std::function<void(const etcd::Change&)>& see);

struct KeyValueAt {
    std::string value;
    Revision written;
};
// nullopt: the key did not exist. Refused: no source has the state at this revision.
Result<std::optional<KeyValueAt>> value_at(const HistorySources& sources, const std::string& key,
                                           Revision revision);

}  // namespace quorate::backup
