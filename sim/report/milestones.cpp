#include "sim/report/milestones.hpp"

#include "core/explain.hpp"
#include "sim/oracles/findings.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// The replica of this member, as any member lists it.
std::string name_of_member(const World& world, MemberId id) {
    for (std::uint8_t o = 0; o < World::size; ++o)
        for (const View& view : world.cluster.process(o).conf)
            if (view.id == id) return name(view.ordinal);
    return "a member that belongs to no replica";
}

// The line for a command that changes members, data or alarms. Other commands have none.
struct Line {
    const World& world;
    std::uint8_t agent;
    bool founded;  // etcd was started here before, and ignores `founding` now

    template <class Other>
    std::string operator()(const Other&) const {
        return {};
    }
    std::string operator()(const SetAsideData& body) const {
        return name(agent) + " sets its data aside as " + body.reason;
    }
    std::string operator()(const RebuildEtcd& body) const {
        return "rebuilds epoch " + std::to_string(body.epoch.value) + " from " + name(agent);
    }
    std::string operator()(const InstallData& body) const {
        return "restores epoch " + std::to_string(body.identity.epoch.value) + " on " + name(agent);
    }
    std::string operator()(const KeepGeneration&) const { return "keeps the new configuration"; }
    std::string operator()(const ExitAgent&) const {
        const State& state = world.agents[agent]->state();
        const bool is_planned =
            state.restart.phase != RestartPhase::idle && !state.facts.stop_is_deferred;
        return is_planned ? name(agent) + " restarts as planned" : std::string();
    }
    std::string operator()(const WriteRecord& body) const {
        const auto& operation = body.record.operation;
        const auto& known = world.agents[agent]->state().facts.record;
        if (!operation || !known || known->operation == operation) return {};
        if (operation->stage == OperationStage::cancelled)
            return "the " + operation->title + " is cancelled";
        return operation->stage == OperationStage::failed
                   ? "the " + operation->title + " fails: " + operation->failure
                   : "";
    }
    std::string operator()(const StartEtcd& body) const {
        return body.founding && !founded ? name(agent) + " founds" : std::string();
    }
    std::string operator()(const AddLearner& body) const {
        return "adds " + name(static_cast<std::uint8_t>(body.ordinal.value)) + " as a learner";
    }
    std::string operator()(const PromoteMember& body) const {
        return "promotes " + name_of_member(world, body.member_id);
    }
    std::string operator()(const RemoveMember& body) const {
        return "removes " + name_of_member(world, body.member_id);
    }
    std::string operator()(const DisarmCorrupt&) const { return "disarms CORRUPT"; }
    std::string operator()(const DisarmNospace&) const { return "disarms NOSPACE"; }
    std::string operator()(const Compact& body) const {
        return body.at == Revision{} ? std::string() : "compacts";
    }
    std::string operator()(const Defragment& body) const {
        return "defragments " + name(static_cast<std::uint8_t>(body.replica.value));
    }
};

bool parks(const RuleHit& hit) {
    return hit.verdict == Verdict::taken && is_parked(hit.machine, hit.to) &&
           !is_parked(hit.machine, hit.from);
}

}  // namespace

void Milestones::add(const std::string& line) {
    if (!line.empty() && (lines_.empty() || lines_.back() != line)) lines_.push_back(line);
}

void Milestones::said(const World& world, const std::string& line) {
    if (beside_ != nullptr) beside_->said(world, line);
}

void Milestones::happened(const World& world, const Happening& what) {
    if (beside_ != nullptr) beside_->happened(world, what);
}

void Milestones::decided(const World& world, std::uint8_t o, const Event& event,
                         const Decision& decision) {
    if (beside_ != nullptr) beside_->decided(world, o, event, decision);
    for (const RuleHit& hit : decision.hits)
        if (parks(hit))
            add((hit.machine == Machine::replica ? name(o) + ": " : "") + because_of(hit.rule));
    for (const Command& command : decision.commands) {
        add(std::visit(Line{world, o, founded_[o]}, command.body));
        founded_[o] = founded_[o] || std::holds_alternative<StartEtcd>(command.body);
    }
}

}  // namespace quorate::sim
