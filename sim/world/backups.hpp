// The store of the backup, as far as an agent asks it: how far each timeline reaches. The program
// that writes it is simulated in sim/backup.
#pragma once

#include <vector>

#include "core/rules/backup/choice.hpp"

namespace quorate::sim {

class Backups {
  public:
    void save(const BackupOwner& owner, Revision revision) {
        if (is_away) return;
        if (!all_.empty() && all_.back().owner == owner && all_.back().reach() <= revision)
            all_.back().changes = {{revision, {}}};
        else
            all_.push_back({.owner = owner,
                            .first = revision,
                            .behind = later_state_of(all_, owner, revision)});
    }
    Revision witnessed(const BackupOwner& cluster) const {
        return witnessed_revision(all_, cluster);
    }
    const std::vector<StoredBackup>& all() const { return all_; }

    bool is_away = false;

  private:
    std::vector<StoredBackup> all_;
};

}  // namespace quorate::sim
