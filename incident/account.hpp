// What one journal says. Decisions are taken as they were written and no rule runs again, so the
// journal may come from another release.
#pragma once

#include <map>
#include <utility>

#include "core/model/decision.hpp"
#include "core/model/state.hpp"
#include "incident/incident.hpp"
#include "replay/replay.hpp"

namespace quorate::incident {

// The cluster as one agent saw it.
struct View {
    std::map<Ordinal, Health> members;
    std::vector<Ordinal> voters;  // empty: not known
    std::optional<Desired> desired;
    std::optional<Leader> leader;
    std::string phase;
    bool forming = false;
    bool adopting = false;
    bool stopping = false;
    bool exited = false;
    bool operator==(const View&) const = default;
};

class Account {
  public:
    // Events before `since` only provide the state in which the report begins.
    explicit Account(Ordinal replica, Instant since = {}) : replica_(replica), since_(since) {}

    // Reads up to the first damage and returns what that was; empty: all was read.
    std::string read(const replay::Source& source);
    // `at` is the place on the time axis. It differs from the event's only in the simulator, which
    // knows how wrong an agent's clock is.
    void add(const Event& event, const Decision& decision, Instant at);

    Ordinal replica() const { return replica_; }
    std::uint64_t events() const { return events_; }
    std::optional<Instant> last() const { return last_; }
    const Track<View>& views() const { return views_; }  // up to last()
    const View& view() const { return view_; }           // after the last event
    const std::vector<Entry>& entries() const { return entries_; }
    const std::vector<Period<Operation>>& operations() const { return operations_; }
    std::string parked() const { return parked_.empty() ? "" : parked_.begin()->second; }

  private:
    void cover_until(const Event& event, Instant at);
    void note_outcome(const CommandEnded& ended, Instant at);
    void take_over(const Event& event, const Decision& decision);
    void note_operation(const std::optional<Operation>& before, Instant at);
    void update_view();

    Ordinal replica_;
    Instant since_;
    State state_;
    Instant awake_since_;  // older probes say nothing about now
    std::optional<Instant> last_;
    std::uint64_t events_ = 0;
    View view_;
    Track<View> views_;
    std::vector<Entry> entries_;
    std::vector<Period<Operation>> operations_;
    bool is_restarting_ = false;  // this life of the agent ends with a planned restart
    bool has_failed_ = false;     // etcd has ended with a fault, and has not been started since
    Instant planned_stop_until_;  // until then, etcd does not serve because an operation wants that
    std::map<CommandId, std::pair<std::size_t, std::size_t>> awaited_;  // entry, command in it
    std::map<Machine, std::string> parked_;
};

// One account for each replica at most. `more` are entries from elsewhere.
Incident incident_of(const std::vector<Account>& accounts, std::vector<Entry> more = {});

}  // namespace quorate::incident
