// The journal on a simulated volume. A commit stores everything or nothing. If the power or the
// disk fails during a commit, nothing of it is stored, and the journal accepts no more records
// until the next life opens it.
#pragma once

#include "core/engine/ports.hpp"
#include "sim/world/disk.hpp"

namespace quorate::sim {

// Keeps the newest cluster record that the agent knows, and what it knows of space, for its next
// lives.
void keep_newest(Journal& journal, const State& state);

class VolumeJournal final : public JournalPort {
  public:
    // `kept` must outlive this object and stay where it is.
    explicit VolumeJournal(Journal& kept) : kept_(kept) {}
    // Copies the state of the other journal, but keeps its own volume.
    VolumeJournal& operator=(const VolumeJournal& other) {
        failing_ = other.failing_;
        return *this;
    }
    void open() { failing_ = false; }

    // The state that a new life starts from: the part of the folded journal that AgentStarted does
    // not drop. The check of S17 folds the whole journal, and would notice a difference.
    State folded() const;

    Durable commit(std::span<const Record> records) override;
    void fail_next_commit() { failing_ = true; }

  private:
    Journal& kept_;
    bool failing_ = false;
};

}  // namespace quorate::sim
