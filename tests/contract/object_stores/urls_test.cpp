// Which URLs are accepted, what is printed of them, and where a server may send a client.
#include "adapters/base/address.hpp"
#include "adapters/base/url.hpp"
#include "adapters/object_store/origin.hpp"
#include "tests/contract/object_stores/fixture.hpp"

namespace quorate::store {
namespace {

using StoreUrl = StoreTest;

TEST_F(StoreUrl, WithASecretIsRefusedWithoutRepeatingIt) {
    for (const char* url :
         {"s3://key:hidden@backups/a", "s3://key:hid/hidden@backups", "s3://hidden@backups",
          "s3://backups/a?secret-access-key=hidden", "oci://ci:hidden@host:5000/backups",
          "oci://ci:12/hidden@host/backups", "sftp://ci:hidden@host/a", "file://ci:hidden@host/a",
          "rclone::sftp,pass=hidden:a", "rclone:box,pass=hidden:a"})
        EXPECT_THAT(outcome(open_store(url)),
                    AllOf(HasSubstr("not in the URL"), Not(HasSubstr("hidden"))));
}

TEST_F(StoreUrl, AnEndpointWithASecretIsRefusedWithoutRepeatingIt) {
    for (const char* endpoint : {"https://key:hidden@host", "https://key:hid/hidden@host",
                                 "key:hidden@host", "https://host/?token=hidden"}) {
        set("AWS_ENDPOINT_URL", endpoint);
        EXPECT_THAT(outcome(open_store("s3://backups")),
                    AllOf(HasSubstr("AWS_ENDPOINT_URL: "), Not(HasSubstr("hidden"))));
    }
}

TEST_F(StoreUrl, NeedsABucket) {
    EXPECT_EQ(listing_of("s3:///a"), "s3:///a: does not specify a bucket; use s3://bucket/prefix");
}

TEST(Url, OfADatabaseIsPrintedWithoutItsPassword) {
    EXPECT_EQ(without_secrets("mariadb://kine:hidden@db/x"), "mariadb://***@db/x");
    EXPECT_EQ(without_secrets("postgres://kine:hi/dd@en@db/x"), "postgres://***@db/x");
    EXPECT_EQ(without_secrets("kine:hidden@tcp(db:3306)/x"), "***@tcp(db:3306)/x");
    EXPECT_EQ(without_secrets("host=db password=hidden"), "host=db password=***");
}

TEST(Url, AUserNameAloneIsNoPassword) {
    EXPECT_TRUE(has_password("postgres://kine:hi/dden@db/x"));
    for (const char* url : {"postgres://kine@db:5432/x", "postgres://db:5432/x?user=kine@azure",
                            "postgres://kine@[::1]/x", "mysql://kine@tcp(db:3306)/x"})
        EXPECT_FALSE(has_password(url)) << url;
}

TEST(Url, WithoutASecretIsPrintedAsItIs) {
    for (const char* url :
         {"/mnt/a@b", "a@b", "s3://backups/a@b", "oci://host:5000/a", "rclone:a:b,c"})
        EXPECT_EQ(without_secrets(url), url);
}

TEST(Origin, ANameThatBeginsLikeALoopbackAddressIsNone) {
    EXPECT_TRUE(is_loopback("127.0.0.2"));
    for (const char* host : {"127.example.com", "127.0.0.1.example.com", "localhost.example.com"})
        EXPECT_FALSE(is_loopback(host)) << host;
}

TEST(Origin, ALocationNeverLeavesTlsAndHasNoUserPart) {
    const std::string from = "https://host/a/b?c";
    EXPECT_EQ(follow_location(from, "/d"), "https://host/d");
    EXPECT_EQ(follow_location(from, "d?e=http://f"), "https://host/a/d?e=http://f");
    EXPECT_EQ(follow_location(from, "//other/d"), "https://other/d");
    for (const char* to : {"http://host/d", "https://host@other/d", "ftp://host/d", ""})
        EXPECT_EQ(follow_location(from, to), std::nullopt) << to;
}

}  // namespace
}  // namespace quorate::store
