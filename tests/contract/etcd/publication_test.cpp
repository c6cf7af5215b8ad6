// The member list of the peer port, in the form that etcd writes.
#include "adapters/etcd/publication.hpp"

#include <gtest/gtest.h>

namespace quorate::etcd {
namespace {

constexpr std::string_view listed_members = R"([
    {"id":1,"peerURLs":["https://a:2380"],"name":"a","clientURLs":["https://a:2379"]},
    {"id":2,"peerURLs":["https://b:2380"],"isLearner":true,"name":"b","clientURLs":["https://b:2379"]},
    {"id":3,"peerURLs":["https://c:2380"],"name":"c"}])";

TEST(Publication, IsThatOfTheMemberWithThePeerUrl) {
    EXPECT_EQ(publication_in(listed_members, "https://a:2380"), Publication::of_voter);
    EXPECT_EQ(publication_in(listed_members, "https://b:2380"), Publication::of_learner);
}

TEST(Publication, NeedsClientUrlsBecauseTheNameIsAlsoAnArgument) {
    EXPECT_EQ(publication_in(listed_members, "https://c:2380"), Publication::none);
}

TEST(Publication, IsUnknownFromAnyOtherAnswer) {
    for (const std::string_view text : {"", "404 page not found", "{}", "[1, null, []]"})
        EXPECT_EQ(publication_in(text, "https://a:2380"), Publication::unknown) << text;
    EXPECT_EQ(publication_in(listed_members, "https://d:2380"), Publication::unknown);
}

}  // namespace
}  // namespace quorate::etcd
