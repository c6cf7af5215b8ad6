// Finds the options of a partial restore that take back one revision, and no later write.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "adapters/backup/history.hpp"

namespace quorate::cli {

class RevisionUndo {
  public:
    // By default, etcd allows this many operations in a transaction. A revision with more keys is
    // therefore nearly always the deletion of a range.
    static constexpr std::size_t named_keys_max = 128;

    explicit RevisionUndo(Revision revision) : revision_(revision) {}

    // Takes the writes in the order of their revisions.
    void add(const backup::KeyWrite& write);

    // For `restore plan`, each after a space. Empty: no partial restore takes the revision back.
    [[nodiscard]] std::string options() const;
    // A line for each kind of key that those options leave as it is.
    [[nodiscard]] std::string exceptions() const;

  private:
    [[nodiscard]] bool names_each_key() const { return replaced_ <= named_keys_max; }

    Revision revision_;
    std::set<std::string, std::less<>>
        keys_;  // that had a value before, and were not written since
    std::optional<std::string> common_prefix_;
    std::size_t replaced_ = 0;  // keys that the revision has changed or deleted
    std::size_t created_ = 0;
    std::size_t written_since_ = 0;
    bool has_changes_ = false;
    bool is_in_gap_ = false;
};

}  // namespace quorate::cli
