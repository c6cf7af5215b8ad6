#include "adapters/status/notices_of.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "core/explain.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {
namespace {

using Kind = Notice::Kind;
using About = Notice::About;

struct Step {
    const char* reason;
    Kind kind;
    About about;
};

constexpr Kind normal = Kind::normal;
constexpr Kind warning = Kind::warning;

// Commands that look, wait or write the record have none.
template <class Body>
constexpr std::optional<Step> step_for;
// clang-format off
template <> constexpr std::optional<Step> step_for<StopEtcd>      {{"StoppingEtcd",      normal,  About::replica}};
template <> constexpr std::optional<Step> step_for<SetAsideData>  {{"SettingDataAside",  warning, About::replica}};
template <> constexpr std::optional<Step> step_for<RebuildEtcd>   {{"RebuildingCluster", warning, About::cluster}};
template <> constexpr std::optional<Step> step_for<AddLearner>    {{"AddingLearner",     normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<PromoteMember> {{"PromotingLearner",  normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<RemoveMember>  {{"RemovingMember",    normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<MoveLeader>    {{"MovingLeader",      normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<DisarmCorrupt> {{"DisarmingCorrupt",  warning, About::cluster}};
template <> constexpr std::optional<Step> step_for<DisarmNospace> {{"DisarmingNospace",  normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<Compact>       {{"Compacting",        normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<Defragment>    {{"Defragmenting",     normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<PrepareData>   {{"PreparingRestore",  normal,  About::cluster}};
template <> constexpr std::optional<Step> step_for<InstallData>   {{"InstallingRestore", normal,  About::cluster}};

// The steps of operations that no command shows, because they only change the record.
constexpr std::pair<RuleId, Step> operation_steps[] = {
    {RuleId::O01, {"OperationRequested", normal,  About::cluster}},
    {RuleId::O02, {"CancelRequested",    normal,  About::cluster}},
    {RuleId::O03, {"OperationRequested", normal,  About::cluster}},
    {RuleId::O06, {"OperationRefused",   warning, About::cluster}},
    {RuleId::I01, {"MovingLeader",       normal,  About::cluster}},
    {RuleId::W09, {"StoppingForRestore", normal,  About::cluster}},
    {RuleId::T04, {"RevertingRollout",   warning, About::cluster}},
    {RuleId::T05, {"RevertingRollout",   warning, About::cluster}},
    {RuleId::Y01, {"StopDeferred",       normal,  About::replica}},
    {RuleId::Y17, {"Restarting",         normal,  About::replica}},
};
// clang-format on

struct StepOf {
    template <class Body>
    std::optional<Step> operator()(const Body&) const {
        return step_for<Body>;
    }
    std::optional<Step> operator()(const StartEtcd& body) const {
        return Step{body.founding ? "FoundingCluster" : "StartingEtcd", normal, About::replica};
    }
};

bool lacks_quorum(const RuleHit& hit, std::uint8_t phase) {
    return hit.machine == Machine::cluster && (phase == std::uint8_t(ClusterPhase::quorum_lost) ||
                                               phase == std::uint8_t(ClusterPhase::parked));
}

std::optional<Step> step_of(const RuleHit& hit) {
    if (hit.verdict != Verdict::taken) return std::nullopt;
    for (const auto& [rule, step] : operation_steps)
        if (rule == hit.rule) return step;
    const About about = hit.machine == Machine::replica ? About::replica : About::cluster;
    if (hit.rule == RuleId::X03 && !hit.detail.empty())
        return Step{"VolumeUnreadable", Kind::warning, about};
    const bool parks = is_parked(hit.machine, hit.to);
    if (parks != is_parked(hit.machine, hit.from))
        return parks ? Step{"Parked", Kind::warning, about} : Step{"GoingOn", Kind::normal, about};
    if (lacks_quorum(hit, hit.to) == lacks_quorum(hit, hit.from)) return std::nullopt;
    return lacks_quorum(hit, hit.to) ? Step{"QuorumLost", Kind::warning, about}
                                     : Step{"QuorumBack", Kind::normal, about};
}

std::string line_of(const RuleHit& hit) {
    std::string line = because_of(hit.rule);
    if (!hit.detail.empty()) line += ": " + hit.detail;
    return line;
}

// Other rows write a record whose operation has ended long ago.
bool ends_operation(const RuleHit& hit) {
    using enum RuleId;
    constexpr RuleId endings[] = {O11, W03, W04, W07, W08, W12, W16, W20, W21, T08, T11, Z01, Z04};
    return std::ranges::count(endings, hit.rule) > 0;
}

const Operation* operation_ended_by(const Command& command, const Decision& decision) {
    const auto* write = std::get_if<WriteRecord>(&command.body);
    if (write == nullptr || !write->record.operation || !has_ended(*write->record.operation))
        return nullptr;
    return std::ranges::any_of(decision.hits, ends_operation) ? &*write->record.operation : nullptr;
}

Notice notice_of_end(const Operation& operation) {
    if (operation.stage == OperationStage::failed)
        return {warning, About::cluster, "OperationFailed",
                operation.title + ": failed: " + operation.failure};
    if (operation.stage == OperationStage::cancelled)
        return {normal, About::cluster, "OperationCancelled", operation.title + ": cancelled"};
    return {normal, About::cluster, "OperationDone", operation.title + ": done"};
}

}  // namespace

std::vector<Notice> notices_of(const Decision& decision, Ordinal self) {
    std::vector<Notice> notices;
    const std::string subject = "replica " + std::to_string(self.value) + ": ";
    for (const RuleHit& hit : decision.hits) {
        // A cluster that was parked has reported QuorumLost before, which GoingOn does not answer.
        if (hit.rule == RuleId::C20)
            notices.push_back({normal, About::cluster, "QuorumBack", subject + line_of(hit)});
        if (const auto step = step_of(hit))
            notices.push_back({step->kind, step->about, step->reason, subject + line_of(hit)});
    }
    for (const Command& command : decision.commands)
        if (const auto step = std::visit(StepOf{}, command.body))
            notices.push_back({step->kind, step->about, step->reason, subject + explain(command)});
        else if (const Operation* ended = operation_ended_by(command, decision))
            notices.push_back(notice_of_end(*ended));
    return notices;
}

}  // namespace quorate::agent
