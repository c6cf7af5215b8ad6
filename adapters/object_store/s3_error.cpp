#include "adapters/object_store/s3_error.hpp"

#include <algorithm>

#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/s3_access.hpp"
#include "adapters/object_store/xml.hpp"

namespace quorate::store {
namespace {

bool is_one_of(const std::string& code, std::initializer_list<std::string_view> codes) {
    return std::find(codes.begin(), codes.end(), code) != codes.end();
}

// Some servers name the region only in their message: "the region 'a' is wrong; expecting 'b'".
std::string expected_region(const std::string& message) {
    constexpr std::string_view before = "expecting ";
    const std::size_t at = message.rfind(before);
    if (at == std::string::npos) return "";
    std::string region = message.substr(at + before.size());
    std::erase_if(region, [](char c) { return c == '\'' || c == '"' || c == '.'; });
    return region;
}

}  // namespace

S3Error error_in(const http::Response& answer) {
    if (answer.status / 100 == 2 && answer.body.find("<Error") == std::string::npos)
        return {answer.status, "", "", ""};
    const XmlElement root = parse_xml(answer.body);
    const XmlElement& error = root.name == "Error" ? root : root.child("Error");  // as STS does
    S3Error found{answer.status, error.child("Code").text, error.child("Message").text, ""};
    if (answer.status != 301 && answer.status != 307 && answer.status != 400) return found;
    for (const std::string& region : {answer.header("x-amz-bucket-region"),
                                      error.child("Region").text, expected_region(found.message)})
        if (found.region.empty() && is_region_name(region)) found.region = region;
    return found;
}

bool is_success(const http::Response& answer) {
    return answer.status / 100 == 2 && error_in(answer).code.empty();
}

bool is_transient_in_s3(const http::Response& answer) {
    return is_transient_status(answer) ||
           is_one_of(
               error_in(answer).code,
               {// The server is busy.
                "BandwidthLimitExceeded", "EC2ThrottledException", "LimitExceededException",
                "ProvisionedThroughputExceededException", "RequestLimitExceeded",
                "RequestThrottled", "RequestThrottledException", "SlowDown", "ThrottledException",
                "Throttling", "ThrottlingException", "TooManyRequestsException",
                // It has failed, or another request is in the way.
                "ConditionalRequestConflict", "IDPCommunicationError", "InternalError",
                "OperationAborted", "PriorRequestNotComplete", "ServiceUnavailable",
                "TransactionInProgressException",
                // The request was delayed or damaged on its way.
                "BadDigest", "IncompleteBody", "RequestTimeout", "RequestTimeoutException",
                "XAmzContentSHA256Mismatch"});
}

bool lacks_room(const S3Error& error) {
    // Ceph reports a quota with status 403, and MinIO with 400.
    return error.status == 507 ||
           is_one_of(error.code, {"QuotaExceeded", "XMinioAdminBucketQuotaExceeded"});
}

bool is_archived(const S3Error& error) { return error.code == "InvalidObjectState"; }

bool rejects_credentials(const S3Error& error) {
    return error.status == 401 ||
           is_one_of(error.code,
                     {"ExpiredToken", "ExpiredTokenException", "InvalidAccessKeyId",
                      "InvalidClientTokenId", "InvalidSecurity", "InvalidToken", "InvalidTokenId",
                      "SignatureDoesNotMatch", "TokenRefreshRequired", "XAdminUserNotFound"});
}

bool rejects_time(const S3Error& error) {
    return is_one_of(error.code, {"RequestExpired", "RequestInTheFuture", "RequestTimeTooSkewed"});
}

std::string describe(const S3Error& error, std::initializer_list<std::string_view> secrets) {
    std::string words = error.code + (error.message.empty() ? "" : ": " + error.message);
    for (const std::string_view secret : secrets) {
        if (secret.size() < 8) continue;  // it could be part of an ordinary word
        for (std::size_t at = 0; (at = words.find(secret, at)) != std::string::npos;)
            words.replace(at, secret.size(), "***");
    }
    words = quoted_in_line(words);
    if (words.ends_with('.') && !words.ends_with("...")) words.pop_back();
    return "returned HTTP " + std::to_string(error.status) + (words.empty() ? "" : " " + words);
}

}  // namespace quorate::store
