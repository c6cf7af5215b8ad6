// What a reader of etcd's log knows of the newest revision that it has read. Reading that revision
// again detects another history, as after a restore, even when its numbers go on without a gap.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "adapters/base/sha256.hpp"
#include "adapters/etcd/client.hpp"

namespace quorate::revisions {

class LastRevision {
  public:
    LastRevision() = default;
    explicit LastRevision(std::string digest) : digest_(std::move(digest)) {}

    void add(const etcd::Change& change) {
        if (change.revision != revision_) records_.clear();
        revision_ = change.revision;
        digest_.clear();
        if (!change.deletes) records_.push_back(change.record);
    }

    // For a reader that goes on later. Empty: it has only deletions.
    std::string digest() const { return records_.empty() ? digest_ : digest_of(records_); }

    // `again`: all changes of this revision, as they are now. Its deletions may be compacted away.
    template <class Changes>
    bool is_still(const Changes& again) const {
        std::vector<std::string> records;
        for (const etcd::Change& change : again)
            if (!change.deletes) records.push_back(change.record);
        const std::string before = digest();
        return before.empty() || records.empty() || before == digest_of(records);
    }

  private:
    static std::string digest_of(const std::vector<std::string>& records) {
        Sha256 hash;
        for (const std::string& record : records)
            hash.add(std::to_string(record.size()) + ":" + record);
        return hex_of(hash.finish());
    }

    Revision revision_;
    std::vector<std::string> records_;
    std::string digest_;  // instead of records that another reader has read
};

}  // namespace quorate::revisions
