// Reports to the other agents how far this replica's etcd has come, in each probe period while that
// changes, and keeps their reports. Posts to the core what the core may act on: a peer's first
// report since this agent started, a change of identity, and positions at the heartbeat. It decides
// nothing.
//
// There are two memories. The newest report of each peer is kept here, a second old, and is sent to
// a peer that starts. What was posted is in the core's facts, and so in the journal, and fills the
// memory here after a restart of this agent. So the journal grows by only a few records a minute
// during writes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "adapters/agent/agent.hpp"
#include "adapters/agent/comparison.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/peer/client.hpp"
#include "adapters/peer/server.hpp"
#include "adapters/status/agent_status.hpp"
#include "core/model/observation.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class Peers {
  public:
    // The present state of this replica. An empty lineage: it has no record of a founded cluster.
    struct Own {
        Lineage lineage;
        Remembered self;
        std::optional<ContentFound> content;    // by this agent's last comparison
        RecordRevision record;                  // the newest that this agent knows; 0: none
        std::optional<Reach> reach;             // of this replica's volume
        std::vector<Ordinal> replicas;          // to report to; may include this one
        LogPosition first_served = {};          // of the member in `self`
        std::set<Ordinal> serving_beside = {};  // serves_beside() in core/facts/memory.hpp
        std::optional<Span> sync_time = {};
    };
    struct Hooks {
        std::function<Own()> own;
        // The cluster that is known to be founded; empty: none. nullopt: cannot report yet.
        std::function<std::optional<Lineage>(const Lineage& last_reported)> founded;
        std::function<void(Observation)> post;
        std::function<void(std::string)> warn;
        std::function<void(Ordinal)> on_report = [](Ordinal) {};
        std::function<void(const char*)> refused = [](const char*) {};  // counted by reason
        // On the thread of peer::Server; see its Handlers.
        std::function<void(Ordinal, std::string)> came_from = [](Ordinal, const std::string&) {};
        // Another agent asks to drain this member, given in hex. Calls back if that was done.
        std::function<void(const std::string& member, std::function<void()> drained)> drain = {};
        // On the thread of peer::Server; see its Handlers.
        std::function<peer::HashProgress(Ordinal, const peer::HashRequest&)> hash = {};
        // On a worker of peer::Server; see its Handlers.
        std::function<Result<std::string>(std::string_view)> local_backup = {};
    };

    // `boot`: a random number, new at each start of the agent.
    Peers(Loop& loop, const AgentConfig& config, std::uint64_t boot, Hooks hooks);
    Peers(const Peers&) = delete;
    Peers& operator=(const Peers&) = delete;
    ~Peers();

    // Starts with the reports that the core still has. Refused without certificates.
    Result<void> start(const Facts& facts);
    void stop();

    // Asks these peers at once, and again until each has answered. Replaces the earlier set.
    void ask(const std::vector<Ordinal>& peers);
    // Asks again at once: an agent that has not answered yet may run by now.
    void ask_again();
    // Sends the first report since the start as soon as there is one.
    void send_first_report();
    // For each agent, the shortest of the last exchanges of reports. Others were slowed by more
    // than the network.
    std::vector<RoundTrip> round_trips() const;

  private:
    struct Target {
        std::shared_ptr<peer::Client> client;
        std::optional<Remembered> reported;            // the last report that it accepted
        std::optional<ContentFound> reported_content;  // the same, without values that only grow
        std::optional<Reach> reported_reach;
        Instant reported_at;
        std::optional<PeerReport> posted;
        Instant posted_at;
        std::vector<Span> round_trips;  // the oldest first
        bool under_way = false;
    };

    void tick();
    void renew();
    bool due(Ordinal ordinal, const Target& target) const;
    void exchange(Ordinal ordinal);
    void answered(Ordinal ordinal, const PeerReport& reported, const Result<PeerReport>& answer);
    void note_round_trip(Ordinal ordinal, Span took);
    void keep(Ordinal from, const PeerReport& report);
    void post_to_core(Ordinal from, const PeerReport& report);
    void doubt(const char* why, const std::string& what);
    std::optional<PeerReport> next_report();

    Loop& loop_;
    Timer timer_;
    const AgentConfig& config_;
    Hooks hooks_;
    std::map<Ordinal, Target> targets_;
    std::vector<Ordinal> replicas_;
    std::set<Ordinal> asked_;
    std::map<std::string, Instant> warned_at_;  // by reason; there are few
    bool started_ = false;

    std::mutex mutex_;  // guards what the thread of peer::Server uses
    const std::uint64_t boot_;
    std::uint64_t sequence_ = 0;
    Lineage lineage_;
    std::optional<Lineage> founded_;
    Remembered self_;
    std::optional<ContentFound> content_;
    RecordRevision record_;
    std::optional<Reach> reach_;
    LogPosition first_served_;
    std::optional<Span> sync_time_;
    Instant content_read_at_;
    SmallMap<Ordinal, Remembered> others_;
    std::set<Ordinal> serving_beside_;
    std::map<Ordinal, std::pair<std::uint64_t, std::uint64_t>> newest_;  // boot and sequence

    Tasks tasks_;
    std::unique_ptr<peer::Server> server_;
};

// Asks the agent of `replica` to drain its member, and waits a moment until it has. Without an
// answer the removal goes on all the same, and may fail a few requests. Any thread may call.
void ask_to_drain(const AgentConfig& config, Ordinal replica, MemberId member);

// Has a connection of its own to the agent of `replica`. Any thread may call.
AskForHash line_for_hashes(const AgentConfig& config, Ordinal replica);

// The same for requests about its local backup (adapters/backup/local_copy.hpp).
std::function<Result<std::string>(std::string)> line_for_local_backup(const AgentConfig& config,
                                                                      Ordinal replica);

// Opens a new connection to the agent of `replica`. Any thread may call.
Result<void> reach_agent(const AgentConfig& config, Ordinal replica, Span deadline);

}  // namespace quorate::agent
