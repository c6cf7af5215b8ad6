// How the rules of a lifecycle are written. The only header that uses Boost.MSM.
//
//     {P03, starting, etcd_has_exited, note_exit, backing_off, "etcd exited too early"}
//
// reads: rule P03. While the phase is `starting`, when `etcd_has_exited` holds, do `note_exit` and
// go to phase `backing_off`, because etcd exited too early. The rows of a phase are tried from top
// to bottom, and the first whose condition holds answers. Where no row answers, nothing changes.
// Each row is a transition of a Boost.MSM machine, which runs its guard and its action.
//
//   condition  bool condition(const State&)
//   action     void action(const State&, Turn<Data>&)
//
// A lifecycle whose conditions share a lookup has a view of its own, which converts to a State.
// One that runs outside of the agent has only its own view.
#pragma once

#include <array>
#include <boost/mpl/push_back.hpp>
#include <boost/mpl/vector.hpp>
#include <boost/msm/back/state_machine.hpp>
#include <boost/msm/front/functor_row.hpp>
#include <boost/msm/front/state_machine_def.hpp>
#include <cstddef>
#include <iterator>
#include <optional>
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
        has_proviso = true;
    }

    // Parks, with the reason and the next step for a person.
    constexpr Rule(RuleId rule, Phase from, Condition holds, Phase parked, std::string_view reason,
                   FixedStep step)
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
    FixedStep next_step;
    bool waits = false;
    bool has_proviso = false;
};

template <const auto& Rules>
using RuleOf = std::remove_cvref_t<decltype(Rules[0])>;

// A phase as a type, as MSM needs it.
template <auto Phase>
struct In : msm::front::state<> {
    static constexpr auto phase = Phase;
};

// The only event of a machine: the facts may have changed. The action of a row sets `answer`.
template <class View, class Data>
struct Question {
    const View& view;
    const Data& data;
    std::optional<Turn<Data>>& answer;
};
template <const auto& Rules>
using QuestionOf = Question<typename RuleOf<Rules>::View, typename RuleOf<Rules>::Data>;

// The guards and actions of a row. They are typed by its index, so no text enters a type name.
template <const auto& Rules, std::size_t Index>
struct When {
    bool operator()(const QuestionOf<Rules>& question, auto&, auto&, auto&) const {
        return Rules[Index].when(question.view);
    }
};
template <const auto& Rules, std::size_t Index>
struct WhenUnprovided {
    bool operator()(const QuestionOf<Rules>& question, auto&, auto&, auto&) const {
        return Rules[Index].when(question.view) && !Rules[Index].provided(question.view);
    }
};
template <class R>
void act(const R& rule, const typename R::View& view, Turn<typename R::Data>& turn) {
    if (rule.act) rule.act(view, turn);
    if constexpr (requires { turn.next.next_step; }) {
        if (rule.next_step.advice.empty()) return;
        turn.next.reason = turn.detail = rule.because;
        turn.next.next_step = rule.next_step.made();
    }
}
template <class View, class Data>
Turn<Data>& answer(const Question<View, Data>& question, RuleId rule, Verdict verdict) {
    return question.answer.emplace(Turn<Data>{rule, verdict, question.data, {}, {}, {}});
}
template <const auto& Rules, std::size_t Index>
struct Do {
    template <class Target>
    void operator()(const QuestionOf<Rules>& question, auto&, auto&, Target&) const {
        auto& turn = answer(question, Rules[Index].id, Verdict::taken);
        turn.next.phase = Target::phase;
        act(Rules[Index], question.view, turn);
    }
};
template <const auto& Rules, std::size_t Index>
struct Refuse {
    void operator()(const QuestionOf<Rules>& question, auto&, auto&, auto&) const {
        answer(question, Rules[Index].id, Verdict::refused);
    }
};

// One transition for each row, and a second one for the refusal of a row with a proviso. MSM tries
// the transitions of a state from the last to the first, so the rows are added in reverse.
template <const auto& Rules, std::size_t Left = std::size(Rules), class Done = mpl::vector<>>
constexpr auto transitions() {
    if constexpr (Left == 0) {
        return Done();
    } else {
        using msm::front::none, msm::front::Row;
        constexpr std::size_t index = Left - 1;
        using From = In<Rules[index].phase>;
        using Event = QuestionOf<Rules>;
        using Taken = std::conditional_t<
            Rules[index].waits, Row<From, Event, none, none, When<Rules, index>>,
            Row<From, Event, In<Rules[index].then>, Do<Rules, index>, When<Rules, index>>>;
        using Refused = Row<From, Event, none, Refuse<Rules, index>, WhenUnprovided<Rules, index>>;
        using WithRow = typename mpl::push_back<Done, Taken>::type;
        if constexpr (Rules[index].has_proviso)
            return transitions<Rules, index, typename mpl::push_back<WithRow, Refused>::type>();
        else
            return transitions<Rules, index, WithRow>();
    }
}

template <const auto& Rules>
struct Lifecycle : msm::front::state_machine_def<Lifecycle<Rules>> {
    using initial_state = In<typename RuleOf<Rules>::Phase{}>;  // first_matching_rule replaces it
    using no_exception_thrown = int;
    using no_message_queue = int;
    struct transition_table : decltype(transitions<Rules>()) {};
    void no_transition(const auto&, auto&, int) {}  // a phase without rows is final
};

// MSM's number of each phase.
template <class Machine, class Phase, std::size_t... Index>
constexpr std::array<int, sizeof...(Index)> state_ids(std::index_sequence<Index...>) {
    return {msm::back::get_state_id<typename Machine::stt,
                                    In<static_cast<Phase>(Index)>>::type::value...};
}

// The answer of the first rule whose condition holds; nullopt: no rule answers. The machine lives
// for this one call, so that the lifecycle's data stays a plain value.
template <const auto& Rules, class View, class Data>
std::optional<Turn<Data>> first_matching_rule(const View& view, const Data& data) {
    using Machine = msm::back::state_machine<Lifecycle<Rules>>;
    using Phase = typename RuleOf<Rules>::Phase;
    static constexpr auto ids =
        state_ids<Machine, Phase>(std::make_index_sequence<enumerators_of<Phase>()>{});
    Machine machine;
    // MSM has no function that sets the active state.
    const_cast<int&>(*machine.current_state()) = ids[static_cast<std::size_t>(data.phase)];
    std::optional<Turn<Data>> turn;
    machine.process_event(QuestionOf<Rules>{view, data, turn});
    return turn;
}

// The rules in words.
template <const auto& Rules, std::size_t Index>
struct InWords {
    static constexpr auto rule = Rules[Index];
    static constexpr RuleText text{rule.id == RuleId{} ? std::optional<RuleId>() : rule.id,
                                   enumerator<decltype(rule.phase), rule.phase>(),
                                   function_name<rule.when.of_view, rule.when.of_state>(),
                                   function_name<rule.provided.of_view, rule.provided.of_state>(),
                                   rule.next_step.advice.empty()
                                       ? function_name<rule.act.of_view, rule.act.of_state>()
                                       : "park",
                                   enumerator<decltype(rule.then), rule.then>(),
                                   rule.because};
};
template <const auto& Rules>
inline constexpr auto texts = []<std::size_t... Index>(std::index_sequence<Index...>) {
    return std::array{InWords<Rules, Index>::text...};
}
(std::make_index_sequence<std::size(Rules)>{});

}  // namespace quorate::lifecycle
