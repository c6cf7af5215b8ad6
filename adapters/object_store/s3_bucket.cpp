#include "adapters/object_store/s3_bucket.hpp"

#include <openssl/evp.h>

#include <array>

#include "adapters/base/address.hpp"
#include "adapters/base/base64.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/url.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/object_store/origin.hpp"
#include "adapters/object_store/s3_error.hpp"
#include "adapters/object_store/xml.hpp"

namespace quorate::store {
namespace {

// How often one call is sent again after a redirect, or with another region, address or key.
constexpr int corrections_max = 8;
constexpr Span probe_deadline = seconds(10);

std::string sha256_in_hex(std::string_view bytes) {
    Sha256 hash;
    hash.add(bytes);
    return hex_of(hash.finish());
}

// A bucket with object lock takes no upload without a checksum. Of the kinds that Amazon accepts,
// only MD5 is known to all other servers.
std::string md5_in_base64(std::string_view bytes) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) != 1)
        return "";
    return to_base64(std::string(digest.begin(), digest.begin() + size));
}

// With a dot, the name would not match the server's certificate for *.server.
bool fits_host_name(const std::string& bucket) {
    return bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

bool is_redirect(const http::Response& answer) {
    return answer.status == 301 || answer.status == 302 || answer.status == 307 ||
           answer.status == 308;
}

// Whether `host` may get the data and the signed requests that are meant for `server`: it is the
// same machine, or is in the server's domain.
bool belongs_to(const std::string& host, const std::string& server) {
    if (host == server || (is_loopback(host) && is_loopback(server))) return true;
    if (is_ip_address(host) || is_ip_address(server)) return false;
    for (const char* amazon : {".amazonaws.com", ".amazonaws.com.cn"})
        if (server.ends_with(amazon)) return host.ends_with(amazon);
    const std::size_t dot = server.find('.');
    return host.ends_with(dot == server.rfind('.') ? "." + server : server.substr(dot));
}

}  // namespace

Bucket::Bucket(std::string name, std::string prefix)
    : name_(std::move(name)),
      prefix_(std::move(prefix)),
      client_("check AWS_ENDPOINT_URL, AWS_CA_BUNDLE and the network", is_transient_in_s3) {}

std::string Bucket::url_of(const std::string& object) const {
    return "s3://" + name_ + "/" + prefix_ + object;
}

Result<void> Bucket::reload() {
    const auto variables = QUORATE_TRY(Variables::read());
    auto access = QUORATE_TRY(find_s3_access(variables));
    // The other server may lack the snapshot that the next changes build on.
    if (working_endpoint_ && *working_endpoint_ != access.endpoint)
        return refused("has changed while the store was in use; restart the backup",
                       "AWS_ENDPOINT_URL");
    access_ = std::move(access);
    auto credentials = QUORATE_TRY(provider_.current(variables, access_));
    credentials_ = std::move(credentials);
    if (!region_.empty()) access_.region = region_;
    return {};
}

std::string Bucket::endpoint() const {
    return access_.endpoint.empty() ? amazon_endpoint("s3", access_.region) : access_.endpoint;
}

std::string Bucket::address_of(const S3Call& call, bool virtual_host) const {
    std::string url = endpoint();
    if (virtual_host)
        url.insert(url.find("://") + 3, name_ + ".");
    else
        url += "/" + name_;
    if (virtual_host || !call.object.empty()) url += "/";
    if (!call.object.empty()) url += percent_encoded(prefix_ + call.object, "/");
    return call.query.empty() ? url : url + "?" + call.query;
}

http::Request Bucket::request_for(const S3Call& call, std::string url) const {
    http::Request request{.url = std::move(url),
                          .headers = {"x-amz-content-sha256: " + sha256_in_hex(call.body)},
                          .body = std::string(call.body),
                          .method = call.method,
                          .s3 = http::S3Key{credentials_.id, credentials_.secret, access_.region},
                          .ca = access_.ca,
                          .through_proxy = true,
                          .body_max = xml_bytes_max};
    std::vector<std::string>& headers = request.headers;
    if (call.method == "PUT" || call.method == "POST") {
        headers.emplace_back("Content-Type: application/octet-stream");
        if (call.body.empty()) headers.emplace_back("Content-Length: 0");
    }
    if (call.method == "PUT")
        if (const std::string md5 = md5_in_base64(call.body); !md5.empty())
            headers.push_back("Content-MD5: " + md5);
    if (call.only_if_new) headers.emplace_back("If-None-Match: *");
    if (!credentials_.session.empty())
        headers.push_back("x-amz-security-token: " + credentials_.session);
    return request;
}

bool Bucket::may_try_virtual_host() const {
    return access_.addressing == Addressing::automatic && !access_.endpoint.empty() &&
           !working_endpoint_ && !needs_virtual_host_ &&
           !is_ip_address(origin_of(access_.endpoint)->host);
}

