// What a pod that is asked to end makes of a real API server that refuses its token.
#include "adapters/kube/termination.hpp"

#include <gtest/gtest.h>

#include <fstream>

#include "adapters/base/base64.hpp"
#include "adapters/clock/clock.hpp"
#include "tests/contract/kube/api_server.hpp"

namespace quorate::kube {
namespace {

Result<StopTerms> terms_with_token_that_ends_in(Span left) {
    const Json claims{{"exp", (clock::wall() + left).us / 1'000'000}};
    std::string encoded = to_base64(claims.dump());
    std::erase(encoded, '=');
    const quorate::test::TempDir dir;
    std::ofstream(dir / "token") << "e30." << encoded << ".c2ln";
    Access access = test::shared_server().access();
    access.token = dir / "token";
    return Termination(Client::create(access).value(), {"q", "default"}, Ordinal{0}, Span{})
        .terms();
}

TEST(Termination, TheRefusalOfAnExpiredTokenSaysNothing) {
    if (test::ApiServer::program().empty()) GTEST_SKIP() << test::no_api_server;
    EXPECT_FALSE(terms_with_token_that_ends_in(minutes(-1)).has_value());
}

TEST(Termination, TheRefusalOfACurrentTokenEndsThePodAtOnce) {
    if (test::ApiServer::program().empty()) GTEST_SKIP() << test::no_api_server;
    EXPECT_EQ(terms_with_token_that_ends_in(minutes(30)).value().timing, StopTiming::at_once);
}

}  // namespace
}  // namespace quorate::kube
