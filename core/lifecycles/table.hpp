// How the rules of a lifecycle are written. The only header that includes Boost.MSM.
//
//     {P03, starting, etcd_has_exited, note_exit, backing_off, "etcd exited too early"}
//
// reads: rule P03. While the phase is `starting`, when `etcd_has_exited` holds, do `note_exit` and
// go to phase `backing_off`, because etcd exited too early. The rows of a phase are tried from top
// to bottom, and the first whose condition holds answers. Where no row answers, nothing changes.
//
//   condition  bool condition(const State&)
//   action     void action(const State&, Turn<Data>&)
//
// A lifecycle whose conditions share a lookup has a view of its own, which converts to a State.
// One that runs outside of the agent has only its own view.
#pragma once

#include <algorithm>
#include <array>
#include <boost/mpl/push_back.hpp>
#include <boost/mpl/vector.hpp>
#include <boost/msm/back/state_machine.hpp>
#include <boost/msm/front/functor_row.hpp>
#include <boost/msm/front/state_machine_def.hpp>
#include <cstddef>
#include <iterator>
#include <type_traits>
#include <utility>

#include "core/base/names.hpp"
#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate::lifecycle {

namespace msm = boost::msm;
namespace mpl = boost::mpl;

// A function of the state or of the lifecycle's view.
template <class View, class Result, class... More>
struct Function {
    constexpr Function() = default;
    constexpr Function(Result (*function)(const View&, More...)) : of_view(function) {}
    constexpr Function(Result (*function)(const State&,
                                          More...)) requires(!std::is_same_v<View, State>)
        : of_state(function) {}

    constexpr explicit operator bool() const { return of_view != nullptr || of_state != nullptr; }
    constexpr Result operator()(const View& view, More... more) const {
        if constexpr (std::is_convertible_v<const View&, const State&>)
            if (of_view == nullptr) return of_state(view, more...);
        return of_view(view, more...);
    }

    Result (*of_view)(const View&, More...) = nullptr;
    Result (*of_state)(const State&, More...) = nullptr;
};

struct Wait {};
inline constexpr Wait wait;

template <class D, class V = State>
struct Rule {
    using Data = D;
    using View = V;
    using Phase = decltype(Data::phase);
    using Condition = Function<View, bool>;
    using Action = Function<View, void, Turn<Data>&>;

    constexpr Rule(RuleId rule, Phase from, Condition holds, Action action, Phase to,
                   std::string_view reason)
        : id(rule), phase(from), when(holds), act(action), then(to), because(reason) {}

    // `proviso` is checked last, for rules that could do harm. If it does not hold, the journal
    // gets the rule as refused, and no row below is tried.
    constexpr Rule(RuleId rule, Phase from, Condition holds, Condition proviso, Action action,
                   Phase to, std::string_view reason)
        : Rule(rule, from, holds, action, to, reason) {
        provided = proviso;
    }

    // Parks, with the reason and the next step for a person.
    constexpr Rule(RuleId rule, Phase from, Condition holds, Phase parked, std::string_view reason,
                   std::string_view step)
        : Rule(rule, from, holds, Action(), parked, reason) {
        next_step = step;
    }

    // While `holds` does, no row below is tried.
    constexpr Rule(Wait, Phase from, Condition holds)
        : Rule(RuleId{}, from, holds, Action(), from, {}) {
        waits = true;
    }

    RuleId id;  // 0: the row has none, or the action sets it
    Phase phase;
    Condition when;
    Condition provided;
    Action act;
    Phase then;
    std::string_view because;
    std::string_view next_step;
    bool waits = false;
};

template <const auto& Rules>
using RuleOf = std::remove_cvref_t<decltype(Rules[0])>;

// A phase as a type, as MSM needs it.
template <auto Phase>
struct In : msm::front::state<> {};

