// quorate break-tie: carries out the command BreakTie of an agent, or checks the bucket for it.
#include <iostream>
#include <memory>

#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/tiebreak.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct TieArguments {
    store::TiebreakPlace place;
    std::string tie;
    std::string half;
};

Result<void> print_winner(const TieArguments& arguments) {
    if (arguments.tie.empty()) return store::check_tiebreak(arguments.place);
    const std::string winner =
        QUORATE_TRY(store::break_tie(arguments.place, arguments.tie, arguments.half));
    std::cout << "winner " << store::quoted_in_line(winner) << std::endl;
    return {};
}

}  // namespace

void add_break_tie(const Verb& program) {
    auto arguments = std::make_shared<TieArguments>();
    const Verb verb =
        program.add_verb("break-tie", "prints the half that has won a tie; used by the agent");
    verb.add_option("--store", arguments->place.url, "s3://bucket/prefix").required();
    verb.add_option("--id", arguments->place.id, "of the tie-breaker").required();
    verb.add_option("--tie", arguments->tie, "its object; without it, only the marker is read");
    verb.add_option("--half", arguments->half, "the replicas that win if no half has won yet");
    verb.runs([arguments] { return print_winner(*arguments); });
}

}  // namespace quorate::cli
