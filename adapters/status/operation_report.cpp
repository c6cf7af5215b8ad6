#include "adapters/status/operation_report.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/facts/evidence.hpp"
#include "core/findings.hpp"
#include "core/rules/operations.hpp"

namespace quorate::agent {
namespace {

constexpr std::uint32_t restore_steps = 3;

std::vector<Ordinal> members_not_stopped(const ClusterRecord& record) {
    std::vector<Ordinal> running;
    for (const auto& [ordinal, entry] : record.replicas)
        if (is_member(record, ordinal, entry) && entry.ready_for != record.operation->id)
            running.push_back(ordinal);
    return running;
}

void describe_restore(OperationReport& report, const Restore& restore, const Facts& facts) {
    const std::string seed = named({restore.seed});
    report.total = restore_steps;
    if (report.operation.stage == OperationStage::open) {
        report.step = seed + " prepares the data";
    } else if (report.operation.stage == OperationStage::stopping) {
        report.done = 1;
        report.step = "stops etcd on every replica";
        if (const auto running = members_not_stopped(*facts.record); !running.empty())
            report.waits_for = named(running) + " to stop etcd";
    } else {
        report.done = 2;
        report.step = seed + " sets its old data aside and moves the restored data in";
    }
}

void describe_rollout(OperationReport& report, const Rollout& rollout, const Facts& facts) {
    const std::vector<Ordinal> left = outdated_replicas(facts);
    report.total = rollout.only ? 1 : facts.desired ? facts.desired->size() : 0;
    report.done = report.total - static_cast<std::uint32_t>(left.size());
    // A replica counts as done a moment before it gives the turn back.
    std::optional<Ordinal> turn = facts.record->turn;
    if (turn && std::ranges::count(left, *turn) == 0) turn.reset();
    if (turn) report.step = "restarts " + named({*turn});
    if (report.operation.stage == OperationStage::reverting)
        report.step = "goes back to the former configuration" + (turn ? ": " + report.step : "");
    if (turn)
        report.waits_for =
            named({*turn}) + (serves(facts, *turn) ? " to finish its restart" : " to serve again");
    else if (const auto unready = left.empty() ? std::nullopt : unready_replica(facts))
        report.waits_for = named({*unready}) + " to be healthy";
}

std::string ending_of(const Operation& operation) {
    if (operation.stage == OperationStage::done) return "done";
    if (operation.stage == OperationStage::cancelled) return "cancelled";
    return "failed: " + operation.failure;
}

}  // namespace

std::optional<OperationReport> operation_report(const Facts& facts) {
    if (!facts.record || !facts.record->operation) return std::nullopt;
    const Operation& operation = *facts.record->operation;
    OperationReport report{operation};
    if (has_ended(operation)) {
        report.step = ending_of(operation);
        return report;
    }
    if (const auto* restore = std::get_if<Restore>(&operation.what))
        describe_restore(report, *restore, facts);
    else if (const auto* downgrade = std::get_if<Downgrade>(&operation.what))
        report.step = downgrade->cancels || operation.stage == OperationStage::reverting
                          ? "cancels etcd's downgrade"
                          : "every member converts its data";
    else
        describe_rollout(report, std::get<Rollout>(operation.what), facts);
    if (facts.desired && facts.desired->replicas == 0) {
        report.done = report.total = 0;
        report.waits_for = "the paused cluster to be resumed";
    }
    report.can_be_cancelled = operation.stage < OperationStage::committed;
    return report;
}

bool is_restore(const Operation& operation) {
    return std::holds_alternative<Restore>(operation.what);
}

std::string progress_text(const OperationReport& report) {
    std::string text = report.step;
    if (text.empty())
        text = report.total > 0 && report.done == report.total ? "finishes"
                                                               : "restarts the replicas one by one";
    if (report.total > 0 && is_restore(report.operation))
        text = "step " + std::to_string(report.done + 1) + " of " + std::to_string(report.total) +
               ": " + text;
    else if (report.total > 0)
        text +=
            " (" + std::to_string(report.done) + " of " + std::to_string(report.total) + " done)";
    return report.waits_for.empty() ? text : text + "; waits for " + report.waits_for;
}

std::string deferred_stop_waits_for(const Facts& facts) {
    if (!facts.stop_is_deferred || facts.stop_requested) return {};
    const Ordinal self = facts.settings.self;
    std::vector<Ordinal> down;
    for (const Ordinal other : facts.desired.value_or(Desired{}).ordinals())
        if (other != self && !serves(facts, other)) down.push_back(other);
    if (!down.empty()) return named(down) + " to serve";
    if (facts.record && facts.record->turn && facts.record->turn != self)
        return named({*facts.record->turn}) + " to finish its restart";
    if (facts.record && facts.record->maintenance && facts.record->maintenance->replica != self)
        return "the maintenance of " + named({facts.record->maintenance->replica}) + " to end";
    return "its turn";
}

}  // namespace quorate::agent
