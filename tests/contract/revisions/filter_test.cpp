// Bytes that go through another program.
#include <gtest/gtest.h>

#include "adapters/object_store/program_filter.hpp"

namespace quorate::store {
namespace {

using Command = std::vector<std::string>;

// What the program makes of the input; otherwise its failure.
std::string through(const Command& command, const std::string& input) {
    std::string out;
    auto filter = ProgramFilter::start(command, [&](std::string_view bytes) {
        out += bytes;
        return Result<void>();
    });
    if (!filter) return filter.error().where + ": " + filter.error().what;
    for (std::size_t at = 0; at < input.size(); at += 1 << 20)
        if (auto given = (*filter)->write(std::string_view(input).substr(at, 1 << 20)); !given)
            return given.error().what;
    const auto finished = (*filter)->finish();
    return finished ? out : finished.error().what;
}

TEST(ProgramFilter, PassesOnWhatTheProgramMakes) {
    EXPECT_EQ(through({"tr", "a-z", "A-Z"}, "small"), "SMALL");
    EXPECT_EQ(through({"cat"}, ""), "");
    const std::string large(std::size_t{20} << 20, 'x');  // more than any buffer between the two
    EXPECT_TRUE(through({"cat"}, large) == large);
}

TEST(ProgramFilter, AFailureSaysWhatTheProgramSaid) {
    const std::string large(std::size_t{20} << 20, 'x');
    EXPECT_EQ(through({"sh", "-c", "echo no such key >&2; exit 3"}, large), "no such key");
    EXPECT_EQ(through({"sh", "-c", "cat > /dev/null; exit 3"}, large), "failed without a message");
    EXPECT_EQ(through({"true"}, large), "exited before reading all of its input");
    EXPECT_EQ(through({"no-such-program"}, ""),
              "no-such-program: No such file or directory; install it, or put it in PATH");
}

TEST(ProgramFilter, AFailureOfTheReceiverEndsIt) {
    auto filter = ProgramFilter::start(
        {"cat"}, [](std::string_view) -> Result<void> { return refused("is full", "disk"); });
    ASSERT_TRUE(filter);
    const std::string large(std::size_t{20} << 20, 'x');
    const auto written = (*filter)->write(large);
    ASSERT_FALSE(written);
    EXPECT_EQ(written.error().what, "is full");
}

}  // namespace
}  // namespace quorate::store
