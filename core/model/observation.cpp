#include "core/model/observation.hpp"

namespace quorate {
namespace {

struct ObservationName {
    const char* operator()(const AgentStarted&) const { return "AgentStarted"; }
    const char* operator()(const DesiredSeen&) const { return "DesiredSeen"; }
    const char* operator()(const RecordSeen&) const { return "RecordSeen"; }
    const char* operator()(const ReplicaProbed&) const { return "ReplicaProbed"; }
    const char* operator()(const MembersSeen&) const { return "MembersSeen"; }
    const char* operator()(const EtcdExited&) const { return "EtcdExited"; }
    const char* operator()(const LeaseLost&) const { return "LeaseLost"; }
    const char* operator()(const TimerFired&) const { return "TimerFired"; }
    const char* operator()(const StopRequested&) const { return "StopRequested"; }
    const char* operator()(const RecoveryApproved&) const { return "RecoveryApproved"; }
    const char* operator()(const CommandEnded&) const { return "CommandEnded"; }
    const char* operator()(const PeerReported&) const { return "PeerReported"; }
    const char* operator()(const OperationRequested&) const { return "OperationRequested"; }
    const char* operator()(const CancelRequested&) const { return "CancelRequested"; }
    const char* operator()(const FormerDataSeen&) const { return "FormerDataSeen"; }
    const char* operator()(const SyncsTimed&) const { return "SyncsTimed"; }
    const char* operator()(const RepairsSet&) const { return "RepairsSet"; }
    const char* operator()(const LeaderSiteSet&) const { return "LeaderSiteSet"; }
    const char* operator()(const TiebreakSet&) const { return "TiebreakSet"; }
    const char* operator()(const RepairApproved&) const { return "RepairApproved"; }
    const char* operator()(const MaintenanceRequested&) const { return "MaintenanceRequested"; }
    const char* operator()(const HealthChecked&) const { return "HealthChecked"; }
    const char* operator()(const UnknownObservation&) const { return "UnknownObservation"; }
};

}  // namespace

const char* name_of(const Observation& observation) {
    return std::visit(ObservationName{}, observation);
}

}  // namespace quorate
