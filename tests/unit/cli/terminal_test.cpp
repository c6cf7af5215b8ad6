// What a person sees on a terminal: the live view, and the bar of long work.
#include <gmock/gmock.h>

#include <csignal>

#include "adapters/base/deleted_on_signal.hpp"
#include "tools/cli/printable.hpp"
#include "tools/cli/wrap.hpp"
#include "tools/quorate/print/live_frame.hpp"
#include "tools/quorate/print/progress_bar.hpp"

namespace quorate::cli {
namespace {

using testing::ElementsAre;
using testing::EndsWith;

TEST(LiveFrame, WrapsALongLineAndKeepsTheSpacesOfATable) {
    EXPECT_THAT(render_frame("t", "A    B\n  next step: run quorate recover plan\n", {}, {24, 25}),
                ElementsAre("t", "A    B", "  next step: run quorate", "    recover plan"));
}

TEST(LiveFrame, ColoursTakeNoRoom) {
    const std::string line = "\x1b[31mparked\x1b[0m: 1 of 3";
    EXPECT_THAT(render_frame("t", line, {}, {24, 14}), ElementsAre("t", line));
}

TEST(LiveFrame, ShowsTheNewestEventsThatFit) {
    EXPECT_THAT(render_frame("t", "healthy\n", {"first", "second", "third"}, {6, 80}),
                ElementsAre("t", "healthy", "", "second", "third"));
}

TEST(LiveFrame, AStatusThatIsTooLongKeepsItsBeginningAndItsNextStep) {
    EXPECT_THAT(render_frame("t", "parked\na\nb\nc\nd\nnext step\n", {"event"}, {5, 80}),
                ElementsAre("t", "parked", "... quorate status shows all", "next step"));
}

TEST(LiveFrame, FitsEveryTerminal) {
    for (std::size_t rows = 0; rows < 8; ++rows)
        EXPECT_LT(render_frame("t", "a b\nc\n", {"d e"}, {rows, 1}).size(),
                  std::max<std::size_t>(rows, 1));
}

TEST(LiveFrame, EventsAreInTheOrderOfTimeAndRepetitionsShareALine) {
    const auto at = [](int second) { return Instant{} + seconds(second); };
    EXPECT_THAT(render_events({{at(3), "removed"}, {at(1), "exited"}, {at(2), "exited"}}),
                ElementsAre(EndsWith(":01 exited (2 times)"), EndsWith(":03 removed")));
}

TEST(LiveFrame, ARequestThatSeveralAgentsSawIsOneEvent) {
    incident::Incident seen;
    for (const char* title : {"from 3 to 5", "from 5 to 3", "from 3 to 5"})
        for (const std::uint32_t replica : {0U, 1U, 2U})
            seen.entries.push_back({Instant{}, Ordinal{replica}, incident::Kind::request, title});
    EXPECT_EQ(events_of(seen).size(), 3U);
}

TEST(ProgressBar, EstimatesTheRestByThePartThatWasTimed) {
    EXPECT_EQ(
        render_bar("copying", {.done = 50, .total = 200, .timed = 25, .took = seconds(5)}, 80),
        "copying [#####---------------] 25%, about 30s left");
}

TEST(ProgressBar, NamesNoTimeBeforeAnyProgress) {
    EXPECT_EQ(render_bar("restart", {.done = 1, .total = 4}, 80),
              "restart [#####---------------] 25%");
}

TEST(ProgressBar, NeverReachesTheLastColumn) {
    for (std::size_t columns = 1; columns < 90; ++columns)
        EXPECT_LT(width_of(render_bar(std::string(70, 'x'), {9, 3, 1, seconds(1)}, columns)),
                  columns);
}

void be_interrupted_amid_a_bar() {
    std::signal(SIGINT, SIG_DFL);  // a shell ignores it in background jobs
    delete_temporary_files_on_signals(erase_transient_line);
    show_transient_line("copying");
    std::raise(SIGINT);
}

TEST(ProgressBar, IsErasedWhenASignalEndsTheProcess) {
    EXPECT_EXIT(be_interrupted_amid_a_bar(), testing::KilledBySignal(SIGINT),
                EndsWith("copying\x1b[K\r\x1b[K"));
}

}  // namespace
}  // namespace quorate::cli
