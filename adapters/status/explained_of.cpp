#include "adapters/status/explained_of.hpp"

#include <algorithm>

#include "adapters/status/notices_of.hpp"
#include "core/explain.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {
namespace {

bool is_main(const Observation& seen, const Decision& decision) {
    const auto* ended = std::get_if<CommandEnded>(&seen);
    const auto* refused = ended == nullptr ? nullptr : std::get_if<Refused>(&ended->outcome);
    const auto gives_up_a_member = [](const RuleHit& hit) {
        return hit.machine == Machine::member && hit.verdict == Verdict::taken &&
               hit.from != hit.to && MemberPhase{hit.to} == MemberPhase::failed;
    };
    return std::holds_alternative<EtcdExited>(seen) ||
           (refused != nullptr && refused->refusal == Refusal::not_possible) ||
           std::ranges::any_of(decision.hits, gives_up_a_member) ||
           !notices_of(decision, Ordinal{}).empty();
}

}  // namespace

Explained explained_of(const Event& event, const Decision& decision) {
    Explained text;
    text.seq = event.seq;
    text.at = event.at;
    text.observation = explain(event.observation);
    for (const RuleHit& hit : decision.hits)
        text.rules.push_back(rule_name(hit.rule));
    text.reason = explain(decision);
    for (const Command& command : decision.commands)
        text.commands.push_back("#" + std::to_string(command.id.value) + " " + explain(command));
    text.is_main = is_main(event.observation, decision);
    return text;
}

}  // namespace quorate::agent