// The probe is a listing and never the call itself: a server that ignores the host name would take
// the prefix for the bucket, and write into another one.
bool Bucket::answers_as_virtual_host() const {
    const S3Call list{"GET", "s3:ListBucket", "",
                      "delimiter=%2F&list-type=2&max-keys=1&prefix=" + percent_encoded(prefix_)};
    const auto answer = http::fetch(request_for(list, address_of(list, true)), probe_deadline);
    return answer && parse_xml(answer->body).name == "ListBucketResult";
}

Result<http::Response> Bucket::send(const S3Call& call, Download* download) {
    std::optional<std::string> redirected;
    bool renewed = false;
    QUORATE_TRY(reload());
    for (int corrections = 0;; ++corrections) {
        const bool virtual_host =
            access_.addressing == Addressing::automatic
                ? needs_virtual_host_ || (access_.endpoint.empty() && fits_host_name(name_))
                : access_.addressing == Addressing::virtual_host;
        const std::string url = redirected.value_or(address_of(call, virtual_host));
        auto answer = client_.send(request_for(call, url), download);
        if (answer && answer->status / 100 == 2) working_endpoint_ = access_.endpoint;
        if (!answer || answer->status / 100 == 2 || corrections == corrections_max) return answer;

        const S3Error error = error_in(*answer);
        const bool other_region = !error.region.empty() && error.region != access_.region;
        if (other_region) access_.region = region_ = error.region;
        if (is_redirect(*answer) && !answer->header("location").empty()) {
            redirected = follow_location(url, answer->header("location"));
            if (!redirected ||
                !belongs_to(origin_of(*redirected)->host, origin_of(endpoint())->host))
                return answer;
            continue;
        }
        if (other_region) continue;
        // The answer to a HEAD names no cause; that to the next request will.
        if (call.method == "HEAD" || error.status >= 500) return answer;
        if (error.code == "NoSuchKey" && !call.object.empty()) return answer;
        if (!renewed) {
            renewed = true;
            const Credentials rejected = credentials_;
            if (rejects_credentials(error)) provider_.forget();
            QUORATE_TRY(reload());
            if (credentials_ != rejected) continue;
        }
        if (!may_try_virtual_host() || !answers_as_virtual_host()) return answer;
        needs_virtual_host_ = true;
    }
}

Result<http::Response> Bucket::must(const S3Call& call) {
    auto answer = send(call);
    if (answer && !is_success(*answer)) return failure_of(call, *answer);
    return answer;
}

std::string Bucket::advice_for(const S3Call& call, const http::Response& answer) const {
    const S3Error error = error_in(answer);
    if (rejects_time(error))
        return "correct this machine's clock, which shows " + utc_text(clock::wall()) +
               (answer.header("date").empty()
                    ? ""
                    : ", while the server's shows " + quoted_in_line(answer.header("date")));
    if (rejects_credentials(error))
        return "check the access key from " + credentials_.source + ", and its secret";
    if (is_redirect(answer) && !answer.header("location").empty()) {
        const auto to = origin_of(answer.header("location"));
        if (!to) return "the redirect is invalid or does not end; check the server and its proxy";
        return "the redirect to " + to->text() +
               " leaves the server's domain or TLS, or does not end; if you trust that server, "
               "set AWS_ENDPOINT_URL to it";
    }
    if (!error.region.empty())
        return "the bucket is in region " + error.region +
               "; set AWS_REGION to it, and check AWS_ENDPOINT_URL";
    if (error.status == 301 || error.code == "AuthorizationHeaderMalformed")
        return "set AWS_REGION to the bucket's region";
    if (is_transient_in_s3(answer)) return "try again later";
    const std::string or_address = may_try_virtual_host()
                                       ? "; if the server wants the bucket in the host name, set "
                                         "AWS_S3_ADDRESSING_STYLE=virtual"
                                       : "";
    if (error.status == 403)
        return "allow " + call.permission + " for the access key from " + credentials_.source +
               or_address;
    return (error.code.empty() ? "check that AWS_ENDPOINT_URL names an S3 server"
                               : "check the bucket's settings and the server's log") +
           or_address;
}

std::unexpected<Failure> Bucket::failure_of(const S3Call& call,
                                            const http::Response& answer) const {
    const S3Error error = error_in(answer);
    const std::string where = url_of(call.object);
    if (error.code == "NoSuchBucket") return refused("the bucket does not exist; create it", name_);
    if (error.status == 412 && call.only_if_new) return refused("already exists", where);
    const std::string what = describe(error, {credentials_.secret, credentials_.session}) + "; " +
                             advice_for(call, answer);
    return is_transient_in_s3(answer) ? unavailable(what, where) : refused(what, where);
}

}  // namespace quorate::store