// MSM gets one transition for each pair of phases that a rule connects. The event is the rule that
// answers.
template <auto To>
struct LeadsThere {
    template <class R, class M, class A, class B>
    bool operator()(const R& rule, M&, A&, B&) const {
        return rule.then == To;
    }
};
// Whether this row is the first one that leads from its phase to its next one.
template <const auto& Rules>
constexpr bool connects(std::size_t index) {
    const auto same = [&](const auto& row) {
        return row.phase == Rules[index].phase && row.then == Rules[index].then;
    };
    return Rules[index].phase != Rules[index].then &&
           std::find_if(std::begin(Rules), std::end(Rules), same) == std::begin(Rules) + index;
}
template <const auto& Rules, std::size_t Index = 0, class Done = mpl::vector<>>
constexpr auto transitions() {
    if constexpr (Index == std::size(Rules)) {
        return Done();
    } else if constexpr (connects<Rules>(Index)) {
        constexpr auto to = Rules[Index].then;
        using Row = msm::front::Row<In<Rules[Index].phase>, RuleOf<Rules>, In<to>, msm::front::none,
                                    LeadsThere<to>>;
        return transitions<Rules, Index + 1, typename mpl::push_back<Done, Row>::type>();
    } else {
        return transitions<Rules, Index + 1, Done>();
    }
}

template <const auto& Rules>
struct Lifecycle : msm::front::state_machine_def<Lifecycle<Rules>> {
    using initial_state = In<typename RuleOf<Rules>::Phase{}>;  // phase_after replaces it
    using no_exception_thrown = int;
    using no_message_queue = int;
    struct transition_table : decltype(transitions<Rules>()) {};
};

// MSM's number of each phase.
template <class Machine, class Phase, std::size_t... Index>
constexpr std::array<int, sizeof...(Index)> state_ids(std::index_sequence<Index...>) {
    return {msm::back::get_state_id<typename Machine::stt,
                                    In<static_cast<Phase>(Index)>>::type::value...};
}

// The phase that this rule leads to. The machine lives for this one call.
template <const auto& Rules>
auto phase_after(const RuleOf<Rules>& rule) {
    using Machine = msm::back::state_machine<Lifecycle<Rules>>;
    using Phase = typename RuleOf<Rules>::Phase;
    constexpr auto ids =
        state_ids<Machine, Phase>(std::make_index_sequence<enumerators_of<Phase>()>{});
    Machine machine;
    int& active = const_cast<int&>(*machine.current_state());  // MSM has no function to set it
    active = ids[static_cast<std::size_t>(rule.phase)];
    machine.process_event(rule);
    return static_cast<Phase>(std::find(ids.begin(), ids.end(), active) - ids.begin());
}

// The answer of the first rule whose condition holds; nullopt: no rule answers.
template <const auto& Rules, class View, class Data>
std::optional<Turn<Data>> first_matching_rule(const View& view, const Data& data) {
    const auto rule = std::find_if(std::begin(Rules), std::end(Rules), [&](const auto& row) {
        return row.phase == data.phase && row.when(view);
    });
    if (rule == std::end(Rules) || rule->waits) return std::nullopt;
    Turn<Data> turn{rule->id, Verdict::taken, data, {}, {}, {}};
    if (rule->provided && !rule->provided(view)) {
        turn.verdict = Verdict::refused;
        return turn;
    }
    if (rule->then != rule->phase) turn.next.phase = phase_after<Rules>(*rule);
    if (rule->act) rule->act(view, turn);
    if constexpr (requires { turn.next.next_step; }) {
        if (!rule->next_step.empty()) {
            turn.next.reason = turn.detail = rule->because;
            turn.next.next_step = rule->next_step;
        }
    }
    return turn;
}

// The rules in words.
template <const auto& Rules, std::size_t Index>
struct InWords {
    static constexpr auto rule = Rules[Index];
    static constexpr RuleText text{
        rule.id == RuleId{} ? std::optional<RuleId>() : rule.id,
        enumerator<decltype(rule.phase), rule.phase>(),
        function_name<rule.when.of_view, rule.when.of_state>(),
        function_name<rule.provided.of_view, rule.provided.of_state>(),
        rule.next_step.empty() ? function_name<rule.act.of_view, rule.act.of_state>() : "park",
        enumerator<decltype(rule.then), rule.then>(),
        rule.because};
};
template <const auto& Rules>
inline constexpr auto texts = []<std::size_t... Index>(std::index_sequence<Index...>) {
    return std::array{InWords<Rules, Index>::text...};
}
(std::make_index_sequence<std::size(Rules)>{});

}  // namespace quorate::lifecycle
