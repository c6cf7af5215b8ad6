// The exit code of each cause of a failure is the one that the reference describes.
#include "tools/cli/failure.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <map>

#include "adapters/base/cause_names.hpp"

namespace quorate::cli {
namespace {

std::string documented_meaning(int code) {
    std::ifstream page(std::getenv("QUORATE_COMMANDS_PAGE"));
    for (std::string line; std::getline(page, line);)
        if (line.starts_with("| " + std::to_string(code) + " | ")) return line;
    return "";
}

std::vector<FailureCause> all_causes() {
    std::vector<FailureCause> all;
    for (std::uint32_t i = 0; i < enumerators_of<FailureCause>(); ++i)
        all.push_back(static_cast<FailureCause>(i));
    return all;
}

TEST(ExitCode, OfEachCauseIsTheDocumentedOne) {
    const std::map<FailureCause, std::string> meanings = {
        {FailureCause::other, "the operation failed"},
        {FailureCause::full_disk, "the operation failed"},
        {FailureCause::volume, "the operation failed"},
        {FailureCause::too_large, "the operation failed"},
        {FailureCause::unsupported, "the operation failed"},
        {FailureCause::input, "invalid input"},
        {FailureCause::needs_key, "private key"},
        {FailureCause::unreachable, "no agent answers"},
        {FailureCause::timed_out, "not reached in time"},
        {FailureCause::refusal, "refused by the cluster"},
        {FailureCause::too_early, "refused by the cluster"},
        {FailureCause::no_survivor, "refused by the cluster"},
        {FailureCause::needs_consent, "--accept-loss"},
        {FailureCause::journal, "a journal cannot be used"},
        {FailureCause::snapshot, "a snapshot is damaged"},
        {FailureCause::cancelled, "cancelled"},
        {FailureCause::findings, "findings"}};
    for (const FailureCause cause : all_causes()) {
        ASSERT_TRUE(meanings.contains(cause)) << name_of_cause(cause);
        EXPECT_THAT(documented_meaning(exit_code_of(cause)),
                    testing::HasSubstr(meanings.at(cause)));
    }
}

TEST(ExitCode, OfAnotherProcessIsPassedOnUnchanged) {
    for (const FailureCause cause : all_causes())
        EXPECT_EQ(exit_code_of(cause_of_exit_code(exit_code_of(cause))), exit_code_of(cause));
}

TEST(CauseName, LeadsBackToItsCause) {
    for (const FailureCause cause : all_causes())
        EXPECT_EQ(cause_named(name_of_cause(cause)), cause);
    EXPECT_EQ(cause_named("of_a_later_release"), FailureCause::other);
}

}  // namespace
}  // namespace quorate::cli
