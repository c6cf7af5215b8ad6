#include "sim/oracles/knowledge.hpp"

#include <string>
#include <variant>

#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// Why this observation cannot have been made here and now; empty: it can.
struct Impossible {
    const World& world;
    std::uint8_t agent;
    std::uint64_t& counted;

    std::string operator()(const ReplicaProbed& seen) const {
        if (!seen.status.answers) return {};
        const std::string why = unheard(seen.ordinal);
        if (!why.empty()) return why;
        const auto o = static_cast<std::uint8_t>(seen.ordinal.value);
        return seen.status.serves && !world.cluster.serves(o)
                   ? "a successful read from a member that does not serve"
                   : "";
    }
    std::string operator()(const MembersSeen&) const { return unheard(Ordinal{agent}); }
    std::string operator()(const DesiredSeen&) const { return without_store(); }
    std::string operator()(const RecordSeen&) const { return without_store(); }
    std::string operator()(const PeerReported& seen) const {
        ++counted;
        const auto from = static_cast<std::uint8_t>(seen.from.value);
        return world.network.linked(agent, from) ? "" : "a report from a peer that it cannot reach";
    }
    std::string operator()(const CommandEnded& ended) const {
        if (std::holds_alternative<LeaseGranted>(ended.result)) return without_store();
        if (const auto* compared = std::get_if<ContentCompared>(&ended.result))
            for (const auto& [ordinal, hash] : compared->hashes)
                if (hash.answered && !reaches_process(ordinal))
                    return "a hash from a member that it cannot reach";
        return {};
    }
    std::string operator()(const AgentStarted&) const { return {}; }
    std::string operator()(const EtcdExited&) const { return {}; }
    std::string operator()(const LeaseLost&) const { return {}; }
    std::string operator()(const TimerFired&) const { return {}; }
    std::string operator()(const StopRequested&) const { return {}; }
    std::string operator()(const RecoveryApproved&) const { return {}; }
    std::string operator()(const OperationRequested&) const { return {}; }
    std::string operator()(const CancelRequested&) const { return {}; }
    std::string operator()(const HealthChecked&) const { return {}; }
    std::string operator()(const FormerDataSeen&) const { return {}; }
    std::string operator()(const SyncsTimed&) const { return {}; }
    std::string operator()(const RepairsSet&) const { return {}; }
    std::string operator()(const LeaderSiteSet&) const { return {}; }
    std::string operator()(const TiebreakSet&) const { return {}; }
    std::string operator()(const RepairApproved&) const { return {}; }
    std::string operator()(const MaintenanceRequested&) const { return {}; }
    std::string operator()(const UnknownObservation&) const { return {}; }

  private:
    std::string unheard(Ordinal of) const {
        ++counted;
        const auto o = static_cast<std::uint8_t>(of.value);
        const bool reachable = world.network.linked(agent, o) && world.cluster.process(o).answers();
        return reachable ? "" : "an etcd that it cannot reach";
    }
    bool reaches_process(Ordinal of) const {
        ++counted;
        const auto o = static_cast<std::uint8_t>(of.value);
        return world.network.linked(agent, o) && world.cluster.process(o).up();
    }
    std::string without_store() const {
        ++counted;
        return world.api_admits(agent) ? "" : "an answer from the API, which it cannot reach";
    }
};

}  // namespace

void Knowledge::observed(std::uint8_t agent, const Observation& observation) {
    const std::string why =
        std::visit(Impossible{world_, agent, findings_.counts.observations}, observation);
    if (!why.empty())
        findings_.report("S22", name(agent) + " observes " + why + ": " + name_of(observation));
}

}  // namespace quorate::sim
