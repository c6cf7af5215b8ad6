#include "adapters/server/waiting_stop.hpp"

#include <unistd.h>

#include <cstdlib>
#include <tuple>

#include "adapters/base/files.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/setup/generations.hpp"

namespace quorate::servers {
namespace {

constexpr const char* waiting_stop_variable = "QUORATE_STOP_WAITS";

std::filesystem::path mark_of_stop(const machine::Layout& layout) {
    return layout.cluster() / "stop-at-once";
}

}  // namespace

// Every process of a terminal in a desktop session has INVOCATION_ID too.
std::string variable_of_waiting_stop() {
    const bool is_of_unit = ::getppid() == 1 && std::getenv("INVOCATION_ID") != nullptr;
    return is_of_unit ? std::string(waiting_stop_variable) + "=1" : "";
}

// A member without an agent stops without a turn, so no turn protects an unfinished adoption. A
// server that leaves, or has lost its directory, stops its agent by itself and does not return.
StopTerms terms_of_stop(const machine::Layout& layout) {
    const Span limit = kept_setup(layout).value_or(machine::Setup()).choices.stop_wait;
    const bool waits = std::getenv(waiting_stop_variable) != nullptr && limit != Span{} &&
                       !present(mark_of_stop(layout)) && present(layout.server()) &&
                       !is_marked_as_removed(layout) &&
                       !is_adopting(machine::read_record(layout.record()).value_or(std::nullopt));
    return {waits ? StopTiming::when_quorum_allows : StopTiming::now, std::nullopt, limit};
}

void let_stop_at_once(const machine::Layout& layout) {
    std::ignore = replace_file(mark_of_stop(layout), "");
}

void forget_stop_at_once(const machine::Layout& layout) {
    std::ignore = remove_tree(mark_of_stop(layout));
}

}  // namespace quorate::servers
