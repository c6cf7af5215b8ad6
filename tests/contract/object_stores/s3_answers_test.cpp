// S3 servers that refuse, fail, redirect or lie, and what the check says about each permission.
#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/s3_error.hpp"
#include "tests/contract/object_stores/scripted_s3.hpp"

namespace quorate::store {
namespace {

struct S3Answers : ScriptedS3 {
    using Matches = std::function<bool(const HttpRequest&)>;

    void answer_if(const Matches& matches, const HttpAnswer& answer) {
        instead = [matches, answer](const HttpRequest& request) {
            return matches(request) ? MaybeAnswer(answer) : std::nullopt;
        };
    }
    void answer_all(const HttpAnswer& answer) {
        instead = [=](const HttpRequest&) { return answer; };
    }
    void answer_once(const std::string& method, const HttpAnswer& answer) {
        answer_if(
            [method, done = false](const HttpRequest& request) mutable {
                return request.method == method && !std::exchange(done, true);
            },
            answer);
    }
    std::string check_without(const Matches& denied, StoreUse use = StoreUse::everything) {
        answer_if(denied, s3_error(403, "AccessDenied"));
        return outcome(check_store(**open_store(url), use));
    }
    static bool is_no_upload(const HttpRequest& request) {
        return request.method != "PUT" && request.method != "POST";
    }
};

TEST_F(S3Answers, EveryUploadHasTheChecksumThatObjectLockNeeds) {
    EXPECT_EQ(check_without([](const auto& request) {
                  return request.method == "PUT" && request.header("content-md5").size() != 24;
              }),
              "ok");
}

TEST_F(S3Answers, TheCheckNamesAMissingPermissionToWrite) {
    EXPECT_THAT(check_without([](const auto& request) { return request.method == "PUT"; }),
                AllOf(HasSubstr("backups would fail"), HasSubstr("s3:PutObject")));
}

TEST_F(S3Answers, TheCheckNamesAMissingPermissionToList) {
    EXPECT_THAT(check_without([](const auto& request) { return has_in_target(request, "list-"); }),
                AllOf(HasSubstr("cannot be listed"), HasSubstr("s3:ListBucket")));
}

TEST_F(S3Answers, TheCheckTriesAnUploadInParts) {
    for (const char* step : {"uploads=", "partNumber=2", "?uploadId="})
        EXPECT_THAT(
            check_without([=](const auto& request) { return has_in_target(request, step); }),
            HasSubstr("large objects cannot be written"));
}

TEST_F(S3Answers, TheCheckTriesToResumeADownload) {
    EXPECT_THAT(
        check_without([](const auto& request) { return request.headers.contains("range"); }),
        HasSubstr("cannot be resumed"));
}

TEST_F(S3Answers, TheCheckNoticesAListThatLacksNewObjects) {
    answer_if([](const auto& request) { return has_in_target(request, "list-"); }, s3_page(""));
    EXPECT_THAT(outcome(check_store(**open_store(url))), HasSubstr("the list lacks"));
}

TEST_F(S3Answers, TheCheckNamesAllThatAKeyForWritingLacksAndLeavesOneSmallObject) {
    EXPECT_THAT(
        check_without(is_no_upload),
        AllOf(HasSubstr("s3:ListBucket"), HasSubstr("s3:GetObject"), HasSubstr("s3:DeleteObject")));
    ASSERT_EQ(objects.size(), 1U);
    EXPECT_LT(objects.begin()->second.size(), 100U);
}

TEST_F(S3Answers, AContinuousBackupNeedsNoPermissionToDelete) {
    const auto deletes = [](const auto& request) { return request.method == "DELETE"; };
    EXPECT_EQ(check_without(deletes, StoreUse::continuous_backup), "ok");
    EXPECT_THAT(check_without(is_no_upload, StoreUse::continuous_backup),
                HasSubstr("s3:ListBucket"));
}

TEST_F(S3Answers, AKeyThatMayOnlyWriteStoresObjectsAndReplacesNone) {
    answer_if(is_no_upload, s3_error(403, "AccessDenied"));
    auto store = *open_store(url);
    EXPECT_EQ(outcome(put(*store, "a", "first")), "ok");
    EXPECT_EQ(outcome(put(*store, "a", "second")), "s3://backups/a: already exists");
    EXPECT_EQ(objects["a"], "first");
}

TEST_F(S3Answers, AServerThatWantsTheBucketInTheHostNameIsRecognized) {
    set("AWS_ENDPOINT_URL", server.url("localhost"));
    const auto by_path = [](const auto& request) {
        return !request.header("host").starts_with("backups.");
    };
    EXPECT_EQ(check_without(by_path), "ok");
    set("AWS_S3_ADDRESSING_STYLE", "path");
    EXPECT_THAT(check_without(by_path), HasSubstr("HTTP 403"));
}

TEST_F(S3Answers, NothingIsWrittenToAnAddressThatWasNotProven) {
    set("AWS_ENDPOINT_URL", server.url("localhost"));
    answer_all(s3_error(403, "AccessDenied"));
    EXPECT_THAT(outcome(put(**open_store(url), "a", "small")), HasSubstr("ADDRESSING_STYLE"));
    for (const HttpRequest& request : server.requests())
        EXPECT_TRUE(request.method == "GET" || request.header("host").starts_with("localhost"));
}

TEST_F(S3Answers, ADeniedReadIsNotTakenForAMissingObject) {
    answer_all(s3_error(403, "AccessDenied"));
    const auto read =
        (*open_store(url))->read("a", [](std::string_view) { return Result<void>(); });
    EXPECT_EQ(read.error().kind, FailureKind::unavailable);
}

TEST_F(S3Answers, AnArchivedObjectIsRefusedAtOnceWithTheCommandThatGetsItBack) {
    set("AWS_ENDPOINT_URL", server.url("localhost"));
    answer_all(s3_error(403, "InvalidObjectState"));
    const auto store = *open_store(url + "/my etcd");
    const auto read = store->read("a", [](std::string_view) { return Result<void>(); });
    EXPECT_EQ(read.error().kind, FailureKind::refused);
    EXPECT_THAT(outcome(read),
                HasSubstr("is archived; get it back with aws s3api restore-object "
                          "--bucket backups --key 'my etcd/a' --restore-request Days=7,"));
    EXPECT_EQ(server.requests().size(), 1U);
    answer_all({403,
                "<Error><Code>InvalidObjectState</Code>"
                "<StorageClass>INTELLIGENT_TIERING</StorageClass></Error>"});
    EXPECT_THAT(get(*store, "a"), HasSubstr("--restore-request '{}',"));
}

TEST_F(S3Answers, AFullStoreIsReportedAfterOneAttempt) {
    for (const HttpAnswer& full :
         {s3_error(507, "XMinioStorageFull"), s3_error(403, "QuotaExceeded"),
          s3_error(400, "XMinioAdminBucketQuotaExceeded")}) {
        answer_once("PUT", full);
        const auto written = put(**open_store(url), "a", "small");
        ASSERT_THAT(outcome(written),
                    AllOf(HasSubstr("the store is full"), HasSubstr("make room")));
        EXPECT_EQ(written.error().kind, FailureKind::unavailable);
    }
}

// As Amazon does, this bucket also refuses the header with any request that begins no object.
TEST_F(S3Answers, APolicyThatDemandsServerSideEncryptionIsNamedAndCanBeMet) {
    std::string demanded = "AES256 ";
    const Matches violates = [&](const HttpRequest& request) {
        const bool begins = has_in_target(request, "uploads=") ||
                            (request.method == "PUT" && !has_in_target(request, "partNumber="));
        return request.header("x-amz-server-side-encryption") + " " +
                   request.header("x-amz-server-side-encryption-aws-kms-key-id") !=
               (begins ? demanded : " ");
    };
    EXPECT_THAT(check_without(violates), HasSubstr("set AWS_S3_SSE to AES256"));
    set("AWS_S3_SSE", "AES256");
    EXPECT_EQ(check_without(violates), "ok");
    demanded = "aws:kms alias/etcd";
    EXPECT_THAT(check_without(violates), HasSubstr("check AWS_S3_SSE"));
    set("AWS_S3_SSE", "");
    set("AWS_S3_SSE_KMS_KEY_ID", "alias/etcd");
    EXPECT_EQ(outcome(put(**open_store(url), "a", "small")), "ok");
}

TEST_F(S3Answers, AnInvalidSettingForEncryptionIsNamed) {
    set("AWS_S3_SSE", "true");
    EXPECT_THAT(listing_of(url), HasSubstr("AWS_S3_SSE: must be AES256"));
    set("AWS_S3_SSE", "AES256");
    set("AWS_S3_SSE_KMS_KEY_ID", "one\ntwo");
    EXPECT_THAT(listing_of(url), HasSubstr("takes no key"));
    set("AWS_S3_SSE", "aws:kms");
    EXPECT_THAT(listing_of(url), HasSubstr("AWS_S3_SSE_KMS_KEY_ID: must be"));
}

TEST_F(S3Answers, AWrongClockIsNamed) {
    HttpAnswer skewed = s3_error(403, "RequestTimeTooSkewed");
    skewed.headers = {"Date: Tue, 01 Jan 2030 00:00:00 GMT"};
    answer_all(skewed);
    EXPECT_THAT(outcome(put(**open_store(url), "a", "small")),
                AllOf(HasSubstr("correct this machine's clock"), HasSubstr("01 Jan 2030")));
}

TEST_F(S3Answers, TheRegionIsNamedIfItsEndpointIsAnother) {
    answer_all({301, "", {"x-amz-bucket-region: eu-west-3"}});
    EXPECT_THAT(listing_of(url), HasSubstr("the bucket is in region eu-west-3"));
}

TEST_F(S3Answers, ARedirectToAStrangerOrWithoutEndIsNotFollowed) {
    answer_all({307, "", {"Location: http://stranger.invalid/backups?secret=1"}});
    EXPECT_THAT(listing_of(url), HasSubstr("the redirect to http://stranger.invalid leaves"));
    answer_all({307, "", {"Location: /backups"}});
    EXPECT_THAT(listing_of(url), HasSubstr("does not end"));
}

TEST_F(S3Answers, ATransientErrorIsRepeatedWhateverItsStatus) {
    for (const HttpAnswer& error : {s3_error(400, "RequestTimeout"), s3_error(503, "SlowDown"),
                                    s3_error(200, "InternalError")}) {
        objects.clear();
        answer_once("PUT", error);
        EXPECT_EQ(outcome(put(**open_store(url), "a", "small")), "ok") << error.body;
        EXPECT_EQ(objects["a"], "small");
    }
}

TEST_F(S3Answers, AWatcherLearnsWhyARequestIsRepeatedAndWhenThatEnds) {
    static std::vector<std::string> lines;
    RetryingClient::watch_with([](const std::string& line) { lines.push_back(line); });
    answer_once("PUT", s3_error(503, "SlowDown"));
    EXPECT_EQ(outcome(put(**open_store(url), "a", "small")), "ok");
    RetryingClient::watch_with(nullptr);
    EXPECT_THAT(std::exchange(lines, {}),
                testing::ElementsAre("attempt 1 of 7 failed: " + server.url() + ": HTTP 503", ""));
}

TEST(S3Errors, OnlyThoseThatMayPassAreTransient) {
    const auto is_transient = [](unsigned status, const char* code) {
        return is_transient_in_s3({status, s3_error(0, code).body, {}});
    };
    for (const unsigned status : {408U, 429U, 500U, 502U, 503U, 504U, 509U})
        EXPECT_TRUE(is_transient(status, "")) << status;
    for (const char* code :
         {"Throttling", "BadDigest", "OperationAborted", "IDPCommunicationError"})
        EXPECT_TRUE(is_transient(400, code)) << code;
    EXPECT_FALSE(is_transient(403, "AccessDenied"));
    EXPECT_FALSE(is_transient(501, "NotImplemented"));
}

TEST_F(S3Answers, AnUploadWhoseLastAnswerWasLostIsComplete) {
    instead = [&](const HttpRequest& request) -> MaybeAnswer {
        if (request.method != "POST" || !has_in_target(request, "uploadId=")) return std::nullopt;
        as_bucket(request);
        return s3_error(404, "NoSuchUpload");
    };
    EXPECT_EQ(outcome(put(**open_store(url), "a", large.substr(0, upload_part_size + 1))), "ok");
}

TEST_F(S3Answers, ADownloadResumesAlsoIfTheServerIgnoresTheRange) {
    instead = [](const HttpRequest& request) {
        return HttpAnswer{200, "0123456789", {}, request.headers.contains("range") ? 10U : 4U};
    };
    EXPECT_EQ(get(**open_store(url), "a"), "0123456789");
}

TEST_F(S3Answers, TheLargestPageIsRead) {
    std::string entries;
    for (int i = 0; i < 1'000; ++i) {
        std::string key = std::to_string(i);
        while (key.size() < 3'000)
            key += "%01";
        entries += s3_entry(key);
    }
    answer_all(s3_page("<EncodingType>url</EncodingType>" + entries));
    EXPECT_EQ(names_of(**open_store(url)).size(), 1'000U);
}

TEST_F(S3Answers, AServerWithoutContinuationTokensIsListedToTheEnd) {
    instead = [](const HttpRequest& request) {
        return s3_page(has_in_target(request, "marker=p%2Fa")
                           ? s3_entry("p/b")
                           : s3_entry("p/") + s3_entry("p/a") + "<IsTruncated>true</IsTruncated>");
    };
    EXPECT_EQ(names_of(**open_store(url + "/p")), (Names{"a", "b"}));
}

TEST_F(S3Answers, AnOddAnswerEndsInOneLine) {
    std::string nested;
    for (int i = 0; i < 140'000; ++i)
        nested += "<a>";
    for (int i = 0; i < 140'000; ++i)
        nested += "</a>";
    const std::vector<std::pair<HttpAnswer, std::string>> cases{
        {s3_page(nested), "not a list"},
        {{400, nested}, "HTTP 400; check that AWS_ENDPOINT_URL"},
        {{200, "<!DOCTYPE a [<!ENTITY b 'c'>]>" + s3_page("").body}, "not a list"},
        {{200, "<html>Welcome</html>"}, "not a list"},
        {{200, ""}, "not a list"},
        {s3_page(s3_entry("x")), "not a list"},
        {s3_page(s3_entry("prefix/a", "-1")), "not a list"},
        {s3_page("<IsTruncated>true</IsTruncated>"), "not a list"},
        {s3_page("<NextContinuationToken>same</NextContinuationToken>"), "does not end"},
        {s3_error(400, "Odd", "one\ntwo correct-horse"), "Odd: one two ***;"},
        {s3_error(400, "Long", std::string(100'000, 'x')), "xxx...;"}};
    for (const auto& [odd, expected] : cases) {
        answer_all(odd);
        const std::string line = listing_of(url + "/prefix");
        EXPECT_THAT(line, AllOf(HasSubstr("s3://backups/prefix/: "), HasSubstr(expected)));
        EXPECT_LT(line.size(), 500U);
    }
}

}  // namespace
}  // namespace quorate::store
