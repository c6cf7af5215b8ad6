#include "adapters/object_store/s3_bucket.hpp"

#include <openssl/evp.h>

#include <array>
#include <utility>

#include "adapters/base/address.hpp"
#include "adapters/base/base64.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/url.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/wording.hpp"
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

// S3 takes the headers for encryption with these requests, and refuses them with a part.
bool begins_object(const S3Call& call) {
    return (call.method == "PUT" && call.query.empty()) || call.query == "uploads=";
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

Result<Bucket::Route> Bucket::reload(const std::optional<Credentials>& rejected) {
    return reloading_.run([&]() -> Result<Route> {
        const Route before = last_route();
        // Another thread may have renewed them already.
        if (rejected == before.credentials) provider_.forget();
        const auto variables = QUORATE_TRY(Variables::read());
        auto access = QUORATE_TRY(find_s3_access(variables));
        // The other server may lack the snapshot that the next changes build on.
        if (before.working_endpoint && *before.working_endpoint != access.endpoint)
            return refused("has changed while the store was in use; restart the backup",
                           "AWS_ENDPOINT_URL");
        auto credentials = QUORATE_TRY(provider_.current(variables, access));
        const std::scoped_lock lock(mutex_);
        route_.access = std::move(access);
        route_.credentials = std::move(credentials);
        if (!region_.empty()) route_.access.region = region_;
        return route_;
    });
}

Bucket::Route Bucket::last_route() const {
    const std::scoped_lock lock(mutex_);
    return route_;
}

std::string Bucket::Route::endpoint() const {
    return access.endpoint.empty() ? amazon_endpoint("s3", access.region) : access.endpoint;
}

std::string Bucket::address_of(const Route& route, const S3Call& call, bool virtual_host) const {
    std::string url = route.endpoint();
    if (virtual_host)
        url.insert(url.find("://") + 3, name_ + ".");
    else
        url += "/" + name_;
    if (virtual_host || !call.object.empty()) url += "/";
    if (!call.object.empty()) url += percent_encoded(prefix_ + call.object, "/");
    return call.query.empty() ? url : url + "?" + call.query;
}

http::Request Bucket::request_for(const Route& route, const S3Call& call, std::string url) {
    const S3Access& access = route.access;
    const Credentials& credentials = route.credentials;
    http::Request request{.url = std::move(url),
                          .headers = {"x-amz-content-sha256: " + sha256_in_hex(call.body)},
                          .body = std::string(call.body),
                          .method = call.method,
                          .s3 = http::S3Key{credentials.id, credentials.secret, access.region},
                          .ca = access.ca,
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
    if (begins_object(call) && !access.encryption.empty())
        headers.push_back("x-amz-server-side-encryption: " + access.encryption);
    if (begins_object(call) && !access.kms_key.empty())
        headers.push_back("x-amz-server-side-encryption-aws-kms-key-id: " + access.kms_key);
    if (!credentials.session.empty())
        headers.push_back("x-amz-security-token: " + credentials.session);
    return request;
}

bool Bucket::Route::may_try_virtual_host() const {
    return access.addressing == Addressing::automatic && !access.endpoint.empty() &&
           !working_endpoint && !needs_virtual_host &&
           !is_ip_address(origin_of(access.endpoint)->host);
}

// The probe is a listing and never the call itself: a server that ignores the host name would take
// the prefix for the bucket, and write into another one.
bool Bucket::answers_as_virtual_host(const Route& route) const {
    const S3Call list{"GET", "s3:ListBucket", "",
                      "delimiter=%2F&list-type=2&max-keys=1&prefix=" + percent_encoded(prefix_)};
    const auto answer =
        http::fetch(request_for(route, list, address_of(route, list, true)), probe_deadline);
    return answer && parse_xml(answer->body).name == "ListBucketResult";
}

Result<http::Response> Bucket::send(const S3Call& call, Download* download) {
    std::optional<std::string> redirected;
    bool renewed = false;
    Route route = QUORATE_TRY(reload());
    for (int corrections = 0;; ++corrections) {
        const S3Access& access = route.access;
        const bool virtual_host =
            access.addressing == Addressing::automatic
                ? route.needs_virtual_host || (access.endpoint.empty() && fits_host_name(name_))
                : access.addressing == Addressing::virtual_host;
        const std::string url = redirected.value_or(address_of(route, call, virtual_host));
        auto answer = client_.send(request_for(route, call, url), download);
        if (answer && answer->status / 100 == 2) {
            const std::scoped_lock lock(mutex_);
            route_.working_endpoint = access.endpoint;
            return answer;
        }
        if (!answer || corrections == corrections_max) return answer;

        const S3Error error = error_in(*answer);
        const bool other_region = !error.region.empty() && error.region != access.region;
        if (other_region) {
            const std::scoped_lock lock(mutex_);
            route.access.region = region_ = error.region;
        }
        if (is_redirect(*answer) && !answer->header("location").empty()) {
            redirected = follow_location(url, answer->header("location"));
            if (!redirected ||
                !belongs_to(origin_of(*redirected)->host, origin_of(route.endpoint())->host))
                return answer;
            continue;
        }
        if (other_region) continue;
        // The answer to a HEAD names no cause; that to the next request will.
        if (call.method == "HEAD" || error.status >= 500) return answer;
        if (error.code == "NoSuchKey" && !call.object.empty()) return answer;
        if (is_archived(error) || lacks_room(error)) return answer;
        if (!std::exchange(renewed, true)) {
            const Credentials used = route.credentials;
            route = QUORATE_TRY(
                reload(rejects_credentials(error) ? std::optional(used) : std::nullopt));
            if (route.credentials != used) continue;
        }
        // Another thread may have found the form of address since this request was sent.
        if (route.needs_virtual_host && !virtual_host) continue;
        if (!route.may_try_virtual_host() || !answers_as_virtual_host(route)) return answer;
        const std::scoped_lock lock(mutex_);
        route.needs_virtual_host = route_.needs_virtual_host = true;
    }
}

Result<http::Response> Bucket::must(const S3Call& call) {
    auto answer = send(call);
    if (answer && !is_success(*answer)) return failure_of(call, *answer);
    return answer;
}

std::string Bucket::advice_for(const Route& route, const S3Call& call,
                               const http::Response& answer) {
    const S3Error error = error_in(answer);
    if (rejects_time(error))
        return "correct this machine's clock, which shows " + utc_text(clock::wall()) +
               (answer.header("date").empty()
                    ? ""
                    : ", while the server's shows " + quoted_in_line(answer.header("date")));
    if (rejects_credentials(error))
        return "check the access key from " + route.credentials.source + ", and its secret";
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
    const std::string or_address = route.may_try_virtual_host()
                                       ? "; if the server wants the bucket in the host name, set "
                                         "AWS_S3_ADDRESSING_STYLE=virtual"
                                       : "";
    // The answer is the same whether the key or the bucket's policy denies the request.
    const std::string or_encryption =
        !begins_object(call) ? ""
        : route.access.encryption.empty()
            ? "; if the bucket's policy demands server-side encryption, set AWS_S3_SSE to AES256 "
              "or aws:kms"
            : "; also check AWS_S3_SSE and AWS_S3_SSE_KMS_KEY_ID against the bucket's policy";
    if (error.status == 403)
        return "allow " + call.permission + " for the access key from " + route.credentials.source +
               or_encryption + or_address;
    return (error.code.empty() ? "check that AWS_ENDPOINT_URL names an S3 server"
                               : "check the bucket's settings and the server's log") +
           or_address;
}

std::string Bucket::advice_for_archived(const S3Call& call, const http::Response& answer) const {
    // Intelligent-Tiering moves the object back for good, and refuses a number of days.
    const bool is_tiered =
        parse_xml(answer.body).child("StorageClass").text == "INTELLIGENT_TIERING";
    return "get it back with aws s3api restore-object --bucket " + as_word(name_) + " --key " +
           as_word(prefix_ + call.object) + " --restore-request " +
           (is_tiered ? "'{}'" : "Days=7") +
           ", and try again when that has ended, which may take hours";
}

std::unexpected<Failure> Bucket::failure_of(const S3Call& call,
                                            const http::Response& answer) const {
    const S3Error error = error_in(answer);
    const std::string where = url_of(call.object);
    if (error.code == "NoSuchBucket")
        return refused(
            "the bucket does not exist; correct its name or the endpoint; only a new backup needs "
            "a new bucket",
            name_);
    if (error.status == 412 && call.only_if_new) return refused("already exists", where);
    if (is_archived(error))
        return refused("the object is archived; " + advice_for_archived(call, answer), where);
    const Route route = last_route();
    const std::string said = describe(error, {route.credentials.secret, route.credentials.session});
    if (lacks_room(error))
        return unavailable(
            "the store is full: it " + said + "; make room there, or raise its quota", where);
    const std::string what = said + "; " + advice_for(route, call, answer);
    return is_transient_in_s3(answer) ? unavailable(what, where) : refused(what, where);
}

}  // namespace quorate::store
