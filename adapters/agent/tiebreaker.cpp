#include "adapters/agent/tiebreaker.hpp"

#include <algorithm>
#include <format>
#include <sstream>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "core/base/limits.hpp"
#include "core/facts/tie.hpp"
#include "core/rules/tiebreak.hpp"

namespace quorate::agent {
namespace {

// The last line of the program: this word, and then the replicas.
constexpr std::string_view winner_word = "winner";

std::string text_of_half(const std::vector<Ordinal>& half) {
    std::string text;
    for (const Ordinal replica : half)
        text += (text.empty() ? "" : " ") + std::to_string(replica.value);
    return text;
}

// The bucket is outside of the cluster, so its content may be anything.
Result<TieBroken> winner_in(const std::string& line) {
    std::istringstream words(line.substr(std::min(line.size(), winner_word.size())));
    TieBroken broken;
    for (Ordinal replica; broken.winner.size() < limits::replicas_max && words >> replica.value;)
        broken.winner.push_back(replica);
    if (line.starts_with(winner_word) && words.eof()) return broken;
    return refused("the object of the tie was not written by Quorate", "");
}

}  // namespace

Tiebreaker::Tiebreaker(Loop& loop, const AgentConfig& config, std::function<void(Observation)> post)
    : loop_(loop),
      config_(config),
      post_(std::move(post)),
      settings_(config.tiebreak->files.read().value_or(TiebreakSettings())),
      check_{nullptr, Timer(loop)},
      tie_{nullptr, Timer(loop)} {}

void Tiebreaker::tick(const State& state) {
    if (auto read = config_.tiebreak->files.read(); read && *read != settings_) {
        settings_ = std::move(*read);
        check_.deadline.cancel();
        check_.program.reset();
        trouble_.reset();
        checks_at_ = {};
    }
    if (settings_.id != state.facts.settings.tiebreak) post_(TiebreakSet{settings_.id});
    if (!settings_.id.empty() && !check_.program && clock::since_boot() >= checks_at_) check();
}

void Tiebreaker::check() {
    start(check_, {}, config_.policy.command_deadline, [this](const Result<std::string>& line) {
        const Policy& policy = config_.policy;
        trouble_ = line ? "" : line.error().what;
        checks_at_ =
            clock::since_boot() + (line ? policy.heartbeat_period : policy.stability_window);
    });
}

void Tiebreaker::break_tie(CommandId id, const BreakTie& command, Span within) {
    if (command.tie.tiebreak != settings_.id || tie_.program)
        return post_(CommandEnded{
            id, Refused{Refusal::precondition, "the tie-breaker has changed, or is busy"}, {}});
    std::vector<std::string> arguments{
        "--tie", std::format("{}-{}", command.tie.epoch.value, command.tie.revision.value)};
    if (!command.half.empty())
        arguments.insert(arguments.end(), {"--half", text_of_half(command.half)});
    start(tie_, arguments, within, [this, id](const Result<std::string>& line) {
        const Result<TieBroken> broken = line ? winner_in(*line) : std::unexpected(line.error());
        post_(broken ? CommandEnded{id, Done{}, *broken}
                     : CommandEnded{id, Unknown{broken.error().what}, Nothing{}});
    });
}

void Tiebreaker::start(Run& run, const std::vector<std::string>& arguments, Span within,
                       const Ended& ended) {
    const TiebreakSpec& given = *config_.tiebreak;
    const auto variables = store_variables({}, given.files.variables());
    if (!variables) return ended(std::unexpected(variables.error()));
    process::Spec spec;
    spec.program = given.program;
    spec.arguments = {"break-tie", "--store=" + settings_.store, "--id=" + settings_.id};
    spec.arguments.append_range(arguments);
    for (const auto& [name, value] : *variables)
        spec.environment.push_back(name + "=" + value);
    for (const std::string& assignment : given.environment)
        if (!variables->contains(assignment.substr(0, assignment.find('='))))
            spec.environment.push_back(assignment);
    auto child =
        process::Child::spawn(loop_, std::move(spec), [&run, ended](const ChildExit& exit) {
            const Ended then = ended;  // the reset below destroys this function
            const std::vector<std::string> lines = run.program->last_lines();
            const bool has_passed = exit.signal == 0 && exit.status == 0;
            run.deadline.cancel();
            run.program.reset();
            const std::string last =
                lines.empty() ? "its program has ended without a word" : lines.back();
            then(has_passed ? Result<std::string>(last) : unavailable(last, ""));
        });
    if (!child) return ended(std::unexpected(child.error()));
    run.program = std::move(*child);
    run.deadline.set(within, [&run, ended] {
        run.program.reset();
        ended(unavailable("the bucket does not answer", ""));
    });
}

std::optional<TiebreakReport> Tiebreaker::report(const State& state) const {
    const Facts& facts = state.facts;
    if (settings_.id.empty()) return std::nullopt;
    const auto is_delayed = [&](const auto& replica) {
        return replica.second.claim == VolumeClaim::wants_admission &&
               return_is_delayed(state, replica.first);
    };
    return TiebreakReport{.id = settings_.id,
                          .store = settings_.store,
                          .trouble = trouble_,
                          .is_prepared = facts.settings.tiebreak == settings_.id && facts.record &&
                                         !record_has_no_open_tie(facts) &&
                                         facts.voters_reached.applied != LogIndex{},
                          .stage = stage_of_tie(facts),
                          .failure = facts.tie.failure,
                          .delays_return = facts.record && facts.desired &&
                                           std::ranges::any_of(facts.record->replicas, is_delayed)};
}

}  // namespace quorate::agent
