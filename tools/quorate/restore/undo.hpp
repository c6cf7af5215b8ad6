// Collects from the history what a partial restore needs to take back one revision.
#pragma once

#include <cstddef>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "adapters/backup/history.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

class RevisionUndo {
  public:
    using Keys = std::set<std::string, std::less<>>;

    explicit RevisionUndo(Revision revision) : revision_(revision) {}

    // Takes the writes in the order of their revisions.
    void add(const backup::KeyWrite& write);

    // The keys that the revision has changed or deleted.
    [[nodiscard]] const Keys& replaced() const { return replaced_; }
    // The keys whose last write is a deletion by the revision.
    [[nodiscard]] const Keys& still_deleted() const { return still_deleted_; }
    // False: every key that the revision has changed or deleted was written again since.
    [[nodiscard]] bool takes_back_a_key() const { return written_since_.size() < replaced_.size(); }
    // A line on the keys that the revision has created, if there are any.
    [[nodiscard]] std::string on_created_keys() const;
    // A line on the keys that were written again since, if there are any.
    [[nodiscard]] std::string on_later_writes() const;

  private:
    Revision revision_;
    Keys replaced_;
    Keys still_deleted_;
    Keys written_since_;
    std::size_t created_ = 0;
};

// False: a gap may hide a write of this revision, or a later write.
bool is_whole_from(Revision revision, const std::vector<backup::HistoryGap>& gaps);

// Reads the store of `source` and then the member, up to the present. `workplace` has room for one
// database. Refused: the writes from this revision on are not all known.
Result<RevisionUndo> read_undo(Revision revision, const Source& source,
                               const backup::ServingMember& member,
                               const std::filesystem::path& workplace);

}  // namespace quorate::cli
